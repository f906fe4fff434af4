import type { SpaceRange } from "@revoada/fabric";
import { isInSpaceRange, type SpaceChanges } from "@revoada/fabric/internal";
import { compareBytes, copyBytes } from "@revoada/utils";
import { answerBytes, changeBytes, type ChangesRequest, eventOf } from "../../migrations/first-key-space/history.ts";
import { costOf, scanCost } from "./cost.ts";
import { isBefore, isInKeyOrder, nextBlock, type Position } from "./event-log.ts";
import { endedAfter } from "./read-range.ts";
import { spanOf } from "./span.ts";
import type { TreeSpace } from "./tree-space.ts";

/** A watch that is this many revisions behind looks for its next event in the indexes. */
const farBehind = 64;

/** A revision before which a range has had no event since `from`. It saves a quiet watch from reading the history of all others. */
function nextChange(space: TreeSpace, range: SpaceRange, from: number): number {
  // The indexes know nothing of the deletions at the floor.
  if (space.revision - from < farBehind || from <= space.counters.base) return from;
  let next = Math.max(from, space.deletions[0]?.revision ?? space.revision + 1);
  let cost = 0;
  for (const { key, head } of space.newest(range)) {
    if (head.modRevision >= from) next = Math.min(next, head.modRevision);
    cost += costOf(key);
    if (cost > scanCost || next === from) return from;
  }
  for (const { key, head, endedAt } of endedAfter(space, range, from - 1)) {
    next = Math.min(next, head !== undefined && head.modRevision >= from ? head.modRevision : endedAt);
    cost += 4 * costOf(key);
    if (cost > scanCost || next === from) return from;
  }
  return next;
}

/** Where the events of a range are first incomplete. */
function firstGap(space: TreeSpace, { range, from, place }: ChangesRequest): Position | undefined {
  const gap = space.deletions.find((deletion) => {
    if (deletion.revision < from) return false;
    const [version] = space.unvisited(deletion, spanOf(range));
    return version !== undefined;
  });
  // The watch may come from a replica that has written out more of this deletion.
  const asked = { revision: from, place };
  return gap !== undefined && isBefore(gap, asked) ? asked : gap;
}

/** Reads changes with bounded work. `from` must not be in the future. With `isBlocked`, the next ones have yet to be written out. */
export function readEvents(
  space: TreeSpace,
  request: ChangesRequest,
): SpaceChanges & { readonly readBytes: number; readonly isBlocked?: boolean } {
  const { revision, reader, layout } = space;
  const { range, from, place } = request;
  const events: SpaceChanges["events"][number][] = [];
  let readBytes = 0;
  const isHeld = space.holds(from - 1);
  if (from < space.firstWatchable() && !isHeld)
    return { events, next: from, place, revision, readBytes, compactedRevision: space.compactedRevision() };
  const gap = firstGap(space, request);
  const start = { revision: place === 0 ? nextChange(space, range, from) : from, place };
  const end = gap ?? { revision: revision + 1, place: 0 };
  for (const event of layout.events.between(reader, start, end)) {
    if (readBytes >= answerBytes) return { events, next: event.revision, place: event.place, revision, readBytes };
    const { key } = event;
    const bytes = changeBytes + key.length + (event.entry?.value.length ?? 0);
    if (!isInSpaceRange(key, range)) {
      if (isInKeyOrder(event.place)) {
        const onward =
          compareBytes(key, range.key) < 0 ? layout.events.seek(reader, event, range.key) : nextBlock(event.place);
        if (!isBefore({ revision: event.revision, place: onward }, end)) break;
        return { events, next: event.revision, place: onward, revision, readBytes };
      }
      // It is neither copied nor sent.
      readBytes += bytes >> 2;
      continue;
    }
    const entry = event.entry && { ...event.entry, value: copyBytes(event.entry.value) };
    const replaced =
      request.previous && (isHeld || event.revision > space.counters.base) ? space.replacedBy(event) : undefined;
    readBytes += bytes + (replaced?.valueBytes ?? 0);
    events.push([event.revision, eventOf({ key, entry, previous: replaced && space.entry(key, replaced) }, true)]);
  }
  return { events, next: end.revision, place: end.place, revision, readBytes, isBlocked: gap !== undefined };
}
