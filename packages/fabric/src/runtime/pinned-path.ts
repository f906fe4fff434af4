import { constants, realpathSync, type Stats } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { PodRuntimeError, type RunMount } from "../seams/pod-runtime.ts";

/** Linux's `O_PATH`, which Node lacks. It does not open the file, so it also works for sockets, pipes and devices. */
const pathOnly = 0o10000000;

/** A file or directory that no later rename or symbolic link can replace. */
export interface PinnedPath extends AsyncDisposable {
  /** A path below `/proc`. Child processes with the same privileges can use it too. */
  readonly path: string;
  readonly stats: Stats;
}

async function pin(path: string, flags: number): Promise<PinnedPath> {
  // Only O_DIRECTORY triggers an automount.
  const handle = await open(path, flags | constants.O_DIRECTORY).catch(() => open(path, flags));
  try {
    const stats = await handle.stat();
    return { path: `/proc/${process.pid}/fd/${handle.fd}`, stats, [Symbol.asyncDispose]: () => handle.close() };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/** Opens `path` below the trusted directory `root`. Rejects if a part of `path` is a symbolic link. Linux only. */
export async function pinPath(root: string, path: string): Promise<PinnedPath> {
  const [name = "", ...rest] = join("/", path).slice(1).split("/");
  if (name === "") return pin(root, pathOnly);
  const first = await pin(join(root, name), pathOnly | constants.O_NOFOLLOW);
  if (rest.length === 0 && !first.stats.isSymbolicLink()) return first;
  await using parent = first;
  if (parent.stats.isSymbolicLink()) throw new PodRuntimeError("RUNTIME_START_FAILED", `${name} is a symbolic link`);
  return await pinPath(parent.path, rest.join("/"));
}

function realPathOf(source: string): string {
  try {
    return realpathSync(source);
  } catch {
    throw new PodRuntimeError("RUNTIME_START_FAILED", `the source ${source} of a volume does not exist`);
  }
}

/** A mount's source without symbolic links, for {@link pinPath}. Throws if it is missing or outside `within`. An external one is not looked at. */
export function resolveMountSource({ source, within = "/", isExternal }: RunMount): string {
  if (isExternal === true) return source;
  const real = realPathOf(source);
  if (join(real, "/").startsWith(join(within, "/"))) return real;
  throw new PodRuntimeError("RUNTIME_START_FAILED", `${source} leads out of the volume ${within}`);
}
