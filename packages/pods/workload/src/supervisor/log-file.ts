import { close, mkdirSync, open, readdirSync, renameSync, rmSync, writeFileSync, writev } from "node:fs";
import { join } from "node:path";

export type LogStream = "stdout" | "stderr";

/** How much of a program's output is kept. */
export interface LogLimits {
  readonly fileBytes: number;
  /** Files per run, including the current one. */
  readonly files: number;
  /** Runs whose logs are kept, the current one included. */
  readonly runs: number;
}

export const defaultLogLimits: LogLimits = { fileBytes: 10 * 1024 * 1024, files: 3, runs: 2 };

interface WaitingChunk {
  readonly bytes: Buffer;
  readonly done: () => void;
}

/** The most bytes in one write. */
const maxBatchBytes = 256 * 1024;

const newline = 10;

/**
 * Formats output as CRI log lines: `<RFC 3339 time> <stream> <F or P> <text>`. An unterminated line is written at once
 * as a partial line (`P`).
 */
function criLines(chunk: Buffer, stream: LogStream, timeMs: number): Buffer {
  const head = `${new Date(timeMs).toISOString().slice(0, -1)}000000Z ${stream} `;
  const full = Buffer.from(`${head}F `, "latin1");
  const part = Buffer.from(`${head}P `, "latin1");
  let lines = 1;
  for (let at = chunk.indexOf(newline); at >= 0; at = chunk.indexOf(newline, at + 1)) lines += 1;
  const output = Buffer.allocUnsafe(chunk.length + lines * (full.length + 1));
  let written = 0;
  let start = 0;
  while (start < chunk.length) {
    const end = chunk.indexOf(newline, start);
    written += (end < 0 ? part : full).copy(output, written);
    written += chunk.copy(output, written, start, end < 0 ? chunk.length : end);
    output[written] = newline;
    written += 1;
    start = end < 0 ? chunk.length : end + 1;
  }
  return output.subarray(0, written);
}

/**
 * Writes and rotates the log of one run.
 *
 * Writes are asynchronous and batched. The caller applies backpressure, so a slow disk slows the program and not the
 * supervisor.
 */
export class LogFile {
  readonly #directory: string;
  readonly #run: number;
  readonly #limits: LogLimits;
  readonly #onLoss: () => void;
  readonly #waiting: WaitingChunk[] = [];
  #descriptor: number | undefined;
  #size = 0;
  #shifts = 0;
  #isBusy = false;
  #onIdle: (() => void) | undefined;

  /** Calls `onLoss` when output is deleted for the first time. */
  constructor(directory: string, run: number, limits: LogLimits, onLoss: () => void) {
    this.#onLoss = onLoss;
    this.#directory = directory;
    this.#run = run;
    this.#limits = limits;
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    // A program that writes nothing has an empty log, not none.
    writeFileSync(join(directory, `${run}.log`), "", { flag: "a", mode: 0o600 });
    for (const name of readdirSync(directory)) {
      const number = /^(\d+)\.log/.exec(name)?.[1];
      if (number !== undefined && Number(number) <= run - limits.runs) rmSync(join(directory, name), { force: true });
    }
  }

  /** Calls `done` even if the write fails: a full disk must not block the program. */
  write(chunk: Buffer, stream: LogStream, done: () => void): void {
    this.#waiting.push({ bytes: criLines(chunk, stream, Date.now()), done });
    this.#next();
  }

  /** Calls `done` once all is written and the file is closed. */
  end(done: () => void): void {
    this.#onIdle = () => {
      if (this.#descriptor === undefined) return done();
      close(this.#descriptor, done);
      this.#descriptor = undefined;
    };
    this.#next();
  }

  #next(): void {
    if (this.#isBusy) return;
    if (this.#waiting.length === 0) {
      const idle = this.#onIdle;
      this.#onIdle = undefined;
      idle?.();
      return;
    }
    this.#isBusy = true;
    this.#withFile((descriptor) => {
      const batch = this.#takeBatch();
      const finish = (): void => {
        this.#isBusy = false;
        for (const { done } of batch) done();
        this.#next();
      };
      if (descriptor === undefined) return finish();
      writev(
        descriptor,
        batch.map(({ bytes }) => bytes),
        (_error, length) => {
          this.#size += length;
          finish();
        },
      );
    });
  }

  /** Takes as many queued chunks as fit into the current file. */
  #takeBatch(): readonly WaitingChunk[] {
    const room = Math.min(maxBatchBytes, this.#limits.fileBytes - this.#size);
    let count = 0;
    let length = 0;
    while (count < this.#waiting.length && (count === 0 || length < room)) {
      length += this.#waiting[count]?.bytes.length ?? 0;
      count += 1;
    }
    return this.#waiting.splice(0, count);
  }

  /** Opens the file, rotating it first if it is full. */
  #withFile(use: (descriptor: number | undefined) => void): void {
    const current = this.#descriptor;
    if (current !== undefined && this.#size < this.#limits.fileBytes) return use(current);
    if (current !== undefined) {
      close(current);
      this.#shift();
    }
    open(join(this.#directory, `${this.#run}.log`), "a", 0o600, (_error, descriptor) => {
      this.#descriptor = descriptor;
      this.#size = 0;
      use(descriptor);
    });
  }

  #shift(): void {
    const nameOf = (age: number): string => join(this.#directory, `${this.#run}.log${age === 0 ? "" : `.${age}`}`);
    this.#shifts += 1;
    if (this.#shifts === this.#limits.files) this.#onLoss();
    try {
      rmSync(nameOf(this.#limits.files - 1), { force: true });
      for (let age = this.#limits.files - 2; age >= 0; age -= 1) renameIfThere(nameOf(age), nameOf(age + 1));
    } catch {
      // A failed rotation must not stop the program.
    }
  }
}

function renameIfThere(from: string, to: string): void {
  try {
    renameSync(from, to);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  }
}
