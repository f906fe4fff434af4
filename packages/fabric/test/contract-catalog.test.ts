import { catalogContract, type CatalogFixture, virtualTime } from "@revoada/fabric/contract/catalog";
import { virtualClock } from "@revoada/fabric/memory";
import { describe, test } from "vitest";
import { expectFailures } from "./references/defects.ts";
import { type CatalogDefect, MemoryCatalog } from "./references/memory-catalog.ts";

async function fixture(defect?: CatalogDefect, hasLeases = true): Promise<CatalogFixture> {
  const clock = virtualClock();
  return {
    time: virtualTime(clock),
    catalog: new MemoryCatalog(defect, hasLeases ? clock : undefined),
    async [Symbol.asyncDispose]() {},
  };
}

describe("a catalog in memory", () => {
  for (const { name, run } of catalogContract(() => fixture())) test(name, run);
});

describe("a catalog in memory without leases", () => {
  for (const { name, run } of catalogContract(() => fixture(undefined, false))) test(name, run);
});

const defects: Readonly<Record<CatalogDefect, readonly string[]>> = {
  "makes a revision for nothing": ["a transaction that writes nothing makes no revision"],
  "goes on counting versions after a deletion": ["each change raises the version"],
  "lets every comparison hold": ["then runs where every comparison holds", "compare-and-swap races"],
  "takes a missing key for a match": ["a missing key compares as 0"],
  "gives keys as they came": ["a range gives its keys in byte order"],
  "counts what it returns": ["a limit cuts the entries, not the count"],
  "gives pages of any size": ["maxBytes ends a range"],
  "overlooks deletions": ["changedRevision is never earlier"],
  "answers the past with the present": ["a range at an older revision", "pages at one revision"],
  "answers what has not been": ["a future revision is CATALOG_FUTURE_REVISION"],
  "answers below the floor": ["a compacted revision is CATALOG_COMPACTED"],
  "loses keys when it compacts": ["compaction keeps the newest value"],
  "tells events one by one": ["all events of one revision come together"],
  "forgets what was before": ["events carry the previous value"],
  "tells everybody everything": ["a watch sees its range and nothing else"],
  "tells no history": ["a watch from an older revision replays history"],
  "tells the first event twice": ["watchers that join at any time"],
  "is silent about gaps": ["a watch from a compacted revision"],
  "restores damaged snapshots": ["a snapshot with a wrong byte"],
  "restores into the past": ["a snapshot restored later"],
  "tells nobody of a restore": ["a restore sends watchers a reset with the new state"],
  "snapshots as it goes": ["a snapshot reflects one revision despite concurrent writes"],
  "takes values of any size": ["input above a limit is CATALOG_TOO_LARGE"],
  "takes two writes of a key": ["two writes of one key"],
  "never ends a watch": ["a watch that is aborted ends"],
  "writes through refused transactions": ["two writes of one key"],
  "keeps the keys of ended leases": ["revoking a lease deletes exactly its keys"],
  "deletes the keys of a lease one by one": ["revoking a lease deletes exactly its keys"],
  "renews nothing": ["a lease expires with its keys unless it is renewed"],
  "never lets a lease expire": ["a lease expires with its keys unless it is renewed", "a duty becomes free"],
  "gives one duty to everybody": ["a duty is held by one lease"],
  "grants one token twice": ["a duty is held by one lease", "the holder's write is accepted"],
  "takes writes of former holders": ["the holder's write is accepted", "a fence names its duty"],
  "takes leases that there are none of": ["an unknown lease is CATALOG_LEASE_NOT_FOUND"],
  "forgets who holds what": [
    "a duty is held by one lease",
    "listeners are notified when a duty is acquired and released",
  ],
  "tells nobody of duties": ["listeners are notified when a duty is acquired and released"],
  "takes leases of any duration": ["a duration beyond the bounds"],
};

describe("a catalog that is broken on purpose is found out: it", () => {
  for (const [defect, fails] of Object.entries(defects)) {
    test(defect, () =>
      expectFailures(
        catalogContract(() => fixture(defect as CatalogDefect)),
        fails,
      ),
    );
  }
});
