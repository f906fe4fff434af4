import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  mkdirSync,
  openSync,
  realpathSync,
  statSync,
} from "node:fs";
import { join } from "node:path";
import { expand } from "../../core/agent/expand.ts";
import type { Unresolved } from "../../core/agent/fields.ts";
import type { VolumeMount } from "../../types/container.ts";

const outside: Unresolved = { problem: "leads out of the volume" };

/** Each variable of a `subPathExpr` needs a value. Pods would otherwise share a directory, or get the whole volume. */
export function subPathOf(
  { name, subPath = "", subPathExpr }: VolumeMount,
  environment: Readonly<Record<string, string>>,
): string | Unresolved {
  if (!subPathExpr) return subPath;
  for (const [, variable] of subPathExpr.matchAll(/\$\$|\$\(([^()]*)\)/g))
    if (variable !== undefined && !(Object.hasOwn(environment, variable) && environment[variable]))
      return { problem: `subPathExpr of volume "${name}": missing value for ${variable}` };
  return expand(subPathExpr, environment);
}

/** An open directory, with a path that no later rename or link can redirect. */
function pin(path: string): Disposable & { readonly descriptor: number; readonly path: string } {
  const descriptor = openSync(path, constants.O_DIRECTORY | constants.O_NOFOLLOW);
  return { descriptor, path: `/proc/self/fd/${descriptor}`, [Symbol.dispose]: () => closeSync(descriptor) };
}

/** Creates a directory with its parent's owner and mode, which includes the setgid bit of an `fsGroup`. The pod may be changing the volume meanwhile. */
function makeDirectory(
  realParent: string,
  name: string,
  isRestricted: boolean,
  ownMode?: number,
): Unresolved | undefined {
  using parent = pin(realParent);
  if (realpathSync(parent.path) !== realParent) return outside;
  const { uid, gid, mode } = statSync(parent.path);
  const isRootOnly = uid === 0 && (mode & (gid === 0 ? 0o002 : 0o022)) === 0;
  if (isRestricted && isRootOnly) return { problem: "does not exist: create it on the node, for the user of the pod" };
  // The helper of another pod may have just made it. With `recursive`, that is no error.
  if (mkdirSync(join(parent.path, name), { recursive: true }) === undefined) return undefined;
  using child = pin(join(parent.path, name));
  // An NFS export may map root to another user, who cannot give files away.
  if (process.getuid?.() === 0 && statSync(child.path).uid === 0) fchownSync(child.descriptor, uid, gid);
  fchmodSync(child.descriptor, ownMode ?? mode & 0o7777);
  return undefined;
}

/** Resolves a `subPath` below the real path `root`, and creates missing directories. `isRestricted`: creates none where only root may write. `mode` is for the last one. */
export function resolveSubPath(
  root: string,
  subPath: string,
  isRestricted: boolean,
  mode?: number,
): string | Unresolved {
  if (subPath.startsWith("/") || subPath.split("/").includes("..")) return outside;
  let path = root;
  const parts = subPath.split("/").filter((one) => one !== "" && one !== ".");
  for (const [index, part] of parts.entries()) {
    const ownMode = index === parts.length - 1 ? mode : undefined;
    const refusal = existsSync(join(path, part)) ? undefined : makeDirectory(path, part, isRestricted, ownMode);
    if (refusal !== undefined) return refusal;
    path = realpathSync(join(path, part));
    if (path !== root && !path.startsWith(join(root, "/"))) return outside;
  }
  return path;
}
