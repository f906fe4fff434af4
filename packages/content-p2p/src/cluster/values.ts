import type { Catalog } from "@revoada/fabric";
import { readAll } from "../async.ts";
import type { ContentNode } from "../content-node.ts";
import { maxLargeValueBytes, parseValueHold, type ValueBlobs } from "../large-values/reference.ts";
import type { BlobRef, BlobWriter } from "../store/blob-writer.ts";
import type { Records } from "./records.ts";
import type { Replicator } from "./replicator.ts";

export function valueBlobs(node: ContentNode, replicator: Replicator): ValueBlobs {
  return {
    read(hash, signal = node.signal) {
      const from = replicator.candidates(hash, "voters");
      return readAll(node.read(hash, { from, signal }), "a catalog value", maxLargeValueBytes);
    },
    async publish(values, commit) {
      const writers: BlobWriter[] = [];
      const blobs: BlobRef[] = [];
      try {
        for await (const value of values) {
          const writer = await node.writer();
          writers.push(writer);
          await writer.write(value);
          blobs.push(await writer.commit());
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

/**
 * Releases the holds of values that have left the catalog's history.
 *
 * A hold is rewritten with every put of its value, so the value is current at the compacted revision only if the key has not changed since the hold.
 */
export async function releaseCompactedValues(
  catalog: Pick<Catalog, "range" | "compactedRevision">,
  records: Records,
): Promise<void> {
  for (const { key, revision } of await records.list("hold/")) {
    const [hold, floor] = [parseValueHold(key), catalog.compactedRevision()];
    if (hold === undefined || revision > floor) continue;
    const [entry] = (await catalog.range({ start: hold.key, revision: floor, keysOnly: true })).entries;
    if (entry === undefined || entry.modRevision > revision)
      await records.commit({ expect: [[key, revision]], remove: [key] });
  }
}
