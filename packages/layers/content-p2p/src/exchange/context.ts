import type { Clock, ContentHash, ContentRouter, Logger, Metrics, NodeId, Random } from "@revoada/fabric";
import type { BlobStore } from "../store/blob-store.ts";
import type { Bans } from "./bans.ts";
import type { ContentTransport } from "./wire.ts";

/** What all downloads of a node share. */
export interface FetchContext {
  readonly store: BlobStore;
  readonly transport: ContentTransport;
  readonly routers: readonly ContentRouter[];
  readonly peers: (hash: ContentHash) => readonly NodeId[];
  readonly isNear: (peer: NodeId) => boolean;
  readonly bans: Bans;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
}
