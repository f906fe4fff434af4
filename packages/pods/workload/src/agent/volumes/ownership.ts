import {
  chmodSync,
  chownSync,
  closeSync,
  constants,
  fstatSync,
  openSync,
  readdirSync,
  type Stats,
  statSync,
} from "node:fs";

/** Linux's `O_PATH`. */
const pathOnly = 0o10000000;

const wantedBits = (stats: Stats): number => (stats.isDirectory() ? 0o2770 : 0o660);

function isOwned(stats: Stats, group: number): boolean {
  return stats.gid === group && (stats.mode & wantedBits(stats)) === wantedBits(stats);
}

/** Works through descriptors and follows no link: another pod may be changing the volume. */
function visit(path: Buffer, group: number): void {
  const descriptor = openSync(path, pathOnly | constants.O_NOFOLLOW);
  try {
    const stats = fstatSync(descriptor);
    const pinned = `/proc/self/fd/${descriptor}`;
    if (stats.isSymbolicLink()) return;
    for (const name of stats.isDirectory() ? readdirSync(pinned, "buffer") : [])
      tolerantly(() => visit(Buffer.concat([Buffer.from(`${pinned}/`), name]), group));
    if (isOwned(stats, group)) return;
    chownSync(pinned, -1, group);
    chmodSync(pinned, (stats.mode & 0o7777) | wantedBits(stats));
  } finally {
    closeSync(descriptor);
  }
}

/** As in kubelet, a file that is gone or cannot be changed, as on a server that squashes root or in a full volume, does not fail the pod. */
function tolerantly(change: () => void): void {
  try {
    change();
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (!["ENOENT", "EPERM", "EACCES", "EROFS", "ENOTSUP", "ENOSYS", "ENOSPC", "EDQUOT"].includes(code)) throw error;
  }
}

/** Applies an `fsGroup`. The root changes last, so `trustsRoot` can take a matching root for a finished run. Blocks. */
export function giveToGroup(root: string, group: number, trustsRoot: boolean): void {
  if (!trustsRoot || !isOwned(statSync(root), group)) tolerantly(() => visit(Buffer.from(root), group));
}

/** Opens a volume to all users, like a new local one, if it is as mkfs left it. Blocks. */
export function openIfNew(root: string): void {
  tolerantly(() => {
    const isEmpty = readdirSync(root).every((name) => name === "lost+found");
    if (isEmpty && (statSync(root).mode & 0o7777) === 0o755) chmodSync(root, 0o777);
  });
}
