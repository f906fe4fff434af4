import { readdirSync, readlinkSync } from "node:fs";

/** At startup Node marks inherited descriptors up to this one as close-on-exec. */
const lastMarkedDescriptor = 16;

/**
 * Once a memtable is freed, glibc would serve later ones from its heap, which rarely shrinks. Setting either threshold turns off the adjustment of both,
 * so the second is set to what it would become.
 */
const thresholds = { MALLOC_MMAP_THRESHOLD_: String(3 * 1024 * 1024), MALLOC_TRIM_THRESHOLD_: String(8 * 1024 * 1024) };

/**
 * Restarts this process in place with `MALLOC_ARENA_MAX=1`, which glibc reads only at startup. By default each of V8's compiler threads keeps its
 * peak memory in an arena of its own, about 20 MiB in total.
 *
 * Returns without restarting if the variable is set, or if the restart would lose a debugger or an inherited file descriptor.
 */
export function restartWithOneArena(): void {
  const { env, execArgv } = process;
  if (process.platform !== "linux" || env["MALLOC_ARENA_MAX"] !== undefined) return;
  if (`${execArgv.join(" ")} ${env["NODE_OPTIONS"]}`.includes("--inspect")) return;
  try {
    if (hasInheritedDescriptors()) return;
    const args = [process.argv0, ...execArgv, ...process.argv.slice(1)];
    process.execve?.(process.execPath, args, { ...thresholds, ...env, MALLOC_ARENA_MAX: "1" });
  } catch {
    // Without /proc or the permission to execute, the daemon only uses more memory.
  }
}

/** Node's own descriptors are anonymous inodes, `/dev/null`, and both ends of its pipes. */
function hasInheritedDescriptors(): boolean {
  const targets = new Map(readdirSync("/proc/self/fd").map((name) => [Number(name), targetOf(name)]));
  const isOwnPipe = (target: string): boolean =>
    target.startsWith("pipe:") && [...targets].filter(([number, other]) => number > 2 && other === target).length === 2;
  return [...targets].some(([number, target]) => {
    if (number <= 2 || number > lastMarkedDescriptor || target === undefined) return false;
    return !target.startsWith("anon_inode:") && target !== "/dev/null" && !isOwnPipe(target);
  });
}

/** Undefined for the descriptor that listed the directory, which is closed by now. */
function targetOf(descriptor: string): string | undefined {
  try {
    return readlinkSync(`/proc/self/fd/${descriptor}`);
  } catch {
    return undefined;
  }
}
