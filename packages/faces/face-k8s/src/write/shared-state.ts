import type { Revision } from "@revoada/fabric";
import { isRefusal } from "../api/status.ts";
import type { Freshness, StoreWrite } from "../store/store.ts";

/** Commits a request together with additional writes. Resolves with undefined if an expected revision does not match. */
export type Commit = (writes: readonly StoreWrite[]) => Promise<Revision | undefined>;

/**
 * Commits a write that depends on other objects, such as quotas. Starts from this replica's copy of them, and tries again while
 * they change. Resolves with undefined if the commit conflicted on something else.
 */
export async function commitWithShared<Item extends { readonly revision: number }>(
  read: (freshness: Freshness) => Promise<readonly Item[]>,
  attempt: (state: readonly Item[]) => Promise<Revision | undefined>,
): Promise<Revision | undefined> {
  const versionOf = (items: readonly Item[]): string => items.map(({ revision }) => revision).join();
  let state = await read("any");
  let revision: Revision | undefined;
  try {
    revision = await attempt(state);
  } catch (error) {
    if (!isRefusal(error)) throw error;
    // Only the newest state can justify a refusal.
    state = await read("newest");
    revision = await attempt(state);
  }
  while (revision === undefined) {
    const version = versionOf(state);
    state = await read("newest");
    if (versionOf(state) === version) break;
    revision = await attempt(state);
  }
  return revision;
}
