import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  mkdirSync,
  openSync,
  realpathSync,
  type Stats,
  statSync,
} from "node:fs";
import { join } from "node:path";
import type { Unresolved } from "../core/agent/fields.ts";

const outside: Unresolved = { problem: "leads out of the volume" };

/** Creates a directory with its parent's owner and mode, which includes the setgid bit of an `fsGroup`. */
function makeDirectory(path: string, parent: Stats): void {
  mkdirSync(path);
  // Another container of the pod could have replaced it with a link.
  const directory = openSync(path, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  try {
    if (process.getuid?.() === 0) fchownSync(directory, parent.uid, parent.gid);
    fchmodSync(directory, parent.mode & 0o7777);
  } finally {
    closeSync(directory);
  }
}

/** Resolves a `subPath` and creates missing directories. `isRestricted`: creates none where only root may write. */
export function resolveSubPath(volume: string, subPath: string, isRestricted: boolean): string | Unresolved {
  if (subPath.startsWith("/") || subPath.split("/").includes("..")) return outside;
  const root = realpathSync(volume);
  let path = root;
  for (const part of subPath.split("/").filter((one) => one !== "" && one !== ".")) {
    const parent = statSync(path);
    path = join(path, part);
    if (!existsSync(path)) {
      const isRootOnly = parent.uid === 0 && (parent.mode & (parent.gid === 0 ? 0o002 : 0o022)) === 0;
      if (isRestricted && isRootOnly)
        return { problem: "does not exist: create it on the node, for the user of the pod" };
      makeDirectory(path, parent);
    }
    path = realpathSync(path);
    if (path !== root && !path.startsWith(join(root, "/"))) return outside;
  }
  return path;
}
