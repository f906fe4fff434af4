import {
  type Catalog,
  type CatalogEvent,
  isFabricError,
  type ResourceFormat,
  type ResourceList,
  type ResourceSelector,
  type Revision,
} from "@revoada/fabric";
import {
  findResourceRef,
  matchesSelector,
  resourceKeyMatcher,
  resourceRange,
  type ResourceWatchEvent,
} from "@revoada/fabric/internal";
import type { BodyReader } from "./body-reader.ts";

/** Progress is not passed on, so it would only wake an idle watch. */
const progressMs = 60_000;

export type ResetEvent = Extract<ResourceWatchEvent, { type: "reset" }>;

/** Reads one page of the current state; the first one without a token. */
export type ReadPage = (next: string | undefined) => Promise<ResourceList>;

/**
 * Gives the current state as `added` events and returns its revision. If that revision is compacted while a slow consumer reads, it starts again after a
 * `reset`.
 */
export async function* stateEvents(
  readPage: ReadPage,
  reset?: ResetEvent["reason"],
): AsyncGenerator<ResourceWatchEvent, Revision, undefined> {
  let reason = reset;
  for (;;) {
    try {
      let page = await readPage(undefined);
      const { revision } = page;
      if (reason !== undefined) yield { type: "reset", revision, reason };
      for (;;) {
        for (const item of page.items) yield { type: "added", ...item };
        if (page.next === undefined) return revision;
        page = await readPage(page.next);
      }
    } catch (error) {
      if (!isFabricError(error, "CATALOG_COMPACTED")) throw error;
      reason = "compacted";
    }
  }
}

/** Yields the changes that match a selector from a revision on, until the signal aborts or the catalog resets the watch. Returns that reset. */
export async function* changeEvents(
  parts: { readonly catalog: Catalog; readonly reader: BodyReader },
  request: {
    readonly selector: ResourceSelector;
    readonly fromRevision: Revision;
    readonly format: ResourceFormat | undefined;
    readonly signal: AbortSignal;
  },
): AsyncGenerator<ResourceWatchEvent, ResetEvent | undefined, undefined> {
  const { catalog, reader } = parts;
  const { selector, fromRevision, format, signal } = request;
  // Without a group, the range is the whole catalog.
  const hints = {
    matchesKey: resourceKeyMatcher(selector),
    matchesByPrefix: true,
    resetEntries: false,
    previous: false,
    progressMs,
  };
  for await (const batch of catalog.watch({ ...resourceRange(selector), fromRevision, signal, ...hints })) {
    if (batch.type === "progress") continue;
    if (batch.type === "reset") return { type: "reset", revision: batch.revision, reason: batch.reason };
    for (const event of batch.events) {
      const matching = await eventOf(reader, event, selector, format);
      if (matching !== undefined) yield matching;
    }
  }
  return undefined;
}

async function eventOf(
  reader: BodyReader,
  event: CatalogEvent,
  selector: ResourceSelector,
  format: ResourceFormat | undefined,
): Promise<ResourceWatchEvent | undefined> {
  const ref = findResourceRef(event.type === "put" ? event.entry.key : event.key);
  if (ref === undefined || !matchesSelector(selector, ref)) return undefined;
  if (event.type === "delete") return { type: "deleted", ref, revision: event.modRevision };
  const type = event.entry.version === 1 ? "added" : "modified";
  const resource = await reader.listed(event.entry, { format, ref });
  return resource && { type, ...resource };
}
