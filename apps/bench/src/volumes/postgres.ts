import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { postgresDirectory as postgres } from "../chaos/host.ts";
import type { Server } from "./server.ts";

const nobody = 65_534;

/** The command of a client that prints bare values, and ends at the first error. */
export function psql(connection = "host=127.0.0.1"): readonly string[] {
  return [`${postgres}/psql`, ..."-qAtX -U postgres -v ON_ERROR_STOP=1 -d".split(" "), connection];
}

/** PostgreSQL with page checksums on a volume of the class `loop`. */
export function database(replicas: number): object {
  const script = `cd /data
    if [ ! -d pg ]; then
      ${postgres}/initdb --no-sync --data-checksums --no-locale --auth=trust --username=postgres pg
      echo 'create table rows (id integer primary key, filler text)' | ${postgres}/postgres --single -D pg -c dynamic_shared_memory_type=mmap postgres
      sync -f pg
    fi
    chmod 700 pg
    exec ${postgres}/postgres -D pg -h 127.0.0.1 -k '' -c dynamic_shared_memory_type=mmap -c shared_buffers=8MB`;
  const labels = { app: "db" };
  const spec = {
    securityContext: { runAsUser: nobody, runAsGroup: nobody, fsGroup: nobody, fsGroupChangePolicy: "OnRootMismatch" },
    containers: [{ name: "db", command: ["sh", "-ec", script], volumeMounts: [{ name: "data", mountPath: "/data" }] }],
  };
  const claim = {
    storageClassName: "loop",
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "1Gi" } },
  };
  return {
    ...{ apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "db", namespace: "default" } },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    },
  };
}

/** A row whose commit the database on a machine has confirmed. */
export interface Acknowledgement {
  readonly id: number;
  readonly machine: Server;
  readonly atMs: number;
}

/** Inserts rows on every machine whose database answers. The clients are local, so one that is cut off is written to for as long as it runs. */
export class Writers implements AsyncDisposable {
  readonly acknowledged: Acknowledgement[] = [];
  readonly #stop = new AbortController();
  readonly #running: Promise<unknown>;
  readonly #connection: string | undefined;
  #lastId = 0;

  /** With a connection string, all clients write to that database instead. */
  constructor(machines: readonly Server[], connection?: string) {
    this.#connection = connection;
    this.#running = Promise.all(machines.map((machine) => this.#keepWriting(machine)));
  }

  /** The acknowledged rows that a client on this machine does not find. */
  async lostRows(machine: Server, connection: string | undefined = this.#connection): Promise<readonly number[]> {
    const ids = this.acknowledged.map(({ id }) => id);
    const query = `select generate_series(1, ${this.#lastId}) except select id from rows`;
    const absent = new Set((await machine.run(...psql(connection), "-c", query)).split("\n").map(Number));
    return ids.filter((id) => absent.has(id));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #keepWriting(machine: Server): Promise<void> {
    // It fails while the machine is off.
    for (; !this.#stop.signal.aborted; await sleep(100)) await this.#write(machine).catch(() => undefined);
  }

  async #write(machine: Server): Promise<void> {
    if (this.#connection === undefined && !machine.isListening(5432)) return;
    const { stdin, stdout } = machine.spawn(psql(this.#connection), ["pipe", "pipe", "ignore"]);
    stdin?.on("error", () => undefined);
    const insert = (): void => {
      const id = (this.#lastId += 1);
      stdin?.write(`insert into rows values (${id}, repeat('x', 500));\n\\echo ${id}\n`);
    };
    insert();
    for await (const line of createInterface({ input: stdout as Readable, signal: this.#stop.signal })) {
      this.acknowledged.push({ id: Number(line), machine, atMs: performance.now() });
      await sleep(5);
      insert();
    }
    stdin?.end();
  }
}
