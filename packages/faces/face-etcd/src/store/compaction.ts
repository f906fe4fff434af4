import {
  type CatalogEntry,
  isFabricError,
  type KeySpace,
  type PrivateCatalog,
  type ReadOptions,
} from "@revoada/fabric";
import { encodeUtf8 } from "@revoada/utils";
import { errors } from "../core/status.ts";

const key = encodeUtf8("compaction");

/** -1 before the first compaction, as in etcd. */
function revisionOf(entry: CatalogEntry | undefined): number {
  return entry === undefined ? -1 : Number(Buffer.from(entry.value).toString());
}

/**
 * The revision that clients have compacted to. It is kept apart from the key space's own, which also rises at the bound of history: a client that
 * compacts below that has made no mistake.
 */
export class Compaction {
  readonly #keys: PrivateCatalog;
  readonly #space: KeySpace;
  /** What this node has acknowledged. Its replica may be behind. */
  #raised = -1;

  constructor(keys: PrivateCatalog, space: KeySpace) {
    this.#space = space;
    this.#keys = keys;
  }

  async revision(options?: ReadOptions): Promise<number> {
    return Math.max(this.#raised, revisionOf(await this.#keys.get(key, options)));
  }

  async raise(revision: number, signal: AbortSignal): Promise<void> {
    if (revision <= (await this.revision({ signal }))) throw errors.compacted;
    // First, so that a client can repeat a call that failed halfway.
    const isDropped = await this.#drop(revision, { signal });
    try {
      await this.#record(revision, signal);
    } catch (error) {
      // Full disks refuse the record, and that is when a compaction is needed most.
      if (!isDropped || !isFabricError(error, "CATALOG_NO_SPACE")) throw error;
    }
    this.#raised = Math.max(this.#raised, revision);
  }

  /** Resolves once the room of compacted history and of deleted keys is free. */
  async freed(signal: AbortSignal): Promise<void> {
    await this.#drop(0, { signal, physical: true });
  }

  /** False until all members are upgraded. So long, the record hides the history, and the cluster drops it by age. */
  async #drop(
    revision: number,
    options: { readonly signal: AbortSignal; readonly physical?: boolean },
  ): Promise<boolean> {
    try {
      return (await this.#space.dropHistory?.(revision, options)) !== undefined;
    } catch (error) {
      if (isFabricError(error, "CATALOG_SPACES_UNSUPPORTED")) return false;
      throw error;
    }
  }

  async #record(revision: number, signal: AbortSignal): Promise<void> {
    for (;;) {
      const entry = await this.#keys.get(key, { signal });
      if (revision <= revisionOf(entry)) throw errors.compacted;
      const { succeeded } = await this.#keys.txn({
        compare: [{ key, target: "modRevision", is: "=", value: entry?.modRevision ?? 0 }],
        then: [{ type: "put", key, value: encodeUtf8(String(revision)) }],
        else: [],
      });
      if (succeeded) return;
    }
  }
}
