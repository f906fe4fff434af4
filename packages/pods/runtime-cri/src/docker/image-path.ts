import { lstatSync, readlinkSync } from "node:fs";
import { join } from "node:path";

/** The kernel's limit. */
const maxLinks = 40;

/** Resolves `path` as a container with the read-only root `root` would, so that no link leads out of it. Undefined if there is no such file. */
export function resolveInImage(root: string, path: string): string | undefined {
  const pending = path.split("/");
  let resolved = "/";
  let links = 0;
  while (pending.length > 0) {
    const next = join(resolved, pending.shift() as string);
    const stats = lstatSync(join(root, next), { throwIfNoEntry: false });
    if (stats === undefined) return undefined;
    if (!stats.isSymbolicLink()) {
      if (!stats.isDirectory() && pending.length > 0) return undefined;
      resolved = next;
      continue;
    }
    links += 1;
    if (links > maxLinks) return undefined;
    const target = readlinkSync(join(root, next));
    if (target.startsWith("/")) resolved = "/";
    pending.unshift(...target.split("/"));
  }
  return join(root, resolved);
}
