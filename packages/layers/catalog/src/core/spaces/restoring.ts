import type { RestoredEntry, StoreTransaction } from "@revoada/fabric";
import { spaceEntryBytes } from "@revoada/fabric/internal";
import type { Skip } from "../skipping.ts";
import { liveCounters, stagedCounters } from "./counters.ts";
import { decodeEntry, ownerOf, SpaceLayout } from "./layout.ts";

/** Adds a chunk of a restore to the counters that its spaces will have. */
export function stageSpaces(transaction: StoreTransaction, entries: readonly RestoredEntry[]): void {
  for (const [owner, own] of Map.groupBy(entries, ({ key }) => ownerOf(key))) {
    if (owner === undefined) continue;
    const layout = new SpaceLayout(owner);
    const counters = { ...stagedCounters.read(transaction, owner) };
    for (const { key, value } of own) {
      if (layout.leases.has(key)) counters.leases++;
      if (!layout.keys.has(key)) continue;
      const entry = decodeEntry(layout.keys.inner(key), value);
      counters.bytes += spaceEntryBytes(entry);
      counters.revision = Math.max(counters.revision, entry.modRevision);
    }
    stagedCounters.write(transaction, owner, counters);
  }
}

/** Completes a restore. A space that the snapshot lacks is empty from now on. */
export function commitSpaces(transaction: StoreTransaction, skip: Skip): void {
  for (const owner of new Set([...liveCounters.owners(transaction), ...stagedCounters.owners(transaction)])) {
    const staged = stagedCounters.read(transaction, owner);
    const live = liveCounters.read(transaction, owner);
    const revision = skip(Math.max(staged.revision, live.revision));
    liveCounters.write(transaction, owner, { ...staged, revision, base: revision, replacedBytes: live.replacedBytes });
  }
  stagedCounters.clear(transaction);
}

/** Gives up the history of every space, and skips the revisions that lost entries may have had. */
export function skipSpaceRevisions(transaction: StoreTransaction, skip: Skip): void {
  for (const owner of liveCounters.owners(transaction)) {
    const counters = liveCounters.read(transaction, owner);
    const revision = skip(counters.revision);
    liveCounters.write(transaction, owner, { ...counters, revision, base: revision, changedAt: 0 });
  }
}
