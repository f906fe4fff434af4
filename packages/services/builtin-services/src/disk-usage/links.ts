/** Finds the paths that would lose their files with another one. */
import { basename, dirname, join } from "node:path";
import { runProgram } from "@revoada/utils/node";
import { isWithin } from "@revoada/utils/runtime";

const timeoutMs = 3_000;

/**
 * By path, the others that lead into it through a link. If the links cannot be read, each path counts as linked to, from none that is known. A program
 * reads them, because a mount that hangs would block a thread of the daemon.
 */
export async function linksAmong(paths: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
  if (paths.length < 2) return new Map();
  const command = ["realpath", "-mz", "--", ...paths.flatMap((path) => [dirname(path), path])];
  const context = { environment: process.env, workingDirectory: "/" };
  const result = await runProgram(command, context, { timeoutMs, killSignal: "SIGKILL" });
  if (result?.isSuccess !== true) return new Map(paths.map((path) => [path, []]));
  const real = result.stdout.split("\0");
  const links = paths.map((path, at) => {
    const own = join(real[2 * at] ?? "", basename(path));
    const others = paths.filter((other, place) => !isWithin(other, path) && isWithin(real[2 * place + 1] ?? "", own));
    return [path, others] as const;
  });
  return new Map(links.filter(([, others]) => others.length > 0));
}
