import type { ContentHash, LeaseId, PrivateCatalog, RestoredEntry } from "@revoada/fabric";
import type { ContentNode } from "../content-node.ts";
import { referenceOf } from "../large-values/reference.ts";
import { type LostImage, lostImages } from "../registry/lost-images.ts";
import type { Repositories } from "../registry/repositories.ts";
import { holdKey, Records } from "./records.ts";
import type { Replicator } from "./replicator.ts";

/** The blobs of files and pushed images, which a snapshot names and does not contain. */
export interface HeldBlobs {
  list(): Promise<readonly ContentHash[]>;
  /** Fetches all of a blob before it yields the first byte. */
  read(hash: ContentHash, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** The value that an entry of a snapshot refers to, if it is stored as a blob. */
  largeValue?(entry: RestoredEntry, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** Verifies and replicates a blob for a snapshot that is about to be restored. It is held until that restore, or the end of the lease. */
  put(hash: ContentHash, chunks: AsyncIterable<Uint8Array>, lease: LeaseId): Promise<void>;
  /** The images with these digests that the cluster lacks, and the `records` of a snapshot have. */
  lostImages?(digests: ReadonlySet<string>, records: ReadonlyMap<string, string>): Promise<readonly LostImage[]>;
}

const restoreHolder = "restore";

export function heldBlobs(
  node: ContentNode,
  catalog: PrivateCatalog,
  replicator: Replicator,
  repositories: Repositories,
): HeldBlobs {
  return {
    lostImages: (digests, records) => lostImages(repositories, digests, records),
    async list() {
      const holds = (await new Records(catalog).list("hold/")).map(({ key }) => key.split("/"));
      const named = holds.filter(([, , holder]) => holder !== "value" && holder !== restoreHolder);
      return [...new Set(named.map(([, hash]) => hash as ContentHash))];
    },
    async *read(hash, signal) {
      await node.fetch(hash, { signal });
      yield* node.read(hash, { signal });
    },
    async largeValue(entry, signal) {
      const blob = referenceOf(entry);
      if (blob === undefined) return undefined;
      const chunks: Uint8Array[] = [];
      for await (const chunk of this.read(blob.hash, signal)) chunks.push(Buffer.from(chunk));
      return Buffer.concat(chunks);
    },
    async put(hash, chunks, lease) {
      const writer = await node.writer();
      try {
        for await (const chunk of chunks) await writer.write(chunk);
        await writer.commit(hash);
        const hold = { key: Buffer.from(holdKey(hash, restoreHolder)), value: Buffer.from("{}"), lease };
        await replicator.publish([hash], "spread", () =>
          catalog.txn({ compare: [], then: [{ type: "put", ...hold }], else: [] }),
        );
      } finally {
        await writer.close();
      }
    },
  };
}
