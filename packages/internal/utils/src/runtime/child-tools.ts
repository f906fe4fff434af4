import { spawn } from "node:child_process";
import { readFile } from "node:fs/promises";
import { PodRuntimeError } from "@revoada/fabric";
import { isWithin, type MountEntry, parseMountTable } from "@revoada/fabric/internal/node";

const maxOutputLength = 65_536;

/**
 * Runs a system program that may hang on a mount, and resolves with its output. On a timeout (default: 30 s) or abort it kills the program
 * and rejects at once, because a process that waits for a device may never exit. Rejects with `RUNTIME_UNAVAILABLE`.
 */
export function runTool(
  [file = "", ...args]: readonly string[],
  options: { readonly signal?: AbortSignal; readonly timeoutMs?: number } = {},
): Promise<string> {
  const { signal, timeoutMs = 30_000 } = options;
  // From util-linux 2.39 on, `mount` prefers move_mount(2), which does not follow a pinned target.
  const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", LIBMOUNT_FORCE_MOUNT2: "always" };
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const child = spawn(file, args, {
      env,
      signal,
      killSignal: "SIGKILL",
      cwd: "/",
      stdio: ["ignore", "pipe", "pipe"],
    });
    const output = { stdout: "", stderr: "" };
    const fail = (reason: string): void => {
      clearTimeout(timer);
      child.kill("SIGKILL");
      child.unref();
      for (const stream of [child.stdout, child.stderr]) stream.destroy();
      reject(new PodRuntimeError("RUNTIME_UNAVAILABLE", reason));
    };
    const timer = setTimeout(() => fail(`no answer within ${timeoutMs / 1000} s: the volume may hang`), timeoutMs);
    for (const name of ["stdout", "stderr"] as const)
      child[name]
        .setEncoding("utf8")
        .on("data", (text: string) => (output[name] = (output[name] + text).slice(0, maxOutputLength)));
    child.on("error", (error) => fail(error.message));
    child.on("close", (code, killedBy) => {
      clearTimeout(timer);
      if (code === 0) resolve(output.stdout);
      else fail(output.stderr.split("\n")[0] || `${file} ended with ${code ?? killedBy}`);
    });
  });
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
