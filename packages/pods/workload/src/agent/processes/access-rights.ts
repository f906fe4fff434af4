import { statSync } from "node:fs";
import { dirname } from "node:path";
import type { RunUser } from "@revoada/fabric";

/** Checks the directory's search permission for a user. Ignores access control lists. */
function mayEnter(path: string, user: RunUser): boolean {
  const { uid, gid, mode } = statSync(path);
  if (user.uid === 0) return true;
  const isMember = gid === user.gid || user.groups.includes(gid);
  const shift = uid === user.uid ? 6 : isMember ? 3 : 0;
  return ((mode >> shift) & 1) !== 0;
}

/** True if the user can traverse to `path`. A mount must not expose a directory that its user could not reach. */
export function isReachable(path: string, user: RunUser): boolean {
  for (let directory = dirname(path); ; directory = dirname(directory)) {
    if (!mayEnter(directory, user)) return false;
    if (directory === "/") return true;
  }
}
