import type { CatalogOperation, CatalogTransaction, Compare, Fence, LeaseId, LogIndex, Term } from "@revoada/fabric";
import { decodeCborInPlace } from "@revoada/fabric/internal";
import { decodeCanonical, decodeList, encodeCanonical, isBytes, isCounter } from "./cbor.ts";
import { type ConditionalPut, validPut } from "./conditional-put.ts";
import { catalogLimits } from "./limits.ts";
import { type PutHints, validHints } from "./put-hints.ts";
import { isOwner } from "./spaces/layout.ts";

/** A catalog command in the replicated log. */
export type CatalogCommand = CommandBody & {
  /** Stores the fingerprint of each value that the command puts without a lease. */
  readonly isFingerprinted?: boolean;
};

type CommandBody =
  | { readonly type: "txn"; readonly transaction: CatalogTransaction }
  /** Raises the floor and sweeps up to `sweep` records out of history. */
  | { readonly type: "compact"; readonly revision: number; readonly sweep: number; readonly fence?: Fence }
  | {
      readonly type: "restore-begin";
      readonly id: Uint8Array;
      readonly digest: Uint8Array;
      readonly entries: number;
    }
  /** `chunk` is a CBOR list of [key, value]. Keys ascend within and across chunks. */
  | { readonly type: "restore-chunk"; readonly id: Uint8Array; readonly sequence: number; readonly chunk: Uint8Array }
  | {
      readonly type: "restore-commit";
      readonly id: Uint8Array;
      /** The time by which revisions are skipped. Earlier releases know neither this field nor the next. */
      readonly wallMs?: number;
      /** The snapshot's revision, if this catalog does not continue the history that it is from. */
      readonly foreignRevision?: number | undefined;
    }
  | { readonly type: "grant"; readonly ttlMs: number; readonly duty?: string; readonly holder?: string }
  | { readonly type: "revoke"; readonly lease: LeaseId }
  /** Proposed by the leader of `term` for leases that expired by its clock. */
  | { readonly type: "expire"; readonly term: number; readonly leases: readonly LeaseId[] }
  /** Independent transactions of different callers. Each that succeeds gets its own revision. */
  | { readonly type: "puts"; readonly puts: readonly ConditionalPut[]; readonly hints?: PutHints }
  /** Independent writes to one key space. From the first command with `allowsTrees` on, spaces move into trees of their own. */
  | {
      readonly type: "space";
      readonly owner: string;
      readonly requests: readonly Uint8Array[];
      readonly allowsTrees?: boolean;
    };

/** The numbers are the wire format and never change their meaning. */
const commandVersion = 1;
const fingerprintedVersion = 2;
const kinds = {
  txn: 1,
  compact: 2,
  "restore-begin": 3,
  "restore-chunk": 4,
  "restore-commit": 5,
  grant: 6,
  revoke: 7,
  expire: 8,
  puts: 9,
  space: 10,
} as const;
const operationKinds = { put: 0, delete: 1, get: 2 } as const;
const targets = ["createRevision", "modRevision", "version", "value"] as const;
const relations = ["=", "!=", "<", ">"] as const;

/** Length of a restore's id. */
export const stageIdBytes = 16;
export const digestBytes = 32;

function operationFields(operation: CatalogOperation): readonly unknown[] {
  const kind = operationKinds[operation.type];
  switch (operation.type) {
    case "put":
      return operation.lease === undefined
        ? [kind, operation.key, operation.value]
        : [kind, operation.key, operation.value, operation.lease];
    case "delete":
      return [kind, operation.key, operation.end ?? null];
    case "get":
      return [kind, operation.key, operation.end ?? null, operation.limit ?? null];
  }
}

/** The optional trailing fence of a command. */
function fenceFields(fence: Fence | undefined): readonly unknown[] {
  return fence === undefined ? [] : [[fence.duty, fence.token.term, fence.token.index]];
}

function transactionFields({ compare, then, else: otherwise, fence }: CatalogTransaction): readonly unknown[] {
  return [
    compare.map((one) => [one.key, targets.indexOf(one.target), relations.indexOf(one.is), one.value]),
    then.map(operationFields),
    otherwise.map(operationFields),
    ...fenceFields(fence),
  ];
}

/** One flat list, three items per put. */
function putFields(puts: readonly ConditionalPut[]): readonly unknown[] {
  const fields: unknown[] = [];
  for (const { key, modRevision, value } of puts) fields.push(key, modRevision, value);
  return fields;
}

function commandFields(command: CatalogCommand): readonly unknown[] {
  switch (command.type) {
    case "txn":
      return transactionFields(command.transaction);
    case "compact":
      return [command.revision, command.sweep, ...fenceFields(command.fence)];
    case "restore-begin":
      return [command.id, command.digest, command.entries];
    case "restore-chunk":
      return [command.id, command.sequence, command.chunk];
    case "restore-commit":
      return command.wallMs === undefined
        ? [command.id]
        : [command.id, command.wallMs, command.foreignRevision ?? null];
    case "grant":
      return [command.ttlMs, command.duty ?? null, command.holder ?? null];
    case "revoke":
      return [command.lease];
    case "expire":
      return [command.term, command.leases];
    case "space":
      return [command.owner, command.requests, ...(command.allowsTrees === true ? [true] : [])];
    case "puts":
      return command.hints === undefined
        ? [putFields(command.puts)]
        : [putFields(command.puts), command.hints.revision, command.hints.fields];
  }
}

function attachesLease(operation: CatalogOperation): boolean {
  return operation.type === "put" && operation.lease !== undefined;
}

/** True if a release without leases would not know the command. */
export function usesLeases(command: CatalogCommand): boolean {
  switch (command.type) {
    case "txn": {
      const { then, else: otherwise, fence } = command.transaction;
      return fence !== undefined || then.some(attachesLease) || otherwise.some(attachesLease);
    }
    case "compact":
      return command.fence !== undefined;
    case "restore-begin":
    case "restore-chunk":
    case "restore-commit":
    case "space":
    case "puts":
      return false;
    case "grant":
    case "revoke":
    case "expire":
      return true;
  }
}

export function encodeCommand(command: CatalogCommand): Uint8Array {
  const version = command.isFingerprinted === true ? fingerprintedVersion : commandVersion;
  return encodeCanonical([version, kinds[command.type], ...commandFields(command)]);
}

function decodeCompare(value: unknown): Compare | undefined {
  if (!Array.isArray(value) || value.length !== 4) return undefined;
  const [key, targetIndex, relationIndex, operand] = value as unknown[];
  const target = targets[targetIndex as number];
  const is = relations[relationIndex as number];
  if (!isBytes(key) || target === undefined || is === undefined) return undefined;
  if (target !== "value") return isCounter(operand) ? { key, target, is, value: operand } : undefined;
  if (!isBytes(operand) || (is !== "=" && is !== "!=")) return undefined;
  return { key, target, is, value: operand };
}

function decodeOperation(value: unknown): CatalogOperation | undefined {
  if (!Array.isArray(value)) return undefined;
  const [kind, key, second, third] = value as unknown[];
  if (!isBytes(key)) return undefined;
  if (kind === operationKinds.put) {
    if (!isBytes(second)) return undefined;
    if (value.length === 3) return { type: "put", key, value: second };
    return value.length === 4 && isCounter(third)
      ? { type: "put", key, value: second, lease: third as LeaseId }
      : undefined;
  }
  if (second !== null && !isBytes(second)) return undefined;
  const end = second === null ? {} : { end: second };
  if (kind === operationKinds.delete) return value.length === 3 ? { type: "delete", key, ...end } : undefined;
  if (kind !== operationKinds.get || value.length !== 4) return undefined;
  if (third !== null && !isCounter(third)) return undefined;
  return { type: "get", key, ...end, ...(third === null ? {} : { limit: third }) };
}

function decodeFence(value: unknown): Fence | undefined {
  if (!Array.isArray(value) || value.length !== 3) return undefined;
  const [duty, term, index] = value as unknown[];
  if (typeof duty !== "string" || !isCounter(term) || !isCounter(index)) return undefined;
  return { duty, token: { term: term as Term, index: index as LogIndex } };
}

function decodeTransaction(fields: readonly unknown[]): CatalogCommand | undefined {
  if (fields.length < 3 || fields.length > 4) return undefined;
  const fence = fields.length === 4 ? decodeFence(fields[3]) : undefined;
  if (fields.length === 4 && fence === undefined) return undefined;
  const compare = decodeList(fields[0], decodeCompare);
  const then = decodeList(fields[1], decodeOperation);
  const otherwise = decodeList(fields[2], decodeOperation);
  if (compare === undefined || then === undefined || otherwise === undefined) return undefined;
  const transaction = { compare, then, else: otherwise };
  return { type: "txn", transaction: fence === undefined ? transaction : { ...transaction, fence } };
}

function decodePuts([fields, revision, hinted]: readonly unknown[], count: number): CatalogCommand | undefined {
  if (!Array.isArray(fields) || fields.length > 3 * catalogLimits.operations) return undefined;
  const puts: ConditionalPut[] = [];
  for (let at = 0; at < fields.length; at += 3) {
    const put = validPut(fields[at], fields[at + 1], fields[at + 2]);
    if (put === undefined) return undefined;
    puts.push(put);
  }
  if (count === 1) return { type: "puts", puts };
  const hints = count === 3 ? validHints(revision, hinted, puts.length) : undefined;
  return hints === undefined ? undefined : { type: "puts", puts, hints };
}

function decodeCompaction([revision, sweep, fenced]: readonly unknown[], count: number): CatalogCommand | undefined {
  if (!isCounter(revision) || !isCounter(sweep)) return undefined;
  if (count === 2) return { type: "compact", revision, sweep };
  const fence = count === 3 ? decodeFence(fenced) : undefined;
  return fence === undefined ? undefined : { type: "compact", revision, sweep, fence };
}

function decodeLeaseCommand(kind: unknown, fields: readonly unknown[]): CatalogCommand | undefined {
  const [first, second, third] = fields;
  if (!isCounter(first)) return undefined;
  if (kind === kinds.revoke) return fields.length === 1 ? { type: "revoke", lease: first as LeaseId } : undefined;
  if (kind === kinds.expire) {
    const leases =
      fields.length === 2 ? decodeList(second, (id) => (isCounter(id) ? (id as LeaseId) : undefined)) : undefined;
    return leases === undefined ? undefined : { type: "expire", term: first, leases };
  }
  if (kind !== kinds.grant || fields.length !== 3) return undefined;
  if ((second !== null && typeof second !== "string") || (third !== null && typeof third !== "string"))
    return undefined;
  return {
    type: "grant",
    ttlMs: first,
    ...(second === null ? {} : { duty: second }),
    ...(third === null ? {} : { holder: third }),
  };
}

function isBytesOf(value: unknown, length: number): value is Uint8Array {
  return isBytes(value) && value.length === length;
}

function decodeRestoreCommit(fields: readonly unknown[]): CommandBody | undefined {
  const [id, wallMs, revision] = fields;
  if (!isBytesOf(id, stageIdBytes)) return undefined;
  if (fields.length === 1) return { type: "restore-commit", id };
  if (fields.length !== 3 || !isCounter(wallMs) || (revision !== null && !isCounter(revision))) return undefined;
  return { type: "restore-commit", id, wallMs, foreignRevision: revision ?? undefined };
}

/** Returns undefined for malformed or unknown commands. Does not check the limits of a `txn`. Keys and values are views into `bytes`. */
export function decodeCommand(bytes: Uint8Array): CatalogCommand | undefined {
  const all = decodeCanonical(bytes, decodeCborInPlace);
  if (!Array.isArray(all) || (all[0] !== commandVersion && all[0] !== fingerprintedVersion)) return undefined;
  const body = decodeBody(all[1], (all as unknown[]).slice(2));
  return body === undefined || all[0] === commandVersion ? body : { ...body, isFingerprinted: true };
}

function decodeBody(kind: unknown, fields: readonly unknown[]): CommandBody | undefined {
  const [first, second, third] = fields;
  const count = fields.length;
  switch (kind) {
    case kinds.txn:
      return decodeTransaction(fields);
    case kinds.puts:
      return decodePuts(fields, count);
    case kinds.space:
      return count === (third === true ? 3 : 2) && isOwner(first) && Array.isArray(second) && second.every(isBytes)
        ? { type: "space", owner: first, requests: second, allowsTrees: third === true }
        : undefined;
    case kinds.compact:
      return decodeCompaction([first, second, third], count);
    case kinds["restore-begin"]:
      return count === 3 && isBytesOf(first, stageIdBytes) && isBytesOf(second, digestBytes) && isCounter(third)
        ? { type: "restore-begin", id: first, digest: second, entries: third }
        : undefined;
    case kinds["restore-chunk"]:
      return count === 3 && isBytesOf(first, stageIdBytes) && isCounter(second) && isBytes(third)
        ? { type: "restore-chunk", id: first, sequence: second, chunk: third }
        : undefined;
    case kinds["restore-commit"]:
      return decodeRestoreCommit(fields);
    default:
      return decodeLeaseCommand(kind, fields);
  }
}

/** One key and its value, as a restore stages them. */
export interface StagedEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export function encodeChunk(entries: readonly StagedEntry[]): Uint8Array {
  return encodeCanonical(entries.map(({ key, value }) => [key, value]));
}

export function decodeChunk(bytes: Uint8Array): readonly StagedEntry[] | undefined {
  return decodeList(decodeCanonical(bytes), (item) => {
    if (!Array.isArray(item) || item.length !== 2) return undefined;
    const [key, value] = item as unknown[];
    return isBytes(key) && isBytes(value) ? { key, value } : undefined;
  });
}
