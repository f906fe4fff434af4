import type { FabricStrategy } from "../declaration/strategy.ts";
import type { NodeId } from "../ids.ts";
import type { Genesis, Signer } from "./attestor.ts";
import type { Auditor } from "./audit.ts";
import type { Catalog } from "./catalog.ts";
import type { Clock, Random } from "./clock.ts";
import type { Consensus } from "./consensus.ts";
import type { ContentRouter } from "./content-store.ts";
import type { Control } from "./control.ts";
import type { FacePlugin } from "./face-plugin.ts";
import type { Logger, Metrics } from "./logger.ts";
import type { Membership } from "./membership.ts";
import type { ObjectCatalog } from "./objects.ts";
import type { ClusterAccess, ClusterNodes } from "./served-face.ts";
import type { ServiceKey } from "./service-key.ts";
import type { TopologyStrategy } from "./topology-strategy.ts";
import type { Address, Transport } from "./transport.ts";

/** This node's part in its cluster. */
export interface ServiceCluster {
  /** The active declaration. Read it when you use it: a switch replaces it. */
  readonly declaration: {
    readonly strategy: FabricStrategy;
    readonly topology?: Pick<TopologyStrategy, "name" | "minNodes">;
  };
  /** `founding` is true during the start that founded the cluster. */
  origin(): { readonly genesis: Genesis; readonly founding: boolean };
  /** For short facts about this node, which reach the others without a quorum. */
  gossip(): Membership;
  /** The catalog as it is stored: Secrets stay encrypted, and calls do not wait for this node's name. */
  catalog(): Catalog;
  /** A restricted node may read and write only what its own pods need. */
  rights(): { isRestricted(node: NodeId): boolean };
  replica(): {
    readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status" | "onChange">;
    holdsReplica(): boolean;
    /** True while the replica makes no progress, as when its disk is full or hangs. */
    isStalled(): boolean;
  };
}

/** The node that a service runs on. A service declares the members that it needs, as in `Pick<ServiceHost, "objects" | "logger">`. */
export interface ServiceHost {
  readonly node: {
    readonly id: NodeId;
    readonly name: string;
    /** The release that it runs. */
    readonly version: string;
    /** The ids before its last key rotations. */
    readonly formerIds: readonly NodeId[];
    readonly addresses: readonly Address[];
    readonly advertise: Address | undefined;
    /** Where visitors reach the machine: an IPv4 address, or `none`. Undefined if they come to the address that peers use. */
    readonly publicAddress?: string | undefined;
    readonly adminListen: Address | undefined;
  };
  /** The data directory. A service keeps its files in a folder with its own name. */
  readonly directory: string;
  /** Signs as this node. Begin each message with a text that names its purpose, so that it is valid for no other. */
  readonly signer: Signer;
  /** 32 secret bytes for one purpose. They stay the same until the node's key is rotated. */
  readonly deriveKey: (purpose: string) => Uint8Array;
  readonly cluster: ServiceCluster;
  readonly nodes: ClusterNodes;
  readonly access: ClusterAccess;
  readonly transport: Transport;
  /** Finds nothing unless a discovery source has a DHT. */
  readonly dht: ContentRouter;
  /** Encrypts and decrypts Secrets. Calls wait while another machine may have taken this node's name. */
  readonly catalog: Catalog;
  /** The objects of that catalog. Only `get` decrypts. */
  readonly objects: ObjectCatalog;
  readonly faces: readonly FacePlugin[];
  /** What a service of this node offers under a key, or undefined. A service that is listed later may not have started yet. */
  readonly service: <Api>(key: ServiceKey<Api>) => Api | undefined;
  /** The control socket. Prefer an instance's `methods`: what is registered here is audited by its name alone. */
  readonly control: Control;
  /** Records the calls that a service answers on a port of its own, under a name. Undefined on a node without an audit log. */
  readonly auditor: (name: string) => Auditor | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** All that was recorded through `metrics`, in Prometheus' text format. */
  readonly renderMetrics: () => string;
  /** Aborts once the services have stopped. */
  readonly signal: AbortSignal;
}
