import type { IdRange } from "./user-policy.ts";

/** The id of `nobody` and its group. */
export const nobodyId = 65_534;

/** Above the ids that SSSD, FreeIPA and systemd's containers take by default, and below 2^31, which some programs read as negative. */
export const namespaceIds: IdRange = { from: 2_020_000_000, to: 2_139_999_999 };

/** For a node in an unprivileged container, which has only 65,536 ids. systemd leaves these unused. */
export const lowNamespaceIds: IdRange = { from: 60_706, to: 61_183 };

export function isInRange(id: number, { from, to }: IdRange): boolean {
  return id >= from && id <= to;
}

/** Picks the range that a node can use, by its `uid_map` and `gid_map` (user_namespaces(7)). */
export function usableNamespaceIds(maps: readonly string[]): IdRange {
  const covers = (line: string): boolean => {
    const [first = 0, , count = 0] = line.trim().split(/\s+/).map(Number);
    return first <= namespaceIds.from && namespaceIds.to < first + count;
  };
  return maps.every((map) => map.split("\n").some(covers)) ? namespaceIds : lowNamespaceIds;
}

/** Yields each id of the range once, from the namespace's own on. Files carry that id, so the hash (32-bit FNV-1a) must never change. */
export function* candidateIds(namespace: string, { from, to }: IdRange): Generator<number> {
  let hash = 0x81_1c_9d_c5;
  for (const byte of new TextEncoder().encode(namespace)) hash = Math.imul(hash ^ byte, 0x01_00_01_93) >>> 0;
  const size = to - from + 1;
  for (let step = 0; step < size; step += 1) yield from + ((hash + step) % size);
}
