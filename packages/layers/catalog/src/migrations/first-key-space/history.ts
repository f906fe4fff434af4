import type { SpaceEvent } from "@revoada/fabric";
import {
  isInSpaceRange,
  type SpaceChange,
  type SpaceChanges,
  spaceEntryBytes,
  type SpaceRequest,
} from "@revoada/fabric/internal";
import { readHistory, readPrevious } from "../../core/read.ts";
import { decodeEntry } from "../../core/spaces/layout.ts";
import { readNewest } from "./newest-change.ts";
import type { StoredSpace } from "./stored-space.ts";

export type ChangesRequest = Extract<SpaceRequest, { type: "changes" }>;

/** An answer ends once this much was read for it. */
export const answerBytes = 262_144;
/** What a change costs beside its key and values. */
export const changeBytes = 256;

export function eventOf({ key, entry, previous }: SpaceChange, needsPrevious: boolean): SpaceEvent {
  const event: SpaceEvent = entry === undefined ? { type: "delete", key } : { type: "put", entry };
  return needsPrevious && previous !== undefined ? { ...event, previous } : event;
}

/** Reads changes from the catalog's history, with bounded work. `from` must not be in the future. */
export function readChanges(
  space: StoredSpace,
  request: ChangesRequest,
): SpaceChanges & { readonly readBytes: number } {
  const { reader, state, revision } = space;
  const { keys } = space.layout;
  const events: SpaceChanges["events"][number][] = [];
  let { from: next, place } = request;
  let readBytes = 0;
  // Each round reads one run of the space, so the cluster's own history between runs is skipped.
  while (next <= revision && readBytes < answerBytes) {
    const before = space.lastAt(next - 1);
    if (before === undefined) {
      const newest = next === revision && place === 0 ? readNewest(space) : undefined;
      const changes = newest?.filter(({ key }) => isInSpaceRange(key, request.range));
      if (changes === undefined || (request.previous && changes.some(({ entry }) => entry?.version !== 1)))
        return { events, next, place, revision, readBytes, compactedRevision: space.compactedRevision() };
      for (const { entry } of newest ?? []) readBytes += changeBytes + spaceEntryBytes(entry);
      for (const change of changes) events.push([next, eventOf(change, false)]);
      return { events, next: next + 1, place, revision, readBytes };
    }
    const offset = before + 1 - next;
    for (const item of readHistory(reader, state, before + 1, place)) {
      const { event } = item;
      const stored = event.type === "put" ? event.entry.key : event.key;
      if (!keys.has(stored) || item.revision - offset > revision) break;
      next = item.revision - offset;
      if (readBytes >= answerBytes) return { events, next, place: item.place, revision, readBytes };
      const key = keys.inner(stored);
      readBytes += changeBytes + key.length + (event.type === "put" ? event.entry.value.length : 0);
      if (!isInSpaceRange(key, request.range)) continue;
      const entry = event.type === "put" ? decodeEntry(key, event.entry.value) : undefined;
      const replaced =
        request.previous && entry?.version !== 1
          ? readPrevious(reader, state, stored, item.revision, item.link)
          : undefined;
      readBytes += replaced?.value.length ?? 0;
      events.push([next, eventOf({ key, entry, previous: replaced && decodeEntry(key, replaced.value) }, true)]);
    }
    [next, place] = [next + 1, 0];
    readBytes += 4 * changeBytes;
  }
  return { events, next, place, revision, readBytes };
}
