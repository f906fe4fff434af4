import { type ChildProcess, spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import type { Clock } from "@revoada/fabric";
import { collectChunks, ignore, unlessAborted, whenAborted } from "@revoada/utils";
import { BackupError } from "./errors.ts";

const defaultIdleMs = 30 * 60_000;
/** The time that restic gets to remove its lock. */
const graceMs = 5_000;
const maxErrorLength = 4_096;
const maxTextBytes = 64 * 2 ** 20;

export interface ProgramOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly environment?: NodeJS.ProcessEnv;
  /** A file descriptor in place of a pipe. */
  readonly stdin?: number;
  /** It is ended after at least this long without input or output. */
  readonly idleMs?: number;
  /** The error for an exit code other than 0; undefined to accept it. */
  readonly failure?: (code: number | null, stderr: string) => Error | undefined;
  /** Gets each line of standard error. True ends the program. */
  readonly isHopeless?: (line: string) => boolean;
  /** The error for a program that is ended as hopeless, or after `idleMs`. */
  readonly abandoned?: (stderr: string, idleMs?: number) => Error;
}

/** A child process. Disposing of it ends it without ending its input, which it would take for complete. */
export class Program implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #exit = Promise.withResolvers<void>();
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  #hasMoved = false;
  #stderr = "";

  constructor([name = "", ...words]: readonly string[], options: ProgramOptions) {
    const { clock, stdin = "pipe", idleMs = defaultIdleMs } = options;
    const failed = (text: string): Error => new BackupError("BACKUP_FAILED", text);
    const { failure = (code, text) => failed(text || `${name} ended with ${code ?? "a signal"}`) } = options;
    const { isHopeless, abandoned = () => failed(`${name} made no progress in ${idleMs / 1000} s`) } = options;
    const env = options.environment ?? { PATH: process.env["PATH"], LC_ALL: "C" };
    const signal = (this.#signal = AbortSignal.any([options.signal, this.#stop.signal]));
    signal.throwIfAborted();
    const child = (this.#child = spawn(name, words, { env, cwd: "/", stdio: [stdin, "pipe", "pipe"] }));
    // It would inherit the daemon's protection, and the kernel would kill a database instead.
    writeFile(`/proc/${child.pid}/oom_score_adj`, "1000").catch(ignore("the program may have ended"));
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      const lines = (this.#stderr.slice(this.#stderr.lastIndexOf("\n") + 1) + text).split("\n").slice(0, -1);
      this.#stderr = (this.#stderr + text).slice(-maxErrorLength);
      if (lines.some((line) => isHopeless?.(line))) this.#stop.abort(abandoned(this.stderr));
    });
    child.stdin?.on("error", () => undefined);
    // Without a listener, Node discards the output of a child that exits before it is read.
    child.stdout?.on("readable", () => undefined);
    const check = (): void => {
      if (!this.#hasMoved) return this.#stop.abort(abandoned(this.stderr, idleMs));
      this.#hasMoved = false;
      cancelTimer = clock.schedule(idleMs, check);
    };
    let cancelTimer = clock.schedule(idleMs, check);
    const stopListening = whenAborted(signal, () => {
      cancelTimer();
      child.kill("SIGINT");
      child.stdout?.destroy();
      cancelTimer = clock.schedule(graceMs, () => {
        child.kill("SIGKILL");
        // On a hung mount it may never exit.
        this.#exit.reject(signal.reason);
      });
    });
    child.on("error", ({ code, message }: NodeJS.ErrnoException) =>
      this.#exit.reject(failed(code === "ENOENT" ? `${name} is not installed` : message)),
    );
    child.once("close", (code) => {
      const error: unknown = signal.reason ?? (code === 0 ? undefined : failure(code, this.stderr));
      if (error === undefined) this.#exit.resolve();
      else this.#exit.reject(error);
    });
    const release = (): void => {
      cancelTimer();
      stopListening();
    };
    this.#exit.promise.then(release, release);
  }

  /** The end of its standard error. */
  get stderr(): string {
    return this.#stderr.trim();
  }

  async write(chunk: Uint8Array): Promise<void> {
    const written = new Promise<Error | null | undefined>((resolve) => this.#child.stdin?.write(chunk, resolve));
    const error = await unlessAborted(written, this.#signal);
    this.#hasMoved = true;
    if (!error) return;
    // Its own error says more than a broken pipe.
    await this.finish();
    throw error;
  }

  /** Ends the input and yields the output. Throws if the program fails. */
  async *output(): AsyncGenerator<Uint8Array> {
    this.#signal.throwIfAborted();
    this.#child.stdin?.end();
    try {
      for await (const chunk of this.#child.stdout ?? []) {
        this.#hasMoved = true;
        yield chunk as Uint8Array;
      }
    } catch (error) {
      await this.#exit.promise;
      throw error;
    }
    await this.#exit.promise;
  }

  /** Like {@link output}, as text. */
  async finish(): Promise<string> {
    const tooLarge = (): Error => new BackupError("BACKUP_FAILED", `${this.#child.spawnfile} printed too much`);
    return Buffer.concat(await collectChunks(this.output(), maxTextBytes, tooLarge)).toString();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#exit.promise.catch(ignore("it was stopped on purpose"));
  }
}

export async function run(command: readonly string[], options: ProgramOptions): Promise<string> {
  await using program = new Program(command, options);
  return await program.finish();
}
