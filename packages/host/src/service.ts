import type { ClusterKeys } from "@revoada/access";
import type { BackupContent, BackupKeys, Backups, BackupStatus, BackupVolumes } from "@revoada/backup";
import type {
  Address,
  AgentAccess,
  Auditor,
  Catalog,
  ClusterAccess,
  ClusterNodes,
  ContentRouter,
  Control,
  Duty,
  FacePlugin,
  NodeId,
  ObjectCatalog,
  Signer,
  Transport,
} from "@revoada/fabric";
import type { ClusterOperations } from "@revoada/formation";
import type { NodeEnvironment } from "./layers.ts";
import type { TaskRunner } from "./thread/task-runner.ts";

/** Something that runs on one node for as long as the node does. One value may serve several nodes and starts. */
export interface NodeService {
  readonly name: string;
  /** Called at each start, before the node has a cluster. Loads code and acquires nothing. A rejection fails the start. */
  create(): ServiceInstance | Promise<ServiceInstance>;
}

/** A service during one run of one node. */
export interface ServiceInstance {
  /** Called once the member runs, with or without a quorum. The result is disposed of when the node stops. */
  start(context: ServiceContext): AsyncDisposable | void;
  /** Work that it adds for the masters. */
  readonly duties?: readonly Duty[];
  /** Wraps the catalog of this node's replica (`local`), or the one that works without a replica too (`shared`). */
  wrapCatalog?<T extends Catalog>(catalog: T, which: "local" | "shared"): T;
  /** The size that a stored value stands for, if its wrapper keeps the data elsewhere. It counts towards the bound of history. */
  valueBytes?(value: Uint8Array): number;
  /** What it offers to the node and the other services. */
  readonly provides?: Provided;
  /** What is wrong now. Called for each `health`, `status` and scrape once the service has started, so it answers from memory. */
  problems?(): readonly ServiceProblem[];
}

/** Something that a person should know or repair. */
export interface ServiceProblem {
  /** One of a few fixed words, such as `backup`. It labels the line of `health`, and the metric `revoada_health_problems`. */
  readonly subject: string;
  /** One short sentence that stands alone, then the command that helps. */
  readonly message: string;
  /** True makes `revoada health` exit with 1. `/healthz` only names it, or load balancers would drop all nodes at once. */
  readonly failsHealth: boolean;
}

/** What services offer each other. */
export interface Provided {
  readonly programs?: NodePrograms;
  /** The blobs of pushed images and files. */
  readonly heldBlobs?: () => Promise<BackupContent>;
  readonly backups?: { open(): Promise<Backups>; status(): BackupStatus | undefined };
  /** The node's image registry: its configured addresses, and a URL on loopback that needs no token for pulls. */
  readonly registry?: { readonly addresses: readonly Address[]; url(): Promise<string> };
}

/** The programs of a node. */
export interface NodePrograms {
  /** Logs, commands and ports of pods, on whatever node they run. */
  readonly agents: AgentAccess;
  readonly podRange: string | undefined;
  /** The link for floating addresses, if the node was given one. */
  readonly addressInterface?: string | undefined;
  readonly diskReserveBytes: number | undefined;
  reports(): readonly RuntimeReport[];
  /** True if a program of this node may be using a PersistentVolumeClaim. */
  usesClaim?(claim: { readonly namespace: string; readonly name: string }): Promise<boolean>;
  /** Runs work while pods of this node are frozen. */
  readonly whileFrozen?: BackupVolumes["whileFrozen"];
  readonly checkFreezer?: BackupVolumes["checkFreezer"];
  networkPolicies?(): NetworkPolicyReport | undefined;
  /** The node stops and will come back. */
  prepareStop(): Promise<void>;
  /** Hands over what the node cannot once it has left. The result undoes that, in case the cluster refuses. */
  prepareLeave?(): Promise<() => void>;
  /** Stops all programs for good. Their volumes stay. */
  end(): Promise<void>;
}

/** The state of a runtime or of Service forwarding, as `status` shows it. */
export interface RuntimeReport {
  readonly name: string;
  readonly state: "running" | "starting" | "unused";
  /** The version or mode. */
  readonly detail?: string;
  readonly error?: string;
}

/** The state of NetworkPolicies on a node, as `status` shows it. */
export interface NetworkPolicyReport {
  /** `unknown` until the node has reached a quorum. Its earlier rules stay in force meanwhile. */
  readonly mode: "enforced" | "paused" | "unknown";
  /** How many the cluster has. Absent on a node that runs no pods. */
  readonly policies?: number;
  /** How many pods of this node they isolate. */
  readonly isolatedPods?: number;
  readonly problems: readonly string[];
}

/** The node that a service runs on. */
export interface ServiceContext extends NodeEnvironment {
  readonly node: {
    readonly id: NodeId;
    readonly name: string;
    /** The ids before its last key rotations. */
    readonly formerIds: readonly NodeId[];
    readonly addresses: readonly Address[];
    readonly advertise: Address | undefined;
    readonly adminListen: Address | undefined;
  };
  /** Signs as this node. Begin each message with a text that names its purpose, so that it is valid for no other. */
  readonly signer: Signer;
  /** 32 secret bytes for one purpose. They stay the same until the node's key is rotated. */
  readonly deriveKey: (purpose: string) => Uint8Array;
  /** The data directory. */
  readonly directory: string;
  readonly cluster: ClusterOperations;
  readonly nodes: ClusterNodes;
  readonly access: ClusterAccess &
    Pick<ClusterKeys, "serverCertificate" | "issuePodToken" | "isCurrentToken" | "shareNames" | "onChange">;
  /** The encryption keys, on a master. */
  readonly keys: BackupKeys;
  readonly transport: Transport;
  /** Finds nothing unless a discovery source has a DHT. */
  readonly dht: ContentRouter;
  /** The methods of the control socket. */
  readonly control: Control;
  readonly faces: readonly FacePlugin[];
  /** Encrypts and decrypts Secrets. Calls wait while another machine may have taken this node's name. */
  readonly catalog: Catalog;
  /** The objects of that catalog. Only `get` decrypts. */
  readonly objects: ObjectCatalog;
  readonly provided: Provided;
  /** All that was recorded through `metrics`, in Prometheus' text format. */
  readonly renderMetrics: () => string;
  /** Records the calls that a service answers, under a name. Undefined on a node without an audit log. */
  readonly auditor: (name: string) => Auditor | undefined;
  /** Runs the built-in controllers and those of faces. Not for other services. */
  readonly tasks: TaskRunner;
  /** Aborts once the services have stopped. */
  readonly signal: AbortSignal;
}
