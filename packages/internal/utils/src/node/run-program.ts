import { execFile } from "node:child_process";

const maxOutputBytes = 64 * 1024 * 1024;

/** Where a user's command runs. */
export interface ProgramContext {
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly workingDirectory: string;
  /** Aborts when the user interrupts. */
  readonly signal: AbortSignal;
}

/** How to run a program. */
export interface ProgramOptions {
  readonly timeoutMs: number;
  readonly input?: Uint8Array | string | undefined;
  readonly variables?: Readonly<Record<string, string>>;
  /** Gets the program's standard error while it runs. */
  readonly errors?: { write(text: string): void } | undefined;
}

/** How a program has ended. */
export interface ProgramResult {
  readonly isSuccess: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program in the user's directory and environment. Resolves with nothing if it is not installed. */
export function runProgram(
  [program = "", ...words]: readonly string[],
  { environment, workingDirectory, signal }: ProgramContext,
  { timeoutMs, input, variables, errors }: ProgramOptions,
): Promise<ProgramResult | undefined> {
  const env = { ...environment, ...variables };
  const options = { env, cwd: workingDirectory, signal, timeout: timeoutMs, maxBuffer: maxOutputBytes };
  return new Promise((resolve, reject) => {
    const child = execFile(program, words, options, (error, stdout, stderr) => {
      if (signal.aborted) return reject(signal.reason as Error);
      if (error?.code === "ENOENT") return resolve(undefined);
      const why = error?.killed ? `${program} did not end within ${timeoutMs / 1000} s` : stderr || error?.message;
      resolve({ isSuccess: error === null, stdout, stderr: why ?? "" });
    });
    if (errors !== undefined) child.stderr?.on("data", (text: string) => errors.write(text));
    // A program need not read its input.
    child.stdin?.on("error", () => undefined).end(input);
  });
}
