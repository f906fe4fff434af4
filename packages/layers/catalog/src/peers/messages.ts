import {
  FabricError,
  isFabricError,
  type CatalogEntry,
  type CatalogEvent,
  type HeldDuty,
  type LeaseId,
  type LogIndex,
  type Protocol,
  type Revision,
  type Term,
  type WatchBatch,
} from "@revoada/fabric";
import { decodeCanonical, encodeCanonical, isBytes, isCounter } from "../core/cbor.ts";
import { decodeEntry, entryFields } from "../core/result.ts";
import { CatalogInternalError, CatalogProtocolError } from "../errors.ts";

/** The protocol by which nodes without a replica reach one. Requests are `[verb, ...parameters]`. */
export const catalogProtocol: Protocol = { name: "/revoada/catalog/1", channel: "bulk" };

/** Approximate size limit of a message. Larger results are split. */
export const messageBytes = 1_048_576;

/** Counters sent with every response: revision, compacted revision, keys, history. */
export interface CatalogCounters {
  readonly revision: number;
  readonly compactedRevision: number;
  readonly keys: number;
  readonly history: number;
}

/** The first field of every response. */
const kinds = { answer: 0, error: 1, item: 2, end: 3 } as const;

export type Reply =
  | { readonly type: "answer" | "item" | "end"; readonly figures: CatalogCounters; readonly value: unknown }
  | { readonly type: "error"; readonly error: FabricError };

export function encodeReply(type: "answer" | "item" | "end", figures: CatalogCounters, value: unknown): Uint8Array {
  const { revision, compactedRevision, keys, history } = figures;
  return encodeCanonical([kinds[type], [revision, compactedRevision, keys, history], value ?? null]);
}

const longestMessage = 4_096;

/** Encodes an error for a peer. Unexpected errors are only logged locally. */
export function encodeFailure(error: unknown): Uint8Array {
  const known = isFabricError(error) ? error : new CatalogInternalError();
  return encodeCanonical([kinds.error, known.code, known.message.slice(0, longestMessage), known.retryable]);
}

const codePattern = /^[A-Z][A-Z0-9]*(_[A-Z0-9]+)+$/;

function decodeFailure([code, message, retryable]: readonly unknown[]): FabricError {
  if (typeof code !== "string" || code.length > 64 || !codePattern.test(code))
    throw new CatalogProtocolError("an error without a code");
  if (typeof message !== "string" || message.length > longestMessage || typeof retryable !== "boolean")
    throw new CatalogProtocolError("an error without a message");
  return new FabricError(code, message, { retryable });
}

/** Reads what a replica sent. Throws `CATALOG_PROTOCOL`. */
export function decodeReply(bytes: Uint8Array): Reply {
  const [kind, ...fields] = listOf(decodeCanonical(bytes));
  if (kind === kinds.error) return { type: "error", error: decodeFailure(fields) };
  const type = (["answer", "item", "end"] as const).find((name) => kinds[name] === kind);
  if (type === undefined) throw new CatalogProtocolError("an unknown kind of message");
  const [revision, compactedRevision, keys, history] = countersOf(fields[0], 4) as [number, number, number, number];
  return { type, figures: { revision, compactedRevision, keys, history }, value: fields[1] };
}

export function listOf(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return value as readonly unknown[];
  throw new CatalogProtocolError("a list is missing");
}

function countersOf(value: unknown, length: number): readonly number[] {
  const list = listOf(value);
  if (list.length === length && list.every(isCounter)) return list;
  throw new CatalogProtocolError(`expected ${length} numbers`);
}

export function counterOf(value: unknown): number {
  if (isCounter(value)) return value;
  throw new CatalogProtocolError("a number is missing");
}

export function bytesOf(value: unknown): Uint8Array {
  if (isBytes(value)) return value;
  throw new CatalogProtocolError("a byte string is missing");
}

/** Decodes a nullable field. */
export function optional<T>(value: unknown, read: (value: unknown) => T): T | undefined {
  return value === null || value === undefined ? undefined : read(value);
}

export function entryOf(value: unknown): CatalogEntry {
  const entry = decodeEntry(value);
  if (entry === undefined) throw new CatalogProtocolError("an entry cannot be read");
  return entry;
}

function eventFields(event: CatalogEvent, hasPrevious: boolean): readonly unknown[] {
  const previous = !hasPrevious || event.previous === undefined ? null : entryFields(event.previous);
  return event.type === "put" ? [entryFields(event.entry), previous] : [event.key, previous];
}

function eventOf(value: unknown, revision: Revision): CatalogEvent {
  const [subject, before] = listOf(value);
  const previous = optional(before, entryOf);
  const rest = previous === undefined ? {} : { previous };
  if (isBytes(subject)) return { type: "delete", key: subject, modRevision: revision, ...rest };
  return { type: "put", entry: entryOf(subject), ...rest };
}

const batchKinds = ["events", "reset", "progress"] as const;
const resetReasons = ["compacted", "overflow", "restored"] as const;

function sizeOf(fields: readonly unknown[]): number {
  let bytes = 16;
  for (const field of fields) bytes += isBytes(field) ? field.length : Array.isArray(field) ? sizeOf(field) : 8;
  return bytes;
}

/** A batch as items of a stream: lists of its entries or events, then `[kind, revision, reason]`, which completes it. */
export function* batchItems(batch: WatchBatch, hasPrevious = true): Generator<readonly unknown[], void, undefined> {
  const parts =
    batch.type === "events"
      ? batch.events.map((event) => eventFields(event, hasPrevious))
      : batch.type === "reset"
        ? batch.entries.map(entryFields)
        : [];
  let portion: (readonly unknown[])[] = [];
  let bytes = 0;
  for (const part of parts) {
    portion.push(part);
    bytes += sizeOf(part);
    if (bytes < messageBytes) continue;
    yield portion;
    portion = [];
    bytes = 0;
  }
  if (portion.length > 0) yield portion;
  const reason = batch.type === "reset" ? resetReasons.indexOf(batch.reason) : 0;
  yield [batchKinds.indexOf(batch.type), batch.revision, reason];
}

/** Reassembles watch batches from stream items. */
export class BatchReader {
  #parts: unknown[] = [];

  /** Returns the batch once its last item has arrived. */
  take(item: unknown): WatchBatch | undefined {
    const fields = listOf(item);
    if (Array.isArray(fields[0])) {
      for (const field of fields) this.#parts.push(field);
      return undefined;
    }
    const parts = this.#parts;
    this.#parts = [];
    const [kind, at, reason] = countersOf(fields, 3) as [number, number, number];
    const revision = at as Revision;
    switch (batchKinds[kind]) {
      case "events":
        return { type: "events", revision, events: parts.map((part) => eventOf(part, revision)) };
      case "reset":
        return { type: "reset", revision, reason: resetReasons[reason] ?? "restored", entries: parts.map(entryOf) };
      case "progress":
        return { type: "progress", revision };
      default:
        throw new CatalogProtocolError("an unknown kind of batch");
    }
  }
}

export function dutyFields({ duty, lease, token, holder }: HeldDuty): readonly unknown[] {
  return [duty, holder, lease, token.term, token.index];
}

export function dutyOf(value: unknown): HeldDuty {
  const [duty, holder, ...numbers] = listOf(value);
  if (typeof duty !== "string" || typeof holder !== "string") throw new CatalogProtocolError("a duty cannot be read");
  const [lease, term, index] = countersOf(numbers, 3) as [number, number, number];
  return { duty, holder, lease: lease as LeaseId, token: { term: term as Term, index: index as LogIndex } };
}
