import type {
  Address,
  Attestor,
  Catalog,
  Clock,
  Committed,
  Consensus,
  DiskRoom,
  Duty,
  FabricError,
  Face,
  FaceFactory,
  FormatRegistry,
  Genesis,
  Hash,
  Leadership,
  Logger,
  MachineStore,
  Membership,
  Metrics,
  NodeId,
  NodePolicy,
  Random,
  StoreId,
  SpaceStatus,
  SubMachine,
  Transport,
  WaitOptions,
} from "@revoada/fabric";
import type { Policy } from "@revoada/topology";
import type { ClusterDeclaration } from "./declaration.ts";

/** Arguments of a consensus factory. */
export interface ConsensusParts {
  readonly declaration: ClusterDeclaration;
  readonly genesis: Genesis;
  readonly transport: Transport;
  /** True on the founder's first start: the log begins with the founder as the only voter. */
  readonly founding: boolean;
  /** How long this node should let the other voters campaign first. */
  readonly campaignDelayMs?: number;
  /** The probable leader, for nodes without a replica. */
  readonly leaderHint: () => NodeId | undefined;
  /** False for nodes whose token keeps them from ever having a vote: nothing that a leader or a candidate sends is to be taken of them. */
  readonly mayLead: (peer: NodeId) => boolean;
  /** False for a command that a node may not hand to the leader. */
  readonly mayPropose: (peer: NodeId, command: Uint8Array) => boolean;
}

/** Arguments of a membership factory. */
export interface MembershipParts {
  readonly declaration: ClusterDeclaration;
  readonly genesis: Genesis;
  readonly transport: Transport;
  /** The initial gossip keys. */
  readonly keys: ReadonlyMap<string, string>;
  /** Which nodes are members: gossip from or about others is dropped. */
  readonly isKnown: (id: NodeId) => boolean;
  /** Known peers, with or without addresses. */
  readonly peers: () => readonly NodeId[];
}

/** Arguments of a catalog factory. */
export interface CatalogParts {
  readonly store: MachineStore;
  readonly propose: (
    command: Uint8Array,
    options: {
      readonly signal?: AbortSignal;
      readonly timeoutMs?: number;
      readonly brief?: boolean;
      readonly needs?: "leases";
      readonly isBatch?: boolean;
      readonly isFingerprinted?: boolean;
      readonly isHinted?: boolean;
      readonly isForSpace?: boolean;
      readonly isForSpaceTrees?: boolean;
      readonly isTimedRestore?: boolean;
    },
  ) => Promise<Uint8Array>;
  /** The catalog's optional commands. A cluster allows them all, except hints on a node with a role limit. */
  readonly mayBatch?: () => boolean;
  readonly mayFingerprint?: () => boolean;
  readonly mayHint?: () => boolean;
  readonly mayUseSpaces?: () => boolean;
  readonly mayUseSpaceTrees?: () => boolean;
  readonly mayTimeRestores?: () => boolean;
  readonly diskRoom?: () => DiskRoom;
  /** What a value counts towards the bound of history, if it may refer to a blob. */
  readonly valueBytes?: (value: Uint8Array) => number;
  readonly logStatus?: () => SpaceStatus["log"];
  /** Determines which node expires leases. */
  readonly leadership: Leadership;
  readonly readBarrier: (options: { readonly signal?: AbortSignal }) => Promise<void>;
  /** Milliseconds since this replica last knew itself current. */
  readonly ageMs: () => number;
}

/** A catalog that a cluster serves. */
export interface ServedCatalog extends Catalog, Disposable {
  /** On the leader, answers a lease request that another replica sent with `Leadership.ask`. */
  answerLease(request: Uint8Array, options: WaitOptions): Promise<Uint8Array>;
}

/** A catalog's deterministic state machine and its front end, which share the store. */
export interface CatalogLayer {
  readonly machine: SubMachine;
  /** Disposed of when the cluster shuts down. */
  create(parts: CatalogParts): ServedCatalog;
}

/** Arguments of {@link ClusterLayers.serveFace}. */
export interface ServeFaceParts {
  readonly transport: Transport;
  readonly face: Face;
  /** For peers with a role limit, which must not be served `face` if there is a `nodePolicy`. */
  readonly limits?: {
    readonly catalogFor: (peer: NodeId) => Catalog;
    readonly isRestricted: (peer: NodeId) => boolean;
    /** False while this node has no current replica, and so does not know who is restricted. */
    readonly isCurrent: () => boolean;
  };
}

/** The implementations that a cluster is composed of. Factories are called at start, in order, and never at construction. */
export interface ClusterLayers {
  readonly attestor: Attestor;
  readonly clock: Clock;
  readonly random: Random;
  readonly origin: () => ClusterOrigin | Promise<ClusterOrigin>;
  readonly store: () => MachineStore | Promise<MachineStore>;
  readonly transport: () => Transport | Promise<Transport>;
  /** Connects to an address once, to learn the key there or why there is none. Without it, newcomers are not dialled back. */
  readonly identify?: (
    address: Address,
    options: { readonly timeoutMs: number },
  ) => Promise<{ readonly peer: NodeId } | { readonly why: string }>;
  readonly membership: (parts: MembershipParts) => Membership;
  readonly consensus: (parts: ConsensusParts) => Consensus<Uint8Array, Uint8Array>;
  readonly catalog: () => CatalogLayer;
  /** A catalog that works on every node. Without it, nodes without a replica cannot read. */
  readonly sharedCatalog?: (parts: SharedCatalogParts) => Catalog & Disposable;
  readonly formats: FormatRegistry;
  /** Faces by the protocol that they speak. */
  readonly faces: readonly FaceFactory[];
  /** Checks and completes what the member's own `apply` is given, and resolves with the body to store. */
  readonly prepareBody?: ((input: Parameters<Face["apply"]>[0], catalog: Catalog) => Promise<Uint8Array>) | undefined;
  /** Carries out the member's own `apply` through `face`, for a host that has to read before it writes. Default: `face.apply`. */
  readonly apply?:
    | ((face: Face, catalog: Catalog, ...input: Parameters<Face["apply"]>) => ReturnType<Face["apply"]>)
    | undefined;
  /** Serves this node's face to peers; the returned function withdraws it. */
  readonly serveFace?: (parts: ServeFaceParts) => () => void;
  /**
   * Restricts nodes that join with a role limit: they propose nothing themselves, and reach the catalog only through this policy, which
   * `sharedCatalog` and `serveFace` must apply. Must be the same on every node. If absent, such nodes may read and write the whole catalog.
   */
  readonly nodePolicy?: NodePolicy;
  /** The face of a node that holds no replica. */
  readonly remoteFace?: (parts: RemoteFaceParts) => Face;
  /**
   * Decodes a declaration that was committed after the founding. Rejects if its topology is not installed; the node does not act on it then.
   * Built-in topologies only, if absent.
   */
  readonly declarations?: (bytes: Uint8Array) => Promise<ClusterDeclaration>;
  /** Called after this node has taken up another declaration. */
  readonly onDeclared?: (declaration: ClusterDeclaration) => void;
  /** How the formation loop decides, in order; the reactor's default policies if absent. Must be the same on every node. */
  readonly policies?: readonly Policy[];
  /**
   * Duties of masters beside `api` and `store`, which the cluster adds itself: `controllersDuty()`, and those of third parties. Must be the same on
   * every node. If absent there are no duties at all.
   */
  readonly duties?: readonly Duty[];
  /** Asked on the leader before a failed node is forgotten. A node with volumes stays a member. */
  readonly hasVolumes?: (node: NodeId) => Promise<boolean>;
  /** The room left on the disk that holds the log and the store. Without it a full disk shows only once a write fails. */
  readonly freeBytes?: () => Promise<number>;
  /** The size of that disk, as of the last call of `freeBytes`. Without it the reserve is 16 MiB. */
  readonly diskBytes?: () => number;
  /** Where this node has set aside a log that had forked, if it is still there. Health fails on every node until it is gone. Called every second. */
  readonly forkedLog?: () => string | undefined;
  /** This node's background tasks that keep failing. Health lists them on every node. Called every second. */
  readonly failingTasks?: () => readonly { readonly task: string; readonly error: string }[];
  /** Present if the node may start from an older state than clients have seen. The cluster then skips the revisions that they may know. */
  readonly rollback?:
    | {
        /** False if the files are merely a copy, which can cost writes only on a voter. */
        readonly isCertain: boolean;
        /** Called once the revisions are skipped, or need not be. Until then, every start must report the rollback. */
        onSettled(): void;
      }
    | undefined;
  /** Enables the periodic comparison of state hashes between replicas. */
  readonly stateCheck?: StateCheckSettings;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
}

/** Settings of the comparison of state hashes. */
export interface StateCheckSettings {
  /** The time between checks while this node leads. A check reads the whole store on every replica. */
  readonly intervalMs: number;
  /** Called once if a majority of the voters has another state. The node must stop and discard its store. */
  readonly onDiverged: (error: FabricError) => void;
}

/** How this node came to its cluster: it founded it, joined it, or restarts. */
export interface ClusterOrigin {
  readonly genesis: Genesis;
  readonly storeId: StoreId;
  /** This node's start, counted: newer than any before it. */
  readonly generation: number;
  readonly zone: string;
  /** The rack within the zone, if the node has one. */
  readonly rack?: string;
  readonly version: string;
  /** True on the founder's first start. */
  readonly founding: boolean;
  /** The version that upgrade migration compares. Default: the node's version. */
  readonly upgradeVersion?: string;
  /** True if the node leads, and does duties, only while no other can. */
  readonly voteOnly?: boolean;
  /** A sealed chain to start from, for nodes whose own log does not hold it: the admission that they were given. */
  readonly chain?: Uint8Array;
  /** The recoveries that the join token declared trusted. */
  readonly recoveries?: readonly Hash[];
}

/** Arguments of a remote face, which forwards calls to a node with a replica. */
export interface RemoteFaceParts {
  readonly transport: Transport;
  /** Nodes that hold a replica, the likely leader first. */
  readonly replicas: () => readonly NodeId[];
}

/** Arguments of a shared catalog factory. */
export interface SharedCatalogParts extends RemoteFaceParts {
  /** The catalog over this node's own replica. */
  readonly local: Catalog;
  /** What a peer is served instead of `local`. */
  readonly catalogFor?: (peer: NodeId) => Catalog;
  /** False on a restricted node: its writes must go to another replica, even if it holds one. */
  readonly writesLocally?: () => boolean;
  readonly holdsReplica: () => boolean;
  /** Calls the listener when `holdsReplica` may have changed, until the returned function is called. */
  readonly onReplicaChange: (listener: () => void) => () => void;
}

/** Proposes a command to the replicated state machine. */
export type Propose = (command: Uint8Array, options?: WaitOptions) => Promise<Committed<Uint8Array>>;
