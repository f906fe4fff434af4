import type { CatalogEntry, PrivateCatalog, Revision } from "@revoada/fabric";
import { epochKey, epochNumber } from "../contract/session.ts";
import { activationKey } from "./activation.ts";
import { isAt } from "./transaction.ts";

/** The revision of the epoch's key, and whether a backup was restored since it was written. */
export interface Epoch {
  readonly revision: Revision | 0;
  readonly number: number;
  readonly isRestored: boolean;
}

/**
 * Detects a restore: the epoch and activation keys are written separately, but a restore gives all keys the same
 * revision.
 */
export async function readEpoch(keys: PrivateCatalog): Promise<Epoch> {
  const [epoch, activation] = await Promise.all([
    keys.get(epochKey, { consistency: "linearizable" }),
    keys.get(activationKey, { consistency: "linearizable" }),
  ]);
  if (epoch === undefined) return { revision: 0, number: 0, isRestored: false };
  const number = epochNumber(epoch.value);
  return { revision: epoch.modRevision, number, isRestored: epoch.modRevision === activation?.modRevision };
}

/** Increments the epoch. Returns undefined on conflict. */
export async function writeEpoch(keys: PrivateCatalog, before: Epoch): Promise<Revision | undefined> {
  const { succeeded, revision } = await keys.txn({
    compare: [isAt(epochKey, before.revision)],
    then: [{ type: "put", key: epochKey, value: new TextEncoder().encode(String(before.number + 1)) }],
    else: [],
  });
  return succeeded ? revision : undefined;
}

/**
 * Deletes restored sessions, which have no lease and would never expire, and rewrites restored claims, which makes them valid. Runs after each list,
 * because the holder that wrote the epoch may have lost the duty before it finished.
 */
export async function adoptRestoredKeys(
  keys: PrivateCatalog,
  epoch: Epoch,
  sessions: readonly CatalogEntry[],
  claims: readonly CatalogEntry[],
): Promise<void> {
  const change = async (entry: CatalogEntry, isKept: boolean): Promise<unknown> =>
    keys.txn({
      compare: [isAt(entry.key, entry.modRevision)],
      then: [isKept ? { type: "put", key: entry.key, value: entry.value } : { type: "delete", key: entry.key }],
      else: [],
    });
  const isOlder = ({ modRevision }: CatalogEntry): boolean => modRevision < epoch.revision;
  for (const entry of sessions) if (isOlder(entry) && entry.lease === undefined) await change(entry, false);
  for (const entry of claims) if (isOlder(entry)) await change(entry, true);
}
