import { spawnSync } from "node:child_process";
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { localSnapshots } from "@revoada/builtin-services/internal/client";
import type { Node } from "@revoada/cluster";
import { type Lease, silentLogger } from "@revoada/fabric";
import { compareTokens } from "@revoada/fabric/internal";
import { expect, onTestFinished, test, vi } from "vitest";
import { parseFaces } from "../src/config/face-setting.ts";
import type { NodeConfig } from "../src/config/node-config.ts";
import { type RunningNode, startNode } from "../src/daemon/daemon.ts";
import { faceWatchers } from "./face-watchers.ts";
import { temporaryDirectory } from "./helpers.ts";
import { revoada } from "./processes/cli.ts";

vi.setConfig({ testTimeout: 180_000 });

const hasRestic = spawnSync("restic", ["version"]).status === 0;
const eventually = { timeout: 30_000 };
const listen = "127.0.0.1:0";
const alone = { bootstrap: true, topology: "solo", strategy: "solo" };
const faces = parseFaces([
  `kubernetes?listen=${listen}`,
  `etcd?listen=${listen}&auth=off`,
  `nomad?listen=${listen}&acl=off`,
]);

const newDirectory = (): string => join(temporaryDirectory(), "data");

async function start(dataDir: string, config: Partial<NodeConfig> = {}): Promise<Node> {
  const node = await startNode({
    config: { dataDir, bootstrap: false, listen, adminListen: listen, logLevel: "silent", faces, ...config },
    logger: silentLogger,
    signal: new AbortController().signal,
  });
  onTestFinished(() => node.stop());
  // The daemon's node is the library's, under a narrower type.
  return node as RunningNode & Node;
}

async function run(directory: string, ...words: readonly string[]): Promise<void> {
  expect(await revoada(...words, "--data-dir", directory)).toMatchObject({ code: 0 });
}

/** Clients of all APIs that outlive the node, and remember how far they have watched. */
class Clients {
  readonly #seen = new Map<string, number>();
  #lease: Lease | undefined;

  /** Writes under an open watch, and expects numbers above all earlier ones. */
  async work(node: Node, value: string = crypto.randomUUID()): Promise<void> {
    for (const [api, watcher] of await faceWatchers(node)) {
      const first = await watcher.write(`${value}-1`);
      expect(first, api).toBeGreaterThan(this.#seen.get(api) ?? 0);
      const [watched, written] = await Promise.all([watcher.next(first), watcher.write(`${value}-2`)]);
      expect(watched, api).toBe(written);
      this.#seen.set(api, written);
    }
    const lease = await node.cluster.catalog().leases.grant({ ttlMs: 60_000 });
    expect(lease.id).toBeGreaterThan(this.#lease?.id ?? 0);
    if (this.#lease !== undefined) expect(compareTokens(lease.token, this.#lease.token)).toBeGreaterThan(0);
    this.#lease = lease;
  }

  /** Resumes each watch, expects it to learn of the way back without a further write, and works on. */
  async expectTold(node: Node): Promise<void> {
    for (const [api, watcher] of await faceWatchers(node)) {
      const seen = this.#seen.get(api)!;
      const next = await watcher.next(seen);
      if (api === "nomad") expect(next).toBeGreaterThan(seen);
      else expect(next, api).toBe("told");
    }
    await this.work(node);
  }

  async expectUndisturbed(node: Node): Promise<void> {
    for (const [api, watcher] of await faceWatchers(node)) {
      const written = await watcher.write(crypto.randomUUID());
      expect(await watcher.next(this.#seen.get(api)!), api).toBe(written);
      this.#seen.set(api, written);
    }
  }
}

async function founded(config: Partial<NodeConfig> = {}) {
  const directory = newDirectory();
  const node = await start(directory, { ...alone, ...config });
  await faceWatchers(node);
  return { directory, node, clients: new Clients() };
}

/** Flips a bit where the log first holds a text. */
function damageLog(directory: string, text: string): void {
  const segments = readdirSync(join(directory, "wal")).map((name) => join(directory, "wal", name));
  const segment = segments.find((path) => readFileSync(path).includes(text))!;
  const bytes = readFileSync(segment);
  bytes[bytes.indexOf(text)]! ^= 1;
  writeFileSync(segment, bytes);
}

test("watchers are told of each wal repair, also of one that drops the skip of the one before", async () => {
  const { directory, node, clients } = await founded();
  await clients.work(node, "earlier-sector");
  await clients.work(node, "later-sector");
  await node.stop();
  for (const text of ["later-sector", "earlier-sector"]) {
    damageLog(directory, text);
    // As after a crash, when the store has not been flushed.
    rmSync(join(directory, "store"), { recursive: true });
    await run(directory, "wal", "repair", "--accept-data-loss");
    const repaired = await start(directory);
    await clients.expectTold(repaired);
    await repaired.stop();
  }
});

test("watchers are told each time that a copy of the directory comes back, and not of a rename or a rebuilt store", async () => {
  const { directory, node, clients } = await founded();
  await clients.work(node);
  await node.stop();
  const copy = newDirectory();
  cpSync(directory, copy, { recursive: true, preserveTimestamps: true });
  const restart = async (expectation: "expectTold" | "expectUndisturbed", place = directory): Promise<void> => {
    const restarted = await start(place);
    await clients[expectation](restarted);
    await restarted.stop();
  };
  await restart("expectUndisturbed");

  rmSync(directory, { recursive: true });
  cpSync(copy, directory, { recursive: true, preserveTimestamps: true });
  await restart("expectTold");

  // A snapshot of the disk leaves the stamp intact, as this does.
  for (const folder of ["wal", "store"]) {
    for (const name of readdirSync(join(directory, folder))) rmSync(join(directory, folder, name), { recursive: true });
    cpSync(join(copy, folder), join(directory, folder), { recursive: true });
  }
  await run(directory, "recover", "--rolled-back");
  await restart("expectTold");

  const renamed = newDirectory();
  renameSync(directory, renamed);
  rmSync(join(renamed, "store"), { recursive: true });
  await restart("expectUndisturbed", renamed);
});

test("watchers are told of each restore of a local snapshot that lacks the key space, in its cluster and in new ones", async () => {
  const { directory, node, clients } = await founded({ snapshotSeconds: 1 });
  const formed = node.cluster.catalog().revision();
  const latest = async () => (await localSnapshots(directory))[0];
  await expect.poll(async () => (await latest())?.revision, eventually).toBeGreaterThanOrEqual(formed);
  const file = join(temporaryDirectory(), "saved.rvds");
  cpSync((await latest())!.path, file);
  await clients.work(node);
  for (let round = 0; round < 2; round += 1) {
    await run(directory, "snapshot", "restore", "--yes", file);
    await clients.expectTold(node);
  }
  await node.stop();
  for (let round = 0; round < 2; round += 1) {
    const next = await founded();
    await run(next.directory, "snapshot", "restore", "--yes", file);
    await clients.expectTold(next.node);
    await next.node.stop();
  }
});

test.skipIf(!hasRestic)("watchers are told of each restore of one backup onto a new machine", async () => {
  const { node, clients } = await founded();
  await clients.work(node);
  const repository = { location: newDirectory(), password: "example" };
  await (await node.backups()).configure({ repository });
  await (await node.backups()).create();
  await clients.work(node);
  await node.stop();
  for (let round = 0; round < 2; round += 1) {
    const next = await founded();
    await (await next.node.backups()).restore({ repository, id: "latest" });
    await next.node.stop();
    const restored = await start(next.directory);
    await clients.expectTold(restored);
    await restored.stop();
  }
});

test("watchers are told of a recovery, and of a second one from another survivor", async () => {
  const directory = newDirectory();
  const founder = await start(directory, { bootstrap: true, strategy: "homelab", name: "founder" });
  const survivors = [newDirectory(), newDirectory()];
  const joining = { join: join(directory, "join-token"), faces: [] };
  const others = await Promise.all(survivors.map((one, at) => start(one, { ...joining, name: `survivor-${at}` })));
  const clients = new Clients();
  await clients.work(founder);
  for (const other of others) await other.cluster.catalog().get(Buffer.from("any"));
  await expect.poll(() => survivors.every((one) => readdirSync(one).includes("encryption.key")), eventually).toBe(true);
  await others[0]!.stop();
  await clients.work(founder);
  await Promise.all([founder, ...others].map((node) => node.stop()));
  for (const survivor of survivors) {
    await run(survivor, "recover", "--lost-majority", "--accept-data-loss");
    const recovered = await start(survivor);
    await clients.expectTold(recovered);
    await recovered.stop();
  }
});
