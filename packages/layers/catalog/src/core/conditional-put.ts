import type { CatalogTransaction } from "@revoada/fabric";
import { equalBytes } from "@revoada/utils";
import { isBytes, isCounter } from "./cbor.ts";
import { catalogLimits, keyFault } from "./limits.ts";

/** A transaction that puts `value`, without a lease, if the key is at `modRevision`. Nearly every write of a face is one. */
export interface ConditionalPut {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly modRevision: number;
}

/** Returns undefined unless the fields have the right types and are within the limits. */
export function validPut(key: unknown, modRevision: unknown, value: unknown): ConditionalPut | undefined {
  if (!isBytes(key) || !isBytes(value) || !isCounter(modRevision)) return undefined;
  const fits = keyFault(key) === undefined && value.length <= catalogLimits.valueBytes;
  return fits ? { key, value, modRevision } : undefined;
}

/** Returns undefined for any other transaction, and for an invalid one. */
export function conditionalPutOf(transaction: CatalogTransaction): ConditionalPut | undefined {
  const { compare, then, else: otherwise, fence } = transaction;
  if (compare.length !== 1 || then.length !== 1 || otherwise.length > 0 || fence !== undefined) return undefined;
  const condition = compare[0];
  const put = then[0];
  if (condition?.target !== "modRevision" || condition.is !== "=") return undefined;
  if (put?.type !== "put" || put.lease !== undefined) return undefined;
  const valid = validPut(put.key, condition.value, put.value);
  return valid !== undefined && (condition.key === put.key || equalBytes(condition.key, put.key)) ? valid : undefined;
}
