import { chmodSync, mkdirSync, realpathSync, statSync, type Stats, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Unresolved } from "../../core/agent/fields.ts";
import type { Volume } from "../../types/volume.ts";

export function statOrUndefined(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/** The check for each `hostPath` type, and how to create a missing path. */
const hostPathKinds: Readonly<
  Record<
    string,
    { readonly what: string; readonly is: (stats: Stats) => boolean; readonly make?: (path: string) => void }
  >
> = {
  Directory: { what: "a directory", is: (stats) => stats.isDirectory() },
  DirectoryOrCreate: { what: "a directory", is: (stats) => stats.isDirectory(), make: (path) => mkdirSync(path) },
  File: { what: "a file", is: (stats) => stats.isFile() },
  FileOrCreate: {
    what: "a file",
    is: (stats) => stats.isFile(),
    make: (path) => writeFileSync(path, "", { flag: "wx" }),
  },
  Socket: { what: "a socket", is: (stats) => stats.isSocket() },
  CharDevice: { what: "a character device", is: (stats) => stats.isCharacterDevice() },
  BlockDevice: { what: "a block device", is: (stats) => stats.isBlockDevice() },
};

/** Validates a host path, creating it if its type allows. */
export function hostPathSource(
  { path, type = "" }: NonNullable<Volume["hostPath"]>,
  mayCreate: boolean,
): string | Unresolved {
  if (type !== "" && !Object.hasOwn(hostPathKinds, type)) return { problem: `hostPath has the unknown type "${type}"` };
  const isMissing = statOrUndefined(path) === undefined;
  const kind = hostPathKinds[type === "" && isMissing && mayCreate ? "DirectoryOrCreate" : type];
  if (isMissing && kind?.make !== undefined) {
    if (!mayCreate)
      return { problem: `hostPath ${path} does not exist: create it on the node, for the user of the pod` };
    // As in kubelet. The directory may be on a disk that is not mounted.
    if (type === "FileOrCreate" && statOrUndefined(dirname(path)) === undefined)
      return { problem: `hostPath type check failed: ${dirname(path)} does not exist` };
    mkdirSync(dirname(path), { recursive: true });
    kind.make(path);
    chmodSync(path, type === "FileOrCreate" ? 0o644 : 0o755);
  }
  const stats = statOrUndefined(path);
  if (stats === undefined) return { problem: `hostPath type check failed: ${path} does not exist` };
  if (kind !== undefined && !kind.is(stats))
    return { problem: `hostPath type check failed: ${path} is not ${kind.what}` };
  return realpathSync(path);
}
