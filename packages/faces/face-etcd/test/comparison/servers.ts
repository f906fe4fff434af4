/** The processes that are compared. A face may not import the layers below it, so the daemon is an outside program, like etcd. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, vi } from "vitest";
import { callGateway } from "./wire.ts";

export const hasEtcd = String(spawnSync("etcd", ["--version"]).stdout).startsWith("etcd Version: 3.5.");

const revoada = ["--conditions=@revoada/source", join(import.meta.dirname, "../../../../../apps/node/src/main.ts")];
const patiently = { timeout: 60_000, interval: 100 };
let nextPort = randomInt(10_000, 15_000);

/** Not an ephemeral port, which the kernel may give away during a restart. */
function freeAddress(): Promise<string> {
  return vi.waitFor(async () => {
    const port = nextPort++;
    await using server = createServer().listen(port, "127.0.0.1");
    await once(server, "listening");
    return `127.0.0.1:${port}`;
  }, patiently);
}

export class Server implements AsyncDisposable {
  readonly endpoint: string;
  readonly #program: string;
  readonly #words: readonly string[];
  #child: ChildProcess | undefined;
  #ended: Promise<unknown> | undefined;

  constructor(endpoint: string, program: string, words: readonly string[]) {
    this.endpoint = endpoint;
    this.#program = program;
    this.#words = words;
  }

  /** Resolves once it serves a write. */
  async start(...more: readonly string[]): Promise<this> {
    let log = "";
    this.#child = spawn(this.#program, [...this.#words, ...more], { stdio: ["ignore", "ignore", "pipe"] });
    this.#child.stderr?.on("data", (text) => (log = (log + text).slice(-2_000)));
    this.#ended = once(this.#child, "exit");
    await vi.waitFor(async () => {
      const answer = await callGateway(this.endpoint, "kv/deleterange", { key: Buffer.from("absent") }).catch(String);
      expect(answer, log).toMatchObject({ status: 200 });
    }, patiently);
    return this;
  }

  async restart(): Promise<void> {
    await this[Symbol.asyncDispose]();
    await this.start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child?.kill("SIGKILL");
    await this.#ended;
  }
}

export interface Servers {
  readonly etcd: Server;
  /** The only voter. */
  readonly leader: Server;
  readonly follower: Server;
}

async function daemon(directory: string, name: string): Promise<Server> {
  const endpoint = await freeAddress();
  const flags = {
    name,
    "data-dir": join(directory, name),
    listen: await freeAddress(),
    face: `etcd?listen=${endpoint}&auth=off`,
    containers: "off",
    // The cluster drops its own history all the time. No client of the face may notice.
    "history-seconds": 2,
    "history-revisions": 100,
  };
  const words = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
  return new Server(endpoint, process.execPath, [...revoada, "up", ...words]);
}

export async function startServers(cleanup: AsyncDisposableStack): Promise<Servers> {
  const directory = await mkdtemp(join(tmpdir(), "revoada-etcd-"));
  cleanup.defer(() => rm(directory, { recursive: true, force: true }));
  const endpoint = await freeAddress();
  const etcd = cleanup.use(
    new Server(endpoint, "etcd", [
      `--data-dir=${join(directory, "etcd")}`,
      `--listen-client-urls=http://${endpoint}`,
      `--advertise-client-urls=http://${endpoint}`,
      `--listen-peer-urls=http://${await freeAddress()}`,
    ]),
  );
  const leader = cleanup.use(await daemon(directory, "leader"));
  const follower = cleanup.use(await daemon(directory, "follower"));
  await Promise.all([etcd.start(), leader.start("--bootstrap", "--topology=solo", "--strategy=solo")]);
  await follower.start("--join", join(directory, "leader", "join-token"));
  return { etcd, leader, follower };
}
