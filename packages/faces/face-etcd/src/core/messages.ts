/** The messages of wire/schema.ts that several files share. In a decoded request, every field has at least its default. */
import type { SpaceEntry } from "@revoada/fabric";
import { type Int64, int64 } from "./int64.ts";

export interface Header {
  readonly clusterId?: Int64;
  readonly memberId?: Int64;
  readonly revision?: number;
  readonly raftTerm?: number;
}

export interface KeyValue {
  readonly key: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly value?: Uint8Array | undefined;
  readonly lease?: Int64 | undefined;
}

export interface Reply {
  readonly header?: Header;
  readonly [field: string]: unknown;
}

/** An empty `rangeEnd` means only `key`; a single zero byte means all keys from `key` on. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

export interface RangeRequest extends KeyRange {
  readonly limit: Int64;
  readonly revision: Int64;
  readonly sortOrder: number;
  readonly sortTarget: number;
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  readonly minModRevision: Int64;
  readonly maxModRevision: Int64;
  readonly minCreateRevision: Int64;
  readonly maxCreateRevision: Int64;
}

export interface PutRequest {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: Int64;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}

export interface DeleteRangeRequest extends KeyRange {
  readonly prevKv: boolean;
}

export interface Comparison extends KeyRange {
  readonly result: number;
  readonly target: number;
  readonly version: Int64;
  readonly createRevision: Int64;
  readonly modRevision: Int64;
  readonly value: Uint8Array;
  readonly lease: Int64;
}

export interface RequestOp {
  readonly requestRange?: RangeRequest | null;
  readonly requestPut?: PutRequest | null;
  readonly requestDeleteRange?: DeleteRangeRequest | null;
  readonly requestTxn?: TxnRequest | null;
}

export interface TxnRequest {
  readonly compare: readonly Comparison[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}

export interface WatchCreateRequest extends KeyRange {
  readonly startRevision: Int64;
  readonly progressNotify: boolean;
  /** The event types to leave out. */
  readonly filters: readonly number[];
  readonly prevKv: boolean;
  readonly watchId: Int64;
  readonly fragment: boolean;
}

export interface WatchEvent {
  /** 0 for a put, 1 for a deletion. */
  readonly type: number;
  readonly kv: KeyValue;
  readonly prevKv?: KeyValue | undefined;
}

export function keyValueOf(
  { key, createRevision, modRevision, version, value, lease }: SpaceEntry,
  keysOnly = false,
): KeyValue {
  return {
    key,
    createRevision,
    modRevision,
    version,
    value: keysOnly || value.length === 0 ? undefined : value,
    lease: lease ? int64(lease) : undefined,
  };
}

/** About the encoded size, and never less. */
export function sizeOf(kv: Pick<KeyValue, "key" | "value"> | undefined): number {
  return kv === undefined ? 0 : kv.key.length + (kv.value?.length ?? 0) + 64;
}
