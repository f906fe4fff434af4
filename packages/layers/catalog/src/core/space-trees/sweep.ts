/* Frees history in the order of its events: each frees the version that it ended, and a deletion also frees itself. */
import { keySpaceLimits, type StoreTransaction } from "@revoada/fabric";
import { spaceHistoryLimit } from "@revoada/fabric/internal";
import { versionKey } from "../store-keys.ts";
import { costOf, stepCost } from "./cost.ts";
import { isBefore, type Position, positionOf } from "./event-log.ts";
import { bytesOf } from "./head.ts";
import type { TreeSpace } from "./tree-space.ts";
import { deletionBytes } from "./tree-writer.ts";

function excessBytes({ status, counters }: TreeSpace): number {
  return status.historyBytes - spaceHistoryLimit(status.quotaBytes, counters.bytes);
}

/** The margin lets a full space be deleted, and its previous values be read. The events of that count up to the quota again. */
function isFarAboveLimit(space: TreeSpace): boolean {
  return excessBytes(space) > 1.5 * (space.status.quotaBytes ?? keySpaceLimits.historyBytes);
}

/** All events before this position are written out. */
function endOfEvents({ deletions, revision }: TreeSpace): Position {
  return deletions[0] ?? { revision: revision + 1, place: 0 };
}

function maySweep(space: TreeSpace, revision: number): boolean {
  const { status, counters } = space;
  if (status.heldFrom !== 0 && revision > status.heldFrom && !isFarAboveLimit(space)) return false;
  return revision <= counters.base || (revision < counters.revision && excessBytes(space) > 0);
}

export function canSweep(space: TreeSpace): boolean {
  const { sweptRevision, sweptPlace } = space.status;
  return isBefore({ revision: sweptRevision, place: sweptPlace }, endOfEvents(space)) && maySweep(space, sweptRevision);
}

/** True if puts have made history faster than it is freed, or the quota was lowered. */
export function isOverflowing(space: TreeSpace): boolean {
  return isFarAboveLimit(space) && (canSweep(space) || space.deletions.length > 0);
}

/** True if the oldest pending deletion is compacted already, and should wait for the sweep. Running ahead of it could overfill a full disk. */
export function mustSweepFirst(space: TreeSpace): boolean {
  const { revision } = endOfEvents(space);
  return revision <= space.counters.base && maySweep(space, revision) && canSweep(space);
}

/** Makes `revision` the oldest that can be read. The sweep returns to the deletions that it has spared. */
export function raiseFloor({ status, counters }: TreeSpace, revision: number, keepsEvents: boolean): void {
  if (status.eventsKeptAt !== 0 && status.eventsKeptAt <= status.sweptRevision) {
    status.sweptRevision = status.eventsKeptAt;
    status.sweptPlace = 0;
  }
  status.eventsKeptAt = keepsEvents ? revision : 0;
  counters.base = revision;
}

/** Gives up the results that are read at revisions up to `revision`. */
export function releaseResults({ status }: TreeSpace, revision: number): void {
  if (revision >= status.heldTo) status.heldTo = 0;
  status.heldFrom = Math.min(Math.max(status.heldFrom, revision + 1), status.heldTo);
}

/** Does one step. Above the limit, it raises the floor as it goes. */
export function sweep(transaction: StoreTransaction, space: TreeSpace): void {
  for (let cost = 0; cost < stepCost && canSweep(space);) cost += sweepOn(transaction, space, stepCost - cost);
}

/** Returns its cost. It ends early if it has to return to spared deletions. */
function sweepOn(transaction: StoreTransaction, space: TreeSpace, maxCost: number): number {
  const { layout, status, counters } = space;
  const from = { revision: status.sweptRevision, place: status.sweptPlace };
  let to = endOfEvents(space);
  const events: Position[] = [];
  const versions: Uint8Array[] = [];
  let cost = 1;
  for (const event of layout.events.between(transaction, from, to)) {
    const { revision, key, entry } = event;
    const mustReturn = revision > counters.base && status.eventsKeptAt !== 0;
    if (cost > maxCost || mustReturn || !maySweep(space, revision)) {
      to = event;
      break;
    }
    counters.base = Math.max(counters.base, revision);
    releaseResults(space, revision - 1);
    cost += costOf(key, entry?.value.length);
    const replaced = space.replacedBy(event);
    if (replaced !== undefined) {
      versions.push(versionKey(key, revision));
      events.push(positionOf(replaced));
      status.historyBytes -= bytesOf(key, replaced);
    }
    if (entry !== undefined || revision === status.eventsKeptAt) continue;
    events.push(event);
    status.historyBytes -= deletionBytes(key);
  }
  for (const version of versions) layout.past.delete(transaction, version);
  for (const event of events) layout.events.delete(transaction, event);
  status.sweptRevision = to.revision;
  status.sweptPlace = to.place;
  if (to.revision > counters.base && canSweep(space)) raiseFloor(space, to.revision, false);
  return cost;
}
