import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import type { Server } from "../volumes/server.ts";
import { type Engine, query } from "./engines.ts";
import { checkOneWriter, type Commit, type Loss, lossOf } from "./history.ts";

const pauseMs = 20;
const filler = "x".repeat(200);

/** A writing client on each machine. They are local, so a database that is cut off is written to for as long as it runs. */
export class Clients implements AsyncDisposable {
  readonly engine: Engine;
  readonly commits: Commit[] = [];
  readonly #lost = new Set<number>();
  readonly #stop = new AbortController();
  readonly #running: Promise<unknown>;
  #lastId = 0;
  #connections = 0;

  constructor(engine: Engine, servers: readonly Server[]) {
    this.engine = engine;
    this.#running = Promise.all(servers.map((server) => this.#keepWriting(server)));
  }

  /** The first row that was sent after a time, and committed on a machine other than `except`. */
  firstAfter(timeMs: number, except?: Server): Commit | undefined {
    return this.commits.find(({ sentMs, node }) => sentMs > timeMs && node !== except?.name);
  }

  /** Checks the database on this machine and its history. Resolves with the loss since the last audit. */
  async audit(server: Server): Promise<Loss> {
    const commits = [...this.commits];
    checkOneWriter(commits);
    const sql = `select value from generate_series(1, ${this.#lastId}) as value
      except select id from rows where filler = '${filler}'`;
    const absent = new Set((await query(this.engine, server, sql)).map(Number));
    const loss = lossOf(commits, absent, this.#lost);
    for (const id of loss.ids) this.#lost.add(id);
    await this.engine.check(server);
    return loss;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #keepWriting(server: Server): Promise<void> {
    while (!this.#stop.signal.aborted) {
      // It fails while the machine is off.
      await this.#write(server).catch(() => undefined);
      await sleep(100);
    }
  }

  async #write(server: Server): Promise<void> {
    // Listing sockets costs far more than listing processes.
    if (!server.isRunning(this.engine.listener) || !server.isListening(this.engine.port)) return;
    this.#connections += 1;
    const connection = this.#connections;
    const { stdin, stdout } = server.spawn(this.engine.client, ["pipe", "pipe", "ignore"]);
    stdin?.on("error", () => undefined);
    let sentMs = 0;
    const insert = (): void => {
      this.#lastId += 1;
      sentMs = performance.now();
      stdin?.write(`insert into rows values (${this.#lastId}, '${filler}'); select ${this.#lastId};\n`);
    };
    insert();
    for await (const line of createInterface({ input: stdout as Readable, signal: this.#stop.signal })) {
      this.commits.push({ id: Number(line), node: server.name, connection, sentMs, atMs: performance.now() });
      await sleep(pauseMs);
      insert();
    }
    stdin?.end();
  }
}
