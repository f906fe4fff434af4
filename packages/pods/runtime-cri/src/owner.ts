import { createHash } from "node:crypto";
import { readdirSync, realpathSync, rmdirSync } from "node:fs";
import { join } from "node:path";

const cgroupRoot = "/sys/fs/cgroup";

/** Identifies the user of a runtime by its directory, which outlives restarts and key rotations. */
export function ownerOf(directory: string): string {
  return createHash("sha256").update(realpathSync(directory)).digest("hex").slice(0, 12);
}

/** The parent of an owner's containers under the cgroupfs driver. */
export function cgroupOf(owner: string): string {
  return `/revoada-containers-${owner}`;
}

/** Removes an owner's empty cgroups from every hierarchy. */
export function removeCgroups(owner: string): void {
  for (const hierarchy of [".", ...readdirSync(cgroupRoot)]) {
    const parent = join(cgroupRoot, hierarchy, cgroupOf(owner));
    try {
      for (const child of readdirSync(parent, { withFileTypes: true }))
        if (child.isDirectory()) rmdirSync(join(parent, child.name));
      rmdirSync(parent);
    } catch {
      // Not in this hierarchy, or still in use.
    }
  }
}
