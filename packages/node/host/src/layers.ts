import type { PeerFinderOptions } from "@revoada/discovery";
import type {
  Address,
  Attestor,
  Catalog,
  Clock,
  ClusterId,
  Consensus,
  Disk,
  FabricError,
  FaceFactory,
  FormatRegistry,
  Identity,
  Logger,
  LogStore,
  MachineStore,
  Membership,
  Metrics,
  NodeId,
  Random,
  Transport,
} from "@revoada/fabric";
import type { CatalogLayer, ConsensusParts, MembershipParts, SharedCatalogParts } from "@revoada/formation/internal";

/** What every layer and service is given. */
export interface NodeEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** Arguments of a transport. */
export interface TransportParts extends NodeEnvironment {
  /** The node's ed25519 seed. */
  readonly privateKey: Uint8Array;
  readonly listen: readonly Address[];
  /** Where peers were last seen. */
  readonly addresses: Iterable<readonly [NodeId, readonly Address[]]>;
}

/** Arguments of a log. */
export interface LogParts extends NodeEnvironment {
  /** The data directory. The log keeps its files in the folder `wal`. */
  readonly disk: Disk;
  /** The bytes of the cluster id. Absent while a founder has no cluster yet. */
  readonly groupId?: Uint8Array;
}

/** Arguments of a store. */
export interface StoreParts extends NodeEnvironment {
  readonly directory: string;
  /** Restarts the node. */
  readonly onDamage: (error: FabricError) => void;
}

/** Arguments of a node's membership. */
export interface NodeMembershipParts extends MembershipParts, NodeEnvironment {
  readonly attestor: Attestor;
  readonly generation: number;
  /** The addresses that this node advertises. */
  readonly addresses: () => readonly Address[];
  readonly addressesOf: (peer: NodeId) => readonly Address[];
}

/** Arguments of a node's consensus. */
export interface NodeConsensusParts extends ConsensusParts, Required<LogParts> {
  /** Called at the start, and after each failure of the log. */
  readonly logStore: () => LogStore;
  readonly leaseReads: boolean;
}

/** The implementations that a node is made of. The host closes what the factories return. */
export interface NodeLayers {
  readonly clock: Clock;
  readonly random: Random;
  readonly attestor: (identity: Identity) => Attestor;
  readonly transport: (parts: TransportParts) => Transport;
  /** Finds out which node listens on an address, for discovery and to dial a newcomer back. Belongs to the transport. */
  readonly identify: (parts: Omit<TransportParts, "listen" | "addresses">) => PeerFinderOptions["identify"];
  readonly log: (parts: LogParts) => LogStore;
  readonly store: (parts: StoreParts) => MachineStore | Promise<MachineStore>;
  /** Discards a closed store whose state has diverged, so that the next start refills it. */
  readonly discardStore: (directory: string) => void | Promise<void>;
  readonly membership: (parts: NodeMembershipParts) => Membership;
  readonly consensus: (parts: NodeConsensusParts) => Consensus<Uint8Array, Uint8Array>;
  readonly catalog: (parts: NodeEnvironment & { readonly clusterId: ClusterId }) => CatalogLayer;
  readonly sharedCatalog: (parts: SharedCatalogParts & NodeEnvironment) => Catalog & Disposable;
  /** The native face. It answers the cluster's verbs and the control socket, whichever face is declared. */
  readonly face: FaceFactory;
  /** The formats of the native face. */
  readonly formats: FormatRegistry;
}
