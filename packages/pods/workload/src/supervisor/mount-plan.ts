import { realpathSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { isWithin } from "@revoada/utils/runtime";

/** A file or a directory of the host that a program sees at another path. */
export interface LaunchMount {
  /** Without symbolic links. */
  readonly source: string;
  readonly path: string;
  readonly readOnly: boolean;
  readonly isOfHost?: boolean;
  /** See `RunMount`. */
  readonly isExternal?: boolean;
  readonly isDevice?: boolean;
}

/** A mount whose `path` has no symbolic links. */
export interface PlannedMount extends LaunchMount {
  /** The volume that contains the mount point. */
  readonly parent?: PlannedMount;
  /** The host directory that lacks the mount point. */
  readonly missingIn?: string;
}

/** Follows the links of the part of a path that exists. */
function resolve(path: string): { readonly real: string; readonly existing: string } {
  try {
    const real = realpathSync(path);
    return { real, existing: real };
  } catch {
    const { real, existing } = resolve(dirname(path));
    return { real: join(real, basename(path)), existing };
  }
}

/** Resolves the mount points, and puts each volume before those that are mounted inside it. `isOutline` leaves those out, and looks into no volume. */
export function planMounts(mounts: readonly LaunchMount[], isOutline = false): readonly PlannedMount[] {
  const planned: PlannedMount[] = [];
  const resolved = mounts.map((mount) => ({ mount, ...resolve(join("/", mount.path)) }));
  for (const { mount, real, existing } of resolved.toSorted((a, b) => a.real.length - b.real.length)) {
    const parent = planned.findLast(({ path }) => isWithin(real, path));
    if (parent === undefined) {
      planned.push({ ...mount, path: real, ...(existing === real ? {} : { missingIn: existing }) });
      continue;
    }
    if (isOutline) continue;
    const inner = resolve(join(parent.source, relative(parent.path, real))).real;
    if (!isWithin(inner, parent.source))
      throw new Error(`failed to mount a volume at ${mount.path}: a symbolic link leads out of ${parent.path}`);
    planned.push({ ...mount, path: join(parent.path, relative(parent.source, inner)), parent });
  }
  return planned;
}

/** True if a volume is at or below a directory of the host, where it could replace files that setuid programs trust. */
export function altersHostDirectories(mounts: readonly PlannedMount[]): boolean {
  return mounts.some(({ parent, missingIn }) => parent === undefined && missingIn !== "/");
}
