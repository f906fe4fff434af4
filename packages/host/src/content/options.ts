import type { Cluster } from "@revoada/cluster";
import type {
  Clock,
  ClusterAccess,
  ClusterNodes,
  ContentRouter,
  Logger,
  Metrics,
  Random,
  Transport,
} from "@revoada/fabric";
import type { NodeConfig } from "../../../../apps/node/src/config/config.ts";

export interface ContentServiceOptions {
  readonly cluster: Cluster;
  readonly nodes: ClusterNodes;
  readonly access: ClusterAccess;
  readonly transport: Transport;
  /** Finds nothing unless the node is configured with a DHT. */
  readonly dht: ContentRouter;
  readonly config: NodeConfig;
  /** The directory of the content store. */
  readonly directory: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
}
