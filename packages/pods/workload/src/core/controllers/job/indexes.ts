import type { Job } from "../../../types/batch.ts";
import type { Pod } from "../../../types/pod.ts";

/** The annotation and label with a pod's completion index. */
export const indexMark = "batch.kubernetes.io/job-completion-index";

/** Bounds the expansion of a range that a user wrote. */
const maxIndex = 1_000_000;

/** A pod's completion index. */
export function indexOf({ metadata }: Pod): number | undefined {
  const text = metadata.annotations?.[indexMark] ?? metadata.labels?.[indexMark];
  return text === undefined || !/^\d+$/.test(text) ? undefined : Number(text);
}

/** False for an index that a smaller `completions` has removed. */
export function isWantedIndex({ spec }: Job, index: number): boolean {
  return index < (spec.completions ?? Infinity);
}

/** Reads `0-2,5`. Visits each index once, however often ranges overlap. */
export function parseIndexes(text = ""): ReadonlySet<number> {
  const ranges = Array.from(text.matchAll(/(\d+)(?:-(\d+))?/g), ([, first, last = first]) => ({
    first: Number(first),
    last: Math.min(Number(last), maxIndex),
  }));
  const indexes = new Set<number>();
  let next = 0;
  for (const { first, last } of ranges.sort((one, other) => one.first - other.first))
    for (let index = Math.max(first, next); index <= last; next = ++index) indexes.add(index);
  return indexes;
}

/** Writes `0-2,5`: three or more in a row become a range. */
export function formatIndexes(indexes: ReadonlySet<number>): string {
  const sorted = [...indexes].toSorted((one, other) => one - other);
  const runs: [number, number][] = [];
  for (const index of sorted) {
    const run = runs.at(-1);
    if (run !== undefined && run[1] === index - 1) run[1] = index;
    else runs.push([index, index]);
  }
  return runs
    .map(([first, last]) => (first === last ? `${first}` : `${first}${last === first + 1 ? "," : "-"}${last}`))
    .join(",");
}
