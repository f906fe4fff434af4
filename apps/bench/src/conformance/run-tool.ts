import { execFile, type ExecFileOptions } from "node:child_process";
import { promisify } from "node:util";

const maxBuffer = 16 * 1024 * 1024;
const timeout = 60 * 60_000;

/** Resolves with the command's output, or rejects with its error output. */
export async function runTool(
  [program = "", ...args]: readonly string[],
  options: Pick<ExecFileOptions, "cwd" | "env" | "signal">,
): Promise<string> {
  return (await promisify(execFile)(program, args, { ...options, encoding: "utf8", maxBuffer, timeout })).stdout;
}
