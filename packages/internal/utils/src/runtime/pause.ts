/**
 * Pauses the processes of a cgroup with the freezer of version 2. Unlike that of version 1 it lets SIGKILL through, so they can be killed without
 * running again.
 */
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The name of an empty child cgroup that tells a pause from any other freeze. It needs no disk space, and goes with its parent. */
export const pauseMarker: string = "revoada-paused";

/** True from {@link pauseGroup} until {@link resumeGroup}. Whoever else freezes the group must not thaw it meanwhile. */
export function isGroupPaused(directory: string): boolean {
  return existsSync(join(directory, pauseMarker));
}

/** Returns false if the group is gone or has no freezer. Idempotent. */
export function pauseGroup(directory: string): boolean {
  const file = join(directory, "cgroup.freeze");
  if (!existsSync(file)) return false;
  try {
    mkdirSync(join(directory, pauseMarker), { recursive: true });
    writeFileSync(file, "1", { flag: "r+" });
    // Another process may have resumed the group in between, and a freeze without the marker would never end.
    mkdirSync(join(directory, pauseMarker), { recursive: true });
    return true;
  } catch {
    return false;
  }
}

/** Lets a paused group run on. Does nothing to any other. */
export function resumeGroup(directory: string): void {
  if (!isGroupPaused(directory)) return;
  rmdirSync(join(directory, pauseMarker));
  writeFileSync(join(directory, "cgroup.freeze"), "0", { flag: "r+" });
}
