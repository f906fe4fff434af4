/*
 * A request is a CBOR list that begins with the number of its type. The same bytes cross threads and the network, and those of a write enter the
 * log, so the positions in the lists below never change.
 */
import { decodeCborInPlace, encodeCbor } from "../cbor/cbor.ts";
import { InvalidValueError } from "../errors.ts";
import type { SpaceCompare, SpaceOperation, SpaceQuery, SpaceRange, SpaceTransaction } from "../seams/key-space.ts";
import { bytesOf, counterOf, int64Of, listOf, nameOf, optional } from "./fields.ts";

/** For each condition on a range: how many keys the range had at `revision`, and how many of them failed it. */
export interface SpaceTallies {
  readonly revision: number;
  readonly counts: readonly { readonly keys: number; readonly failing: number }[];
}

/** A request to a key space. */
export type SpaceRequest =
  /** `read` is a transaction in which no branch writes. */
  | {
      readonly type: "txn" | "read";
      readonly transaction: SpaceTransaction;
      readonly quotaBytes?: number | undefined;
      readonly isStale?: boolean;
      /** From the proposer, if the ranges are too long for replicas to compare. */
      readonly tallies?: SpaceTallies | undefined;
    }
  | { readonly type: "grant"; readonly id: bigint; readonly ttlMs: number }
  /** From the leader of `term`. It spares a lease of that id that was granted after the catalog's revision `seen`. */
  | { readonly type: "expire"; readonly id: bigint; readonly term: number; readonly seen: number }
  | { readonly type: "revoke" | "keepAlive" | "timeToLive"; readonly id: bigint }
  /** With `from`, it may be answered with a page that begins there. */
  | {
      readonly type: "leaseKeys";
      readonly id: bigint;
      readonly isStale: boolean;
      readonly from?: Uint8Array | undefined;
    }
  | { readonly type: "compact"; readonly revision: number; readonly isPhysical: boolean }
  /** From the leader: does a step of the work that writes have left. The results of transactions up to revision `released` have been read. */
  | { readonly type: "tidy"; readonly released: number }
  | { readonly type: "leases" | "status"; readonly isStale: boolean }
  /** `isResult` reads the result of a transaction, which outlasts a compaction for a while. */
  | { readonly type: "range"; readonly query: SpaceQuery; readonly isStale: boolean; readonly isResult?: boolean }
  /** Waits a few seconds for changes, or until the space has reached the revision `until`. */
  | {
      readonly type: "changes";
      readonly range: SpaceRange;
      readonly from: number;
      /** Where the last answer ended within the revision `from`. */
      readonly place: number;
      readonly previous: boolean;
      readonly until: number | undefined;
      /** Asks for `touched` in the answer. */
      readonly touchedAfter?: number | undefined;
      /** The watch began before `from`, so a compaction does not hide the changes that are still in memory. */
      readonly isLive?: boolean;
    };

const types = [
  "txn",
  "grant",
  "revoke",
  "expire",
  "read",
  "range",
  "changes",
  "status",
  "keepAlive",
  "timeToLive",
  "leaseKeys",
  "leases",
  "compact",
  "tidy",
] as const;
const writes: ReadonlySet<string | undefined> = new Set(["txn", "grant", "revoke", "expire", "compact", "tidy"]);
const targets = ["createRevision", "modRevision", "version", "value", "lease"] as const;
const relations = ["=", "!=", "<", ">"] as const;
export const operationTypes = ["put", "delete", "get", "txn"] as const;

/** True if an encoded request has to go through the log. */
export function isSpaceWrite(request: Uint8Array): boolean {
  return writes.has(types[request[1] ?? types.length]);
}

/** True if an encoded request renews a lease, or reads what a face needs to authorize and answer a renewal. */
export function isSpaceRenewal(request: Uint8Array): boolean {
  const type = types[request[1] ?? 0];
  return type === "keepAlive" || type === "status" || type === "leaseKeys";
}

/** True if an encoded request drops history. */
export function isSpaceCompaction(request: Uint8Array): boolean {
  return types[request[1] ?? 0] === "compact";
}

function tallyFields(tallies: SpaceTallies | undefined): unknown[] {
  return tallies === undefined
    ? []
    : [[tallies.revision, ...tallies.counts.flatMap(({ keys, failing }) => [keys, failing])]];
}

/** Ignores a malformed field, as the replicas of earlier releases do. */
function talliesOf(fields: unknown): SpaceTallies | undefined {
  if (!Array.isArray(fields) || fields.length % 2 !== 1 || !fields.every((one) => Number.isSafeInteger(one)))
    return undefined;
  const counts = [];
  for (let at = 1; at < fields.length; at += 2)
    counts.push({ keys: fields[at] as number, failing: fields[at + 1] as number });
  return { revision: fields[0] as number, counts };
}

function compareFields({ key, end, target, is, value }: SpaceCompare): unknown[] {
  return [key, end ?? null, targets.indexOf(target), relations.indexOf(is), value];
}

function compareOf(fields: unknown): SpaceCompare {
  const [start, last, targetIndex, relation, value] = listOf(fields, "compare");
  const { key, end } = rangeOf(start, last);
  const is = nameOf(relations, relation, "compare.is");
  const target = nameOf(targets, targetIndex, "compare.target");
  if (target === "value") return { key, end, is, target, value: bytesOf(value, "compare.value") };
  if (target === "lease") return { key, end, is, target, value: int64Of(value, "compare.value") };
  if (typeof value !== "number") throw new InvalidValueError("compare.value", value, "a number");
  return { key, end, is, target, value };
}

export function rangeOf(key: unknown, end: unknown): SpaceRange {
  return { key: bytesOf(key, "key"), end: optional(bytesOf, end, "end") };
}

function operationFields(one: SpaceOperation): unknown[] {
  const type = operationTypes.indexOf(one.type);
  if (one.type === "txn") return [type, transactionFields(one)];
  if (one.type === "put") return [type, one.key, one.value, one.lease ?? null, one.previous === true];
  return [
    type,
    one.key,
    one.end ?? null,
    one.limit ?? null,
    (one.type === "get" ? one.keysOnly : one.previous) === true,
  ];
}

function operationOf(fields: unknown): SpaceOperation {
  const [index, first, second, third, flag] = listOf(fields, "operation");
  const type = nameOf(operationTypes, index, "operation.type");
  if (type === "txn") return { type, ...transactionOf(first) };
  if (type === "put") {
    const value = second === "keep" ? second : bytesOf(second, "value");
    const lease = third === "keep" ? third : optional(int64Of, third, "lease");
    return { type, key: bytesOf(first, "key"), value, lease, previous: flag === true };
  }
  const { key, end } = rangeOf(first, second);
  const limit = optional(counterOf, third, "limit");
  return type === "get"
    ? { type, key, end, limit, keysOnly: flag === true }
    : { type, key, end, limit, previous: flag === true };
}

function transactionFields({ compare, then, else: otherwise }: SpaceTransaction): unknown[] {
  return [compare.map(compareFields), then.map(operationFields), otherwise.map(operationFields)];
}

function transactionOf(fields: unknown): SpaceTransaction {
  const [compare, then, otherwise] = listOf(fields, "transaction");
  return {
    compare: listOf(compare, "compare").map(compareOf),
    then: listOf(then, "then").map(operationOf),
    else: listOf(otherwise, "else").map(operationOf),
  };
}

function queryFields({ key, end, revision, limit, maxBytes, keysOnly, count }: SpaceQuery): unknown[] {
  return [key, end ?? null, revision ?? null, limit ?? null, maxBytes ?? null, keysOnly === true, count !== false];
}

function queryOf(fields: unknown): SpaceQuery {
  const [key, end, revision, limit, maxBytes, keysOnly, count] = listOf(fields, "query");
  return {
    key: bytesOf(key, "key"),
    end: optional(bytesOf, end, "end"),
    revision: optional(counterOf, revision, "revision"),
    limit: optional(counterOf, limit, "limit"),
    maxBytes: optional(counterOf, maxBytes, "maxBytes"),
    keysOnly: keysOnly === true,
    count: count === true,
  };
}

/** The inverse of {@link decodeSpaceRequest}. */
export function encodeSpaceRequest(request: SpaceRequest): Uint8Array {
  const type = types.indexOf(request.type);
  switch (request.type) {
    case "txn":
      return encodeCbor([
        type,
        transactionFields(request.transaction),
        request.quotaBytes ?? null,
        ...tallyFields(request.tallies),
      ]);
    case "read":
      return encodeCbor([type, transactionFields(request.transaction), null, request.isStale === true]);
    case "grant":
      return encodeCbor([type, request.id, request.ttlMs]);
    case "expire":
      return encodeCbor([type, request.id, request.term, request.seen]);
    case "revoke":
    case "keepAlive":
    case "timeToLive":
      return encodeCbor([type, request.id]);
    case "leaseKeys":
      return encodeCbor([type, request.id, request.isStale, request.from ?? null]);
    case "compact":
      return encodeCbor([type, request.revision, request.isPhysical]);
    case "tidy":
      return encodeCbor([type, request.released]);
    case "leases":
    case "status":
      return encodeCbor([type, request.isStale]);
    case "range":
      return encodeCbor([type, queryFields(request.query), request.isStale, request.isResult === true]);
    case "changes": {
      const { range, from, place, previous, until = null, touchedAfter = null } = request;
      return encodeCbor([
        type,
        range.key,
        range.end ?? null,
        from,
        place,
        previous,
        until,
        touchedAfter,
        request.isLive === true,
      ]);
    }
  }
}

/** Reads an untrusted request. Keys and values are views into `bytes`. Throws `FABRIC_INVALID_VALUE`. */
export function decodeSpaceRequest(bytes: Uint8Array): SpaceRequest {
  const fields = listOf(decodeCborInPlace(bytes), "request");
  const [index, first, second, third] = fields;
  const type = nameOf(types, index, "request.type");
  switch (type) {
    case "txn":
      return {
        type,
        transaction: transactionOf(first),
        quotaBytes: optional(counterOf, second, "quotaBytes"),
        tallies: talliesOf(third),
      };
    case "read":
      return { type, transaction: transactionOf(first), isStale: third === true };
    case "grant":
      return { type, id: int64Of(first, "lease"), ttlMs: counterOf(second, "ttlMs") };
    case "expire":
      return { type, id: int64Of(first, "lease"), term: counterOf(second, "term"), seen: counterOf(third, "seen") };
    case "revoke":
    case "keepAlive":
    case "timeToLive":
      return { type, id: int64Of(first, "lease") };
    case "leaseKeys":
      return {
        type,
        id: int64Of(first, "lease"),
        isStale: second === true,
        from: optional(bytesOf, third ?? null, "from"),
      };
    case "compact":
      return { type, revision: counterOf(first, "revision"), isPhysical: second === true };
    case "tidy":
      return { type, released: counterOf(first, "released") };
    case "leases":
    case "status":
      return { type, isStale: first === true };
    case "range":
      return { type, query: queryOf(first), isStale: second === true, isResult: third === true };
    case "changes":
      return {
        type,
        range: rangeOf(first, second),
        from: counterOf(third, "fromRevision"),
        place: counterOf(fields[4], "place"),
        previous: fields[5] === true,
        until: optional(counterOf, fields[6], "until"),
        touchedAfter: optional(counterOf, fields[7] ?? null, "touchedAfter"),
        isLive: fields[8] === true,
      };
  }
}
