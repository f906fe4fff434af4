/*
 * Moves a space from ordinary keys into trees of its own, while it goes on under the first format's rules.
 *
 *   copying     replays its history like a watcher, and whenever it has caught up, copies keys that no event has brought
 *   discarding  deletes the copy, because a compaction or recovery has overtaken the replay; then it begins again
 *   clearing    deletes the ordinary keys, once the trees are in use
 */
import type { SpaceEntry, StoreTransaction } from "@revoada/fabric";
import type { Change } from "../../core/evaluate.ts";
import { currentKeys } from "../../core/read.ts";
import type { Surroundings } from "../../core/spaces/apply.ts";
import { liveCounters } from "../../core/spaces/counters.ts";
import { readChanges } from "./history.ts";
import { readNewest } from "./newest-change.ts";
import type { StoredSpace } from "./stored-space.ts";
import { costOf, stepCost } from "../../core/space-trees/cost.ts";
import type { Position } from "../../core/space-trees/event-log.ts";
import { newStatus, TreeLayout } from "../../core/space-trees/layout.ts";
import { allKeys, noBytes } from "../../core/space-trees/span.ts";
import { TreeSpace } from "../../core/space-trees/tree-space.ts";
import { TreeWriter } from "../../core/space-trees/tree-writer.ts";

/** Does one step. Returns true if it was the last before the trees are in use. */
export function continueMove(transaction: StoreTransaction, stored: StoredSpace): boolean {
  const layout = new TreeLayout(stored.state.slot, stored.layout.owner);
  const found = layout.readStatus(transaction);
  if (found?.phase === "discarding" && !discard(transaction, layout)) return false;
  const space = found?.phase === "copying" ? new TreeSpace(stored, layout, found) : begin(transaction, stored, layout);
  const { status } = space;
  const writer = new TreeWriter(transaction, space);
  const isComplete = replay(writer, space) && copy(writer, space);
  if (isComplete) {
    status.phase = "clearing";
    status.nextKey = stored.layout.movedKeys.start;
    stored.counters = { ...stored.counters, base: status.sweptRevision - 1 };
    liveCounters.write(transaction, stored.layout.owner, stored.counters);
  }
  layout.writeStatus(transaction, status);
  return isComplete;
}

function begin(transaction: StoreTransaction, stored: StoredSpace, layout: TreeLayout): TreeSpace {
  const revision = Math.max(1, stored.compactedRevision());
  const space = new TreeSpace(stored, layout, newStatus("copying", revision));
  const newest = revision === stored.revision ? readNewest(stored) : undefined;
  if (newest === undefined) return space;
  space.status.eventsKeptAt = revision;
  const writer = new TreeWriter(transaction, space);
  for (const [place, { key, entry }] of newest.entries()) repeat(writer, space, { revision, place }, key, entry);
  return space;
}

function repeat(
  writer: TreeWriter,
  space: TreeSpace,
  at: Position,
  key: Uint8Array,
  entry: SpaceEntry | undefined,
): void {
  // A plain transaction may have put anything under the key, and the revision decides where an entry is stored.
  writer.change(at, key, entry && { ...entry, modRevision: at.revision }, space.head(key));
}

/** Returns true once it has caught up. */
function replay(writer: TreeWriter, space: TreeSpace): boolean {
  const { stored, status } = space;
  for (let cost = 0; status.replayedRevision <= stored.revision; cost++) {
    if (cost >= stepCost) return false;
    let at = { revision: status.replayedRevision, place: status.replayedPlace };
    const changes = readChanges(stored, {
      type: "changes",
      range: allKeys,
      from: at.revision,
      place: at.place,
      previous: true,
      until: undefined,
    });
    if (changes.compactedRevision !== undefined) {
      status.phase = "discarding";
      return false;
    }
    for (const [revision, event] of changes.events) {
      if (revision !== at.revision) at = { revision, place: 0 };
      const key = event.type === "put" ? event.entry.key : event.key;
      const entry = event.type === "put" ? event.entry : undefined;
      if (event.previous !== undefined && space.head(key) === undefined) writer.adopt(event.previous);
      repeat(writer, space, at, key, entry);
      at = { revision, place: at.place + 1 };
      cost += costOf(key, (entry ?? event.previous)?.value.length);
    }
    status.replayedRevision = changes.next;
    status.replayedPlace = changes.place;
  }
  return true;
}

/** Returns true after the last key. */
function copy(writer: TreeWriter, space: TreeSpace): boolean {
  const { stored, status } = space;
  let cost = 0;
  for (const key of stored
    .keys({ key: status.nextKey, end: noBytes })
    .take(stepCost + 1)
    .toArray()) {
    status.nextKey = key;
    if (cost >= stepCost) return false;
    const entry = space.head(key) === undefined ? stored.get(key) : undefined;
    if (entry !== undefined) writer.adopt(entry);
    cost += costOf(key, entry?.value.length);
  }
  return true;
}

/** Returns true if nothing is left. */
function discard(transaction: StoreTransaction, layout: TreeLayout): boolean {
  const records = [];
  let cost = 0;
  for (const { tree, key, value } of layout.records(transaction)) {
    records.push({ tree, key });
    cost += costOf(key, value.length);
    if (cost >= 4 * stepCost) break;
  }
  for (const { tree, key } of records) transaction.delete(tree, key);
  return cost < 4 * stepCost;
}

/** Deletes the next ordinary keys of a space that has moved. */
export function continueClearing({ write }: Surroundings, { stored, status }: TreeSpace): void {
  const range = { start: status.nextKey, end: stored.layout.movedKeys.end };
  const changes = currentKeys(stored.reader, stored.state, range)
    .take(stepCost + 1)
    .map(({ key, record }): Change => ({ type: "delete", key, leaseBefore: record.lease, replaced: record }))
    .toArray();
  const [next] = changes.splice(stepCost);
  if (changes.length > 0) stored.state = write(changes);
  status.nextKey = next?.key ?? noBytes;
  if (next === undefined) status.phase = "moved";
}
