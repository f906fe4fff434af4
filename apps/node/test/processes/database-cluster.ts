import { execFile, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { deadlineMs, eventually, stablePort } from "@revoada/harness";
import { expect } from "vitest";
import type { Finished } from "./cli.ts";
import { LocalNode, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

export const postgres: string | undefined = (
  existsSync("/usr/lib/postgresql") ? readdirSync("/usr/lib/postgresql") : []
)
  .map((version) => `/usr/lib/postgresql/${version}/bin`)
  .find((directory) => existsSync(join(directory, "initdb")));

/** Volumes of processes need root. */
export const canRunDatabase: boolean =
  postgres !== undefined && process.getuid?.() === 0 && spawnSync("kubectl", ["version", "--client"]).status === 0;

const nobody = 65_534;

function database(node: string): object {
  const script = `cd /data
    [ -d pg ] || { rm -rf new; ${postgres}/initdb --no-sync --no-locale --auth=trust --username=postgres new; mv new pg; }
    exec ${postgres}/postgres -D pg -h '' -k /data -c dynamic_shared_memory_type=mmap -c shared_buffers=8MB`;
  const labels = { app: "db" };
  const container = {
    name: "db",
    command: ["sh", "-ec", script],
    env: [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name: "db", key: "password" } } }],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const spec = {
    nodeSelector: { "kubernetes.io/hostname": node },
    securityContext: { runAsUser: nobody, runAsGroup: nobody, fsGroup: nobody },
    containers: [container],
  };
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const set = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
  };
  const items = [
    { apiVersion: "v1", kind: "Secret", metadata: { name: "db" }, stringData: { password: "example" } },
    { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "db" }, spec: set },
  ];
  return { apiVersion: "v1", kind: "List", items };
}

/** A node that runs processes and serves the Kubernetes API. It has no `--name` unless a test gives one. */
export class Machine extends LocalNode {
  readonly #settings: string;

  constructor(directory: string, ports: readonly [number, number]) {
    super(directory);
    this.#settings = `${directory}.json`;
    const faces = [{ package: "kubernetes", listen: `127.0.0.1:${ports[1]}` }];
    const settings = { listen: `127.0.0.1:${ports[0]}`, processes: "on", containers: "off", faces };
    writeFileSync(this.#settings, JSON.stringify(settings));
  }

  get name(): string {
    return readFileSync(join(this.directory, "name"), "utf8").trim();
  }

  configure(change: object): void {
    writeFileSync(this.#settings, JSON.stringify({ ...JSON.parse(readFileSync(this.#settings, "utf8")), ...change }));
  }

  /** Starts the daemon and waits until it answers. */
  async up(...flags: readonly string[]): Promise<void> {
    this.daemon.start(["--config", this.#settings, ...flags]);
    await this.status();
  }

  /** Starts a daemon that must exit by itself, and returns its exit code. */
  async refuses(...flags: readonly string[]): Promise<number | null> {
    this.daemon.start(["--config", this.#settings, ...flags]);
    return (await this.ended()).code;
  }

  override async stop(): Promise<Omit<Finished, "out">> {
    const ended = await super.stop();
    expect(ended.code).toBe(0);
    return ended;
  }
}

/** A cluster with PostgreSQL on a local volume, and a kubectl that keeps its kubeconfig. */
export class DatabaseCluster {
  readonly folder: string = workspace();
  #rows = 0;
  #startedAt = "";

  async machine(label: string): Promise<Machine> {
    mkdirSync(join(this.folder, label), { recursive: true });
    return new Machine(join(this.folder, label, "data"), [await stablePort(), await stablePort()]);
  }

  async join(machine: Machine, through: Machine, ...flags: readonly string[]): Promise<void> {
    const { token } = JSON.parse((await through.run("token create -o json")).out) as { token: string };
    await machine.up("--join", token, ...flags);
  }

  async login(machine: Machine): Promise<void> {
    await untilReady(machine);
    writeFileSync(join(this.folder, "kubeconfig"), (await machine.run("kubeconfig")).out);
  }

  kubectl(...words: readonly string[]): Promise<Finished> {
    const env = { PATH: process.env["PATH"], KUBECONFIG: join(this.folder, "kubeconfig"), HOME: this.folder };
    return new Promise((resolve) => {
      execFile("kubectl", words, { env, timeout: deadlineMs }, (error, out, err) =>
        resolve({ code: error === null ? 0 : Number(error.code ?? 1), out: out.trim(), err }),
      );
    });
  }

  /** Runs kubectl, and checks its exit code. */
  async run(command: string, code = 0): Promise<Finished> {
    const finished = await this.kubectl(...command.split(" "));
    expect({ command, ...finished }).toMatchObject({ code });
    return finished;
  }

  async startDatabase(node: string): Promise<void> {
    const file = join(this.folder, "db.json");
    writeFileSync(file, JSON.stringify(database(node)));
    await this.run(`apply -f ${file}`);
    await this.#query("create table if not exists rows (id integer primary key)");
    await this.expectDatabase("restarted");
  }

  /** Checks through the API that the database has all rows so far, and adds one. */
  async expectDatabase(process: "undisturbed" | "restarted" | "either"): Promise<void> {
    this.#rows += 1;
    const insert = `insert into rows values (${this.#rows}) on conflict do nothing`;
    const answer = await this.#query(`${insert}; select count(*), pg_postmaster_start_time() from rows`);
    const [count, startedAt = ""] = answer.split("|");
    expect(Number(count), "lost write").toBe(this.#rows);
    if (process !== "either") expect(startedAt === this.#startedAt ? "undisturbed" : "restarted").toBe(process);
    this.#startedAt = startedAt;
  }

  async #query(sql: string): Promise<string> {
    const psql = [`${postgres}/psql`, "-qAt", "-h", "/data", "-U", "postgres", "-c", sql];
    const ask = async (): Promise<string> => {
      const { code, out, err } = await this.kubectl("exec", "db-0", "--request-timeout=10s", "--", ...psql);
      if (code !== 0) throw new Error(err);
      return out;
    };
    return eventually(ask).catch(async (cause: unknown) => {
      const { out } = await this.kubectl("describe", "pod", "db-0", "--request-timeout=5s");
      // A database that has started on an empty volume lacks the table.
      const what = String(cause).includes("does not exist") ? "lost write" : "the database does not answer";
      throw new Error(`${what}:\n${out}`, { cause });
    });
  }
}
