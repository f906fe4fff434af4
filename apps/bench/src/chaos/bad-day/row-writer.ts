import { execFile, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";

const thinkMs = 20;
const queryTimeoutMs = 30_000;

/** A PostgreSQL client that inserts numbered rows, one transaction each, and reconnects when it must. */
export class RowWriter implements AsyncDisposable {
  readonly acknowledged: number[] = [];
  readonly #psql: string;
  readonly #flags: readonly string[];
  readonly #stopping = new AbortController();
  #writing: Promise<void> | undefined;
  #nextRow = 1;

  constructor(postgresDirectory: string, host: string) {
    this.#psql = join(postgresDirectory, "psql");
    const server = `host=${host} port=5432 user=postgres dbname=postgres connect_timeout=5`;
    this.#flags = ["--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--set=ON_ERROR_STOP=1", server];
  }

  /** Rejects while the server does not answer. */
  async start(): Promise<void> {
    await this.#query("create table if not exists written (id integer primary key)");
    this.#writing ??= this.#write();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#writing;
  }

  async stored(): Promise<readonly number[]> {
    return (await this.#query("select id from written")).split("\n").filter(Boolean).map(Number);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #query(sql: string): Promise<string> {
    const options = { timeout: queryTimeoutMs, maxBuffer: 2 ** 28 };
    return (await promisify(execFile)(this.#psql, ["--command", sql, ...this.#flags], options)).stdout;
  }

  async #write(): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const psql = spawn(this.#psql, this.#flags, { stdio: ["pipe", "pipe", "ignore"], signal });
      // A lost connection and the stop both end the output, and with it the loop below.
      for (const emitter of [psql, psql.stdin]) emitter.on("error", () => undefined);
      const insert = (): void =>
        void psql.stdin.write(`insert into written values (${this.#nextRow++}) returning id;\n`);
      insert();
      // psql prints the row once the server has reported the commit.
      for await (const row of createInterface(psql.stdout)) {
        this.acknowledged.push(Number(row));
        await pause(thinkMs);
        insert();
      }
      await pause(10 * thinkMs);
    }
  }
}
