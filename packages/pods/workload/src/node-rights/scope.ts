import type { CatalogEntry, NodeId, ObjectCatalog, ResourceRef, ResourceSelector } from "@revoada/fabric";
import { findResourceRef, formatResourceRef } from "@revoada/fabric/internal";
import type { ObjectCodec } from "@revoada/fabric/objects";
import { objectOf } from "../helpers/objects.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { PodUses } from "./pod-uses.ts";

/** Catalog keys from `start` up to, but without, `end`. */
export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** Options of {@link nodeAuthorizer}. */
export interface NodeAuthorizerOptions {
  readonly codec: ObjectCodec;
  /** False only if an encoded object has no string that equals this text. With it, a list does not decode the pods of other nodes. */
  readonly mayHaveText?: (bytes: Uint8Array, text: string) => boolean;
  readonly uses: Pick<PodUses, "isUsedOn">;
  /** The network of pod addresses, such as `10.244.0.0/16`. */
  readonly podRange: string;
  /** Further kinds that every node may read, each with its group. */
  readonly openKinds?: readonly ResourceSelector[];
  /** Private keys of other owners that every node may read. */
  readonly openKeys?: readonly KeyRange[];
  /** Allows a node to get a further object by its name. */
  readonly mayGet?: (node: string, ref: ResourceRef) => Promise<boolean>;
}

/** The restricted node that makes a request. */
export interface Caller {
  readonly id: NodeId;
  readonly name: string;
}

export function contains({ start, end }: KeyRange, key: Uint8Array): boolean {
  return Buffer.compare(start, key) <= 0 && Buffer.compare(key, end) < 0;
}

/** A key for messages. */
export function describeKey(key: Uint8Array): string {
  const ref = findResourceRef(key);
  if (ref !== undefined) return formatResourceRef(ref);
  return `the key ${JSON.stringify(Buffer.from(key.subarray(1, 100)).toString().replace("\0", ":"))}`;
}

/** The object that an entry holds; undefined if it holds none. It is not validated. */
export function decodeEntry<Type extends KubernetesObject>(
  codec: ObjectCodec,
  { key, value }: Pick<CatalogEntry, "key" | "value">,
): Type | undefined {
  const ref = findResourceRef(key);
  try {
    return ref && objectOf<Type>({ ref, value: codec.decode(value, ref) });
  } catch {
    return undefined;
  }
}

/** One write of a transaction. `before` is undefined for a creation, `after` for a deletion. */
export interface ObjectChange<Type extends KubernetesObject = KubernetesObject> {
  readonly ref: ResourceRef;
  readonly before: Type | undefined;
  readonly after: Type | undefined;
}

export interface RuleContext {
  readonly node: Caller;
  readonly podRange: string;
  readonly objects: Pick<ObjectCatalog, "get" | "list">;
  readonly uses: NodeAuthorizerOptions["uses"];
  /** All changes of the transaction. */
  readonly all: readonly ObjectChange[];
}

/** Why a node may not make a change; undefined if it may. */
export type Verdict = string | undefined;
