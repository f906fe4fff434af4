import type { LeaseId, PrivateCatalog } from "@revoada/fabric";

export function encodeJson(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

export function decodeJson(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes));
}

/** Writes `value` if `key` is still at `revision` (0: absent). Resolves with whether it was written. */
export async function compareAndPut(
  catalog: PrivateCatalog,
  key: Uint8Array,
  revision: number,
  value: Uint8Array,
  lease?: LeaseId,
): Promise<boolean> {
  const { succeeded } = await catalog.txn({
    compare: [{ key, target: "modRevision", is: "=", value: revision }],
    then: [{ type: "put", key, value, ...(lease === undefined ? {} : { lease }) }],
    else: [],
  });
  return succeeded;
}
