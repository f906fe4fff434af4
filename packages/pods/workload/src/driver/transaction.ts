import type { CatalogOperation, CatalogTransaction, Compare } from "@revoada/fabric";
import { type ObjectCodec, privateKey, resourceKey } from "@revoada/fabric/objects";
import { patienceKey } from "../contract/patience.ts";
import { claimKey, encodeClaim, sessionKey, workloadKeys } from "../contract/session.ts";
import type { Staged } from "../core/engine/engine.ts";
import { valueOf } from "../helpers/objects.ts";

/** The full catalog key of one of this package's private keys. */
export function ownKey(key: Uint8Array): Uint8Array {
  return privateKey(workloadKeys, key);
}

/** The condition that a key was last changed at this revision. */
export function isAt(key: Uint8Array, revision: number): Compare {
  return { key, target: "modRevision", is: "=", value: revision };
}

/**
 * Builds a transaction that succeeds only if the written keys and the expected sessions are unchanged. `guards` apply
 * if it depends on sessions.
 */
export function toTransaction(staged: Staged, codec: ObjectCodec, guards: readonly Compare[]): CatalogTransaction {
  const compare: Compare[] = [];
  const then: CatalogOperation[] = [];
  for (const { ref, object, expected } of staged.writes) {
    const key = resourceKey(ref);
    compare.push(isAt(key, expected));
    then.push(
      object === undefined ? { type: "delete", key } : { type: "put", key, value: codec.encode(valueOf(object), ref) },
    );
  }
  for (const { podUid, claim, expected } of staged.claims) {
    const key = ownKey(claimKey(podUid));
    compare.push(isAt(key, expected));
    then.push(claim === undefined ? { type: "delete", key } : { type: "put", key, value: encodeClaim(claim) });
  }
  if (staged.sessions.size > 0) compare.push(...guards);
  for (const [node, revision] of staged.sessions) compare.push(isAt(ownKey(sessionKey(node)), revision));
  for (const [node, revision] of staged.patience) compare.push(isAt(ownKey(patienceKey(node)), revision));
  return { compare, then, else: [] };
}
