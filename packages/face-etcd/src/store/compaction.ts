import type { CatalogEntry, PrivateCatalog, ReadOptions } from "@revoada/fabric";
import { encodeUtf8 } from "@revoada/fabric/util";
import { errors } from "../core/status.ts";

const key = encodeUtf8("compaction");

/** -1 before the first compaction, as in etcd. */
function revisionOf(entry: CatalogEntry | undefined): number {
  return entry === undefined ? -1 : Number(Buffer.from(entry.value).toString());
}

/** The revision that clients have compacted to. It only hides history, which the cluster drops by its own rules. */
export class Compaction {
  readonly #keys: PrivateCatalog;
  /** What this node has acknowledged. Its replica may be behind. */
  #raised = -1;

  constructor(keys: PrivateCatalog) {
    this.#keys = keys;
  }

  async revision(options?: ReadOptions): Promise<number> {
    return Math.max(this.#raised, revisionOf(await this.#keys.get(key, options)));
  }

  async raise(revision: number, signal: AbortSignal): Promise<void> {
    for (;;) {
      const entry = await this.#keys.get(key, { signal });
      if (revision <= revisionOf(entry)) throw errors.compacted;
      const { succeeded } = await this.#keys.txn({
        compare: [{ key, target: "modRevision", is: "=", value: entry?.modRevision ?? 0 }],
        then: [{ type: "put", key, value: encodeUtf8(String(revision)) }],
        else: [],
      });
      if (succeeded) break;
    }
    this.#raised = Math.max(this.#raised, revision);
  }
}
