/** Judges an app from outside, by what it answers at its URL. */
import { setTimeout as pause } from "node:timers/promises";

const writeIntervalMs = 500;
const maxWrites = 2000;

/** Runs a program on the visitor's machine. Resolves with its output, or rejects if it fails. */
type Run = (...command: readonly string[]) => Promise<string>;

/** A record that the app said it has stored. */
export interface Acknowledged {
  readonly record: number;
  /** By `performance.now()`. */
  readonly atMs: number;
}

/** What the app answers to `GET`. A `POST` of a number stores that record. */
export interface AppState {
  readonly version: string;
  readonly records: readonly number[];
}

/** Writes numbered records through an app's URL, and reads them back. It verifies the certificate, and repeats no request. */
export class Visitor {
  readonly #run: Run;
  readonly #request: readonly string[];
  protected readonly url: string;
  readonly #acknowledged: Acknowledged[] = [];
  #last = 0;

  /** `authorityFile` has the only CA that it trusts. */
  constructor(run: Run, url: string, authorityFile: string) {
    this.#run = run;
    this.#request = ["curl", "--silent", "--show-error", "--fail", "--max-time", "10", "--cacert", authorityFile];
    this.url = url;
  }

  async read(): Promise<AppState> {
    return JSON.parse(await this.curl(this.url)) as AppState;
  }

  /** If it rejects, the app may have the record or not. */
  async write(): Promise<Acknowledged> {
    const record = (this.#last += 1);
    await this.store(record);
    const acknowledged = { record, atMs: performance.now() };
    this.#acknowledged.push(acknowledged);
    return acknowledged;
  }

  /** Keeps writing until `work` ends, also through an outage. */
  async writeDuring<T>(work: () => Promise<T>): Promise<T> {
    const done = new AbortController();
    const keepWriting = async (): Promise<void> => {
      for (let count = 0; count < maxWrites && !done.signal.aborted; count += 1)
        await Promise.allSettled([this.write(), pause(writeIntervalMs)]);
    };
    const writing = keepWriting();
    try {
      return await work();
    } finally {
      done.abort();
      await writing;
    }
  }

  /** The acknowledged records that the app lacks now, oldest first. Each is reported once. */
  async takeLost(): Promise<readonly Acknowledged[]> {
    const expected = [...this.#acknowledged];
    const present = new Set((await this.read()).records);
    const lost = expected.filter(({ record }) => !present.has(record));
    for (const one of lost) this.#acknowledged.splice(this.#acknowledged.indexOf(one), 1);
    return lost;
  }

  /** Rejects unless the app acknowledges the record. */
  protected async store(record: number): Promise<void> {
    const answer = await this.curl(this.url, "--data", String(record));
    if (answer.trim() !== `stored ${record}`)
      throw new Error(`the answer to record ${record} is not the app's: ${answer}`);
  }

  protected curl(...words: readonly string[]): Promise<string> {
    return this.#run(...this.#request, ...words);
  }
}
