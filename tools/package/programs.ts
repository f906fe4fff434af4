/** Runs the outside programs that packaging needs. */
import { execFile, type ExecFileOptions } from "node:child_process";
import { promisify } from "node:util";

const timeoutMs = 600_000;

/** A failure that the user can act on. It is printed without a stack. */
export class PackagingError extends Error {}

/** Resolves with the standard output. Rejects with a {@link PackagingError} that has the standard error. */
export async function runProgram(
  command: string,
  words: readonly string[],
  options: Pick<ExecFileOptions, "cwd" | "env"> = {},
): Promise<string> {
  try {
    const limits = { timeout: timeoutMs, maxBuffer: 16 * 1024 * 1024 };
    return (await promisify(execFile)(command, words, { ...options, ...limits })).stdout;
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    throw new PackagingError(code === "ENOENT" ? `${command} is not installed` : message.trim(), { cause });
  }
}
