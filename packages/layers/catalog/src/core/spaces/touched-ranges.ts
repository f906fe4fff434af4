import type { SpaceRange } from "@revoada/fabric";
import type { SpaceChanges } from "@revoada/fabric/internal";
import { copyBytes } from "@revoada/utils";

interface Commit {
  readonly before: number;
  readonly after: number;
  readonly ranges: readonly SpaceRange[];
  readonly bytes: number;
}

const keptBytes = 4_194_304;
const answerBytes = 262_144;
/** What a range and a commit take beside their keys. */
const rangeBytes = 128;
const commitBytes = 512;

/** The ranges that the newest commits of one space changed. It has no values, so it reaches back further than `RecentChanges`. */
export class TouchedRanges {
  /** Their revisions have no gaps. */
  readonly #commits: Commit[] = [];
  #bytes = 0;

  /** `ranges` cover all changes after the revision `before`, up to `after`. */
  add(before: number, after: number, ranges: readonly SpaceRange[]): void {
    if (this.#commits.at(-1)?.after !== before) this.#shrinkTo(0);
    const bytes = ranges.reduce((sum, { key, end }) => sum + rangeBytes + key.length + (end?.length ?? 0), commitBytes);
    // A view would keep the values of its command in memory.
    const copies = ranges.map(({ key, end }) => ({ key: copyBytes(key), end: end && copyBytes(end) }));
    this.#commits.push({ before, after, ranges: copies, bytes });
    this.#bytes += bytes;
    this.#shrinkTo(keptBytes);
  }

  /** Undefined if the commit that follows `revision` is not kept. */
  after(revision: number): SpaceChanges["touched"] {
    const first = this.#commits.findLastIndex(({ before }) => before <= revision);
    if ((this.#commits[first]?.after ?? 0) <= revision) return undefined;
    const ranges: SpaceRange[] = [];
    let through = revision;
    let bytes = 0;
    for (const commit of this.#commits.slice(first)) {
      for (const range of commit.ranges) ranges.push(range);
      through = commit.after;
      bytes += commit.bytes;
      if (bytes >= answerBytes) break;
    }
    return { through, ranges };
  }

  #shrinkTo(bytes: number): void {
    while (this.#bytes > bytes) this.#bytes -= (this.#commits.shift() as Commit).bytes;
  }
}
