import {
  type Catalog,
  type CatalogEntry,
  type Clock,
  type Consistency,
  type FormatRegistry,
  InvalidValueError,
  type ResourceFormat,
  type ResourceList,
  type ResourceSelector,
  type Revision,
  type StoredResource,
} from "@revoada/fabric";
import { findResourceRef, matchesSelector, nextMatchingKey, resourceRange } from "@revoada/fabric/internal";
import { compareBytes, keyAfter } from "@revoada/utils";
import type { BodyReader } from "./body-reader.ts";
import { FaceInvalidPageTokenError } from "./errors.ts";
import { decodePageToken, encodePageToken } from "./page-token.ts";

/** Limits of one page of a list. */
export interface PageLimits {
  readonly items: number;
  /** Of bodies; the first item of a page is given whatever its size. */
  readonly bytes: number;
}

export const defaultPageLimits: PageLimits = { items: 1_000, bytes: 4 * 1024 * 1024 };

const firstBatch = 64;
const largestBatch = 512;
/** Limit of one read: it also covers values that do not match. */
const batchBytes = 1024 * 1024;

export interface PageRequest {
  readonly selector: ResourceSelector;
  readonly format?: ResourceFormat;
  readonly consistency?: Consistency;
  readonly limit?: number;
  readonly next?: string;
  readonly signal?: AbortSignal;
}

/** One page of a list, read at one revision in batches, so that memory is bounded by the page and not by the catalog. */
export async function readPage(
  parts: {
    readonly catalog: Catalog;
    readonly formats: FormatRegistry;
    readonly reader: BodyReader;
    readonly limits: PageLimits;
    readonly clock: Clock;
  },
  request: PageRequest,
  /** The revision of a first page. Default: the newest. */
  firstRevision?: Revision,
): Promise<ResourceList> {
  const { catalog, formats, reader, limits, clock } = parts;
  const { selector, format, signal } = request;
  if (format !== undefined) formats.get(format);
  const most = checkLimit(request.limit, limits.items);
  const position = request.next === undefined ? undefined : decodePageToken(request.next);
  const { start, end } = resourceRange(selector);
  if (position !== undefined && (compareBytes(position.after, start) < 0 || compareBytes(position.after, end) >= 0)) {
    throw new FaceInvalidPageTokenError("is of another selector");
  }
  let after = position?.after;
  let from = after === undefined ? start : keyAfter(after);
  let revision: Revision | undefined = position?.revision ?? firstRevision;
  let batch = Math.min(firstBatch, most + 1);
  let bytes = 0;
  let age: { readonly ageMs?: number } = {};
  const items: StoredResource[] = [];
  for (let first = true; ; first = false) {
    // Later reads are pinned to the revision of the first, so only that one has to be linearizable.
    const consistency = first ? (request.consistency ?? "linearizable") : "stale";
    const range = await catalog.range(
      {
        start: from,
        end,
        limit: batch,
        maxBytes: batchBytes,
        count: false,
        ...(revision === undefined ? {} : { revision }),
      },
      { consistency, ...(signal === undefined ? {} : { signal }) },
    );
    revision ??= range.revision;
    if (first && consistency === "stale") age = { ageMs: range.ageMs };
    for (const entry of range.entries) {
      const ref = findResourceRef(entry.key);
      const matches = ref !== undefined && matchesSelector(selector, ref);
      const listed = matches ? reader.listed(entry, { format, ref }) : undefined;
      const item = listed instanceof Promise ? await listed : listed;
      if (matches && item === undefined) from = keyAfter(entry.key);
      else if (item !== undefined) {
        bytes += item.body.length;
        const full = items.length === most || (bytes > limits.bytes && items.length > 0);
        if (full && after !== undefined) return { revision, ...age, items, next: encodePageToken({ revision, after }) };
        items.push(item);
        from = keyAfter(entry.key);
      } else if (compareBytes(entry.key, from) >= 0) from = nextMatchingKey(selector, entry.key) ?? end;
      after = entry.key;
    }
    if (!range.more || range.entries.length === 0 || compareBytes(from, end) >= 0) return { revision, ...age, items };
    batch = nextBatch(range.entries, limits.bytes);
    // Other events are handled between two batches.
    await new Promise<void>((resolve) => clock.nextTurn(resolve));
  }
}

/** Large values are read few at a time, small ones many. */
function nextBatch(entries: readonly CatalogEntry[], bytes: number): number {
  const total = entries.reduce((sum, { value }) => sum + value.length, 0);
  const average = Math.max(1, total / entries.length);
  return Math.max(1, Math.min(largestBatch, Math.floor(bytes / average)));
}

function checkLimit(limit: number | undefined, most: number): number {
  if (limit === undefined) return most;
  if (Number.isSafeInteger(limit) && limit >= 1) return Math.min(limit, most);
  throw new InvalidValueError("limit", limit, "a whole number from 1");
}
