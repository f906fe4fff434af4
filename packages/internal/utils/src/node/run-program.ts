import { spawn } from "node:child_process";
import { whenAborted } from "@revoada/fabric/internal/util";

const maxOutputLength = 64 * 1024 * 1024;
/** A process that waits for a device or a hung mount may never exit. */
const exitWaitMs = 1000;

/** Where a program runs. */
export interface ProgramContext {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly workingDirectory: string;
  /** Ends the program, for example when the user interrupts. */
  readonly signal?: AbortSignal | undefined;
}

/** How to run a program. */
export interface ProgramOptions {
  readonly timeoutMs: number;
  readonly input?: Uint8Array | string | undefined;
  readonly variables?: Readonly<Record<string, string>>;
  /** What the program gets on a timeout or an abort. Default: `SIGTERM`. */
  readonly killSignal?: NodeJS.Signals;
  /** Gets the program's standard output while it runs. */
  readonly output?: { write(text: string): void } | undefined;
  /** Gets the program's standard error while it runs. */
  readonly errors?: { write(text: string): void } | undefined;
}

/** How a program has ended. */
export interface ProgramResult {
  readonly isSuccess: boolean;
  /** Its exit code, the signal that killed it, or why it could not run to its end. */
  readonly status: number | NodeJS.Signals | "timeout" | "error";
  readonly stdout: string;
  /** After a failure it is never empty: if the program has said nothing, it describes the status. */
  readonly stderr: string;
}

/**
 * Runs a program as a child of this process, and collects its output. Resolves with nothing if it is not installed, and rejects with the reason of an
 * abort. A daemon that runs a program often uses `launch`, which does not fork the daemon.
 */
export async function runProgram(
  [program = "", ...words]: readonly string[],
  { environment, workingDirectory: cwd, signal }: ProgramContext,
  { timeoutMs, input, variables, killSignal = "SIGTERM", output, errors }: ProgramOptions,
): Promise<ProgramResult | undefined> {
  signal?.throwIfAborted();
  const env = { ...environment, ...variables };
  const child = spawn(program, words, { env, cwd, stdio: [input === undefined ? "ignore" : "pipe", "pipe", "pipe"] });
  const ended = Promise.withResolvers<ProgramResult["status"]>();
  const texts = { stdout: "", stderr: "" };
  let failure:
    | { readonly status: "timeout" | "error"; readonly reason: string; readonly code?: string | undefined }
    | undefined;
  const giveUp = (status: "timeout" | "error", reason: string): void => {
    if (failure !== undefined) return;
    failure = { status, reason };
    child.kill(killSignal);
    // Its own children may still hold the pipes.
    for (const stream of child.stdio) stream?.destroy();
    clearTimeout(timer);
    timer = setTimeout(() => ended.resolve(status), exitWaitMs);
  };
  let timer = setTimeout(() => giveUp("timeout", `${program} did not end within ${timeoutMs / 1000} s`), timeoutMs);
  child.on("close", (code, killedBy) => ended.resolve(code ?? killedBy ?? "error"));
  child.on("error", ({ code, message }: NodeJS.ErrnoException) => {
    failure ??= { status: "error", reason: message, code };
    ended.resolve("error");
  });
  for (const name of ["stdout", "stderr"] as const)
    child[name]?.setEncoding("utf8").on("data", (text: string) => {
      texts[name] += text;
      (name === "stdout" ? output : errors)?.write(text);
      if (texts[name].length > maxOutputLength) giveUp("error", `${program} printed too much`);
    });
  // A program need not read its input.
  child.stdin?.on("error", () => undefined).end(input);
  const stopListening = signal && whenAborted(signal, () => giveUp("error", "aborted"));
  const exit = await ended.promise;
  clearTimeout(timer);
  stopListening?.();
  child.unref();
  signal?.throwIfAborted();
  if (failure?.code === "ENOENT") return undefined;
  const status = failure?.status ?? exit;
  const stderr = failure?.reason ?? (texts.stderr || (status === 0 ? "" : `${program} ended with ${status}`));
  return { isSuccess: status === 0, status, stdout: texts.stdout, stderr };
}
