import { type Catalog, type ContentHash, isFabricError, type Revision } from "@revoada/fabric";
import { readAll } from "../async.ts";
import type { ContentNode } from "../content-node.ts";
import { maxLargeValueBytes, parseValueHold, type ValueBlobs } from "../large-values/reference.ts";
import type { BlobRef, BlobWriter } from "../store/blob-writer.ts";
import type { Records } from "./records.ts";
import type { Replicator } from "./replicator.ts";

type ValueCatalog = Pick<Catalog, "revision" | "range" | "compactedRevision"> & {
  compact?(revision: Revision): unknown;
};

export function valueBlobs(node: ContentNode, replicator: Replicator, old: OldValues): ValueBlobs {
  return {
    read(hash, signal = node.signal) {
      const from = replicator.candidates(hash, "voters");
      return readAll(node.read(hash, { from, signal }), "a catalog value", maxLargeValueBytes);
    },
    async publish(values, commit) {
      const writers: BlobWriter[] = [];
      const blobs: BlobRef[] = [];
      const store = async (value: Uint8Array): Promise<BlobRef> => {
        const writer = await node.writer();
        writers.push(writer);
        await writer.write(value);
        return writer.commit();
      };
      try {
        for await (const value of values) {
          const blob = await store(value).catch(async (error: unknown) => {
            if (!isFabricError(error, "CONTENT_NO_SPACE") || !(await old.dropAll())) throw error;
            return store(value);
          });
          blobs.push(blob);
        }
        return await replicator.publish(
          blobs.map(({ hash }) => hash),
          "voters",
          () => commit(blobs),
        );
      } finally {
        await Promise.all(writers.map((writer) => writer.close()));
      }
    },
  };
}

/** Frees the blobs of values that were replaced or deleted. */
export class OldValues {
  readonly #catalog: ValueCatalog;
  readonly #records: Records;
  readonly #node: ContentNode;
  /** The blobs of values, as of the last call of `removeReleased`. Nothing else tells them from cached images. */
  #known = new Set<ContentHash>();

  constructor(catalog: ValueCatalog, records: Records, node: ContentNode) {
    this.#catalog = catalog;
    this.#records = records;
    this.#node = node;
  }

  /** Releases the holds of values that have left the catalog's history. */
  async release(): Promise<void> {
    for (const hold of await this.#holds()) {
      this.#known.add(hold.hash);
      if (await this.#isReplaced(hold, this.#catalog.compactedRevision()))
        await this.#records.commit({ expect: [[hold.record, hold.revision]], remove: [hold.record] });
    }
  }

  /** Deletes this node's copies of values whose holds any node has released. */
  async removeReleased(): Promise<void> {
    const held = new Set((await this.#holds()).map(({ hash }) => hash));
    for (const hash of this.#known) if (!held.has(hash)) await this.#node.remove(hash);
    this.#known = held;
  }

  /** Gives up the catalog's history if it holds blobs, and returns true then. */
  async dropAll(): Promise<boolean> {
    const holds = await this.#holds();
    const revision = this.#catalog.revision();
    for (const hold of holds) {
      if (!(await this.#isReplaced(hold, revision))) continue;
      await this.#catalog.compact?.(revision);
      await this.release();
      await this.removeReleased();
      return true;
    }
    return false;
  }

  async #holds(): Promise<readonly ValueHold[]> {
    return (await this.#records.list("hold/")).flatMap(({ key: record, revision }) => {
      const hold = parseValueHold(record);
      return hold === undefined ? [] : [{ ...hold, record, revision }];
    });
  }

  /** A hold is rewritten with every put of its value, so the value is current at a revision only if the key has not changed since the hold. */
  async #isReplaced(hold: ValueHold, revision: Revision): Promise<boolean> {
    if (hold.revision > revision) return false;
    try {
      const [entry] = (await this.#catalog.range({ start: hold.key, revision, keysOnly: true })).entries;
      return entry === undefined || entry.modRevision > hold.revision;
    } catch (error) {
      // The next pass follows that compaction.
      if (isFabricError(error, "CATALOG_COMPACTED")) return false;
      throw error;
    }
  }
}

interface ValueHold {
  readonly hash: ContentHash;
  /** The key of the value in the catalog. */
  readonly key: Uint8Array;
  /** The key of the hold. */
  readonly record: string;
  readonly revision: number;
}
