import { setTimeout as sleep } from "node:timers/promises";
import type { Visitor } from "@revoada/harness/machines";
import type { Visit } from "../home/observer.ts";
import type { Reading, Write } from "./records.ts";

const intervalMs = 1000;

/** A visitor who writes a record every second, all year. Its requests take turns, so each reading has a place among the writes. */
export class Regular implements AsyncDisposable {
  readonly visits: Visit[] = [];
  readonly writes: Write[] = [];
  lastSent = 0;
  readonly #visitor: Visitor;
  readonly #log: (line: string) => void;
  readonly #loop: Promise<void>;
  #turn: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  /** `log` gets each change of the result. */
  constructor(visitor: Visitor, log: (line: string) => void) {
    this.#visitor = visitor;
    this.#log = log;
    this.#loop = this.#keepWriting();
  }

  /** True if the last visit began after that time, and succeeded. */
  answers(sinceMs: number): boolean {
    const last = this.visits.at(-1);
    return last !== undefined && last.atMs >= sinceMs && last.failure === undefined;
  }

  hasFailed(sinceMs: number): boolean {
    return this.visits.some(({ endedMs, failure }) => endedMs >= sinceMs && failure !== undefined);
  }

  /** One request. */
  read(): Promise<Reading> {
    return this.#inTurn(async () => {
      const { version, records } = await this.#visitor.read();
      return { version, records: new Set(records), lastSent: this.lastSent };
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#loop;
  }

  #inTurn<T>(request: () => Promise<T>): Promise<T> {
    const result = this.#turn.then(request);
    this.#turn = Promise.allSettled([result]);
    return result;
  }

  async #keepWriting(): Promise<void> {
    while (!this.#isStopped) await Promise.all([this.#inTurn(() => this.#write()), sleep(intervalMs)]);
  }

  async #write(): Promise<void> {
    const atMs = Date.now();
    let failure: string | undefined;
    this.lastSent += 1;
    try {
      const { record } = await this.#visitor.write();
      this.writes.push({ record, sentMs: atMs, acknowledgedMs: Date.now() });
    } catch (error) {
      failure = `write: ${/curl: \(.*/.exec(String(error))?.[0].replace(/ after \d+ m.*/, "") ?? String(error)}`;
    }
    if (failure !== this.visits.at(-1)?.failure) this.#log(`record ${this.lastSent}: ${failure ?? "stored"}`);
    this.visits.push({ atMs, endedMs: Date.now(), failure });
  }
}
