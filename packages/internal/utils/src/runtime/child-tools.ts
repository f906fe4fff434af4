import { readFile } from "node:fs/promises";
import { PodRuntimeError } from "@revoada/fabric";
import { isWithin, type MountEntry, parseMountTable } from "@revoada/fabric/internal/node";
import { messageOf } from "@revoada/fabric/util";
import { runProgram } from "../node/run-program.ts";

/** From util-linux 2.39 on, `mount` prefers move_mount(2), which does not follow a pinned target. */
const environment = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", LIBMOUNT_FORCE_MOUNT2: "always" };

/**
 * Runs a system program that may hang on a mount, and resolves with its output. A timeout (default: 30 s) or an abort kills the program. Rejects with
 * `RUNTIME_UNAVAILABLE`.
 */
export async function runTool(
  command: readonly string[],
  { signal, timeoutMs = 30_000 }: { readonly signal?: AbortSignal; readonly timeoutMs?: number } = {},
): Promise<string> {
  signal?.throwIfAborted();
  const failure = (reason: string): Error => new PodRuntimeError("RUNTIME_UNAVAILABLE", reason);
  const context = { environment, workingDirectory: "/", signal };
  const result = await runProgram(command, context, { timeoutMs, killSignal: "SIGKILL" }).catch((error: unknown) => {
    throw failure(messageOf(error));
  });
  if (result === undefined) throw failure(`${command[0]} is not installed`);
  if (result.isSuccess) return result.stdout;
  if (result.status === "timeout") throw failure(`no answer within ${timeoutMs / 1000} s: the volume may hang`);
  throw failure(result.stderr.split("\n", 1)[0] || `${command[0]} ended with ${result.status}`);
}

/** The mounts at or below a path that has no symbolic links, oldest first. Touches none of them. */
export async function mountsBelow(directory: string): Promise<readonly MountEntry[]> {
  return parseMountTable(await readFile("/proc/self/mountinfo", "utf8")).filter(({ path }) =>
    isWithin(path, directory),
  );
}

/** Detaches the mounts at or below a path that has no symbolic links, even hung and busy ones. */
export async function unmountBelow(directory: string): Promise<void> {
  for (const { id, path } of (await mountsBelow(directory)).toReversed()) {
    await runTool(["umount", "--no-mtab", "--no-canonicalize", "--internal-only", "--lazy", path]).catch(
      async (error: unknown) => {
        if ((await mountsBelow(path)).some((left) => left.id === id)) throw error;
      },
    );
  }
}
