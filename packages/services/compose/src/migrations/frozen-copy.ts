/** Compares the local files with a large read-only directory that an earlier release has imported as data, and so never updated. */
import type { LocalTree, TreeEntry } from "../deploy/local/local-tree.ts";

/** Lists the files at and below `$1` for {@link compareFrozen}. */
export const listFrozen = `[ ! -e "$1" ] || find "$1" -type f -exec stat -c '%s %Y %Z %a %u %g %n' {} +`;

export interface FrozenCopy {
  /** The local files that it has too. */
  readonly same: ReadonlySet<TreeEntry>;
  /** A file that a program in the cluster has written. */
  readonly written: string | undefined;
  /** Whether it has files that are missing or older here. */
  readonly hasMore: boolean;
}

export function compareFrozen(listing: string, root: string, { entries }: LocalTree): FrozenCopy {
  const byPath = new Map(entries.map((entry) => [root + Buffer.from(entry.path, "latin1").toString(), entry]));
  const same = new Set<TreeEntry>();
  let written: string | undefined;
  let hasMore = false;
  for (const line of listing.split("\n").filter(Boolean)) {
    const [, size, modified, changed, attributes, path = ""] =
      /^(\d+) (-?\d+) (\d+) (\d+ \d+ \d+) (.*)$/s.exec(line) ?? [];
    const entry = byPath.get(path);
    const { stats } = entry ?? {};
    const seconds = stats?.isFile() ? Number(stats.mtimeNs / 1_000_000_000n) : -Infinity;
    if (entry !== undefined && stats !== undefined && seconds === Number(modified) && `${stats.size}` === size) {
      if (attributes === `${(stats.mode & 0o7777n).toString(8)} ${stats.uid} ${stats.gid}`) same.add(entry);
      continue;
    }
    // An import sets a file's time back to that of the original, and a program's write does not.
    if (modified !== undefined && modified === changed) written ??= `.${path.slice(root.length)}`;
    hasMore ||= !(seconds > Number(modified));
  }
  return { same, written, hasMore };
}
