/** Files that keep a volume from being copied to any node. */

/** How a primary begins to say so. The controller recognizes it in the failures of the standbys. */
export const unsendableFile = "a file cannot be copied";

const shownBytes = { beginning: 80, end: 60 };

/** The beginning and the end of a path, without what could act on a terminal. It need not be UTF-8. */
function shortPath(path: Uint8Array): string {
  const { beginning, end } = shownBytes;
  const parts = path.length <= beginning + end ? [path] : [path.subarray(0, beginning), path.subarray(-end)];
  return parts.map((part) => new TextDecoder().decode(part).replaceAll(/[\p{C}\p{Zl}\p{Zp}\uFFFD"]/gu, "?")).join("…");
}

/** Names a file by its path within the volume. The text is short enough to reach health whole. */
export function describeUnsendable(path: Uint8Array, fault: "length" | "subvolume"): string {
  const rest = {
    length: "is too long a path. Delete it, or shorten the path to 4,000 bytes",
    subvolume: "is a Btrfs subvolume, which a snapshot would leave out. Move its files to a directory, and delete it",
  };
  return `${unsendableFile}: "${shortPath(path)}" in the volume ${rest[fault]}`;
}
