import type { MessagePort } from "node:worker_threads";
import type {
  AgentCall,
  AgentFrame,
  ClusterAccess,
  ClusterNode,
  ClusterNodes,
  FabricStrategy,
  FacePlugin,
  FaceUser,
  Formation,
  Leases,
  MembershipView,
  Metrics,
  NodeId,
  PrivateCatalog,
  ServerCertificate,
  WatchBatch,
} from "@revoada/fabric";
import type { OverviewCall } from "./forwarded-overview.ts";
import type { Portable, PortableFields } from "./portable.ts";
import type { Task, TaskServices } from "./task.ts";

export type PluginSource = NonNullable<FacePlugin["source"]>;

/** The other end of a task's channel, which the node posts to the thread. */
export interface TaskPort {
  readonly port: MessagePort;
  /** The catalog's revision, in shared memory: a message for each write would wake the thread. */
  readonly revision: BigInt64Array;
  /** The anchor of the node's `ClusterClock`, in shared memory. */
  readonly clockAnchor: BigInt64Array | undefined;
}

/** What tasks read synchronously. It is never older than the answers and events that they have received. */
export interface NodeState {
  readonly formation: Formation;
  readonly membership: MembershipView;
  readonly nodes: readonly ClusterNode[];
  readonly leader: NodeId | undefined;
  readonly strategy: FabricStrategy;
}

/** The calls of the node to a thread as a whole. */
export interface ThreadApi {
  ping(): void;
  collectGarbage(): Promise<void>;
  /** Imports a part of a face. */
  preload(source: PluginSource, part: "serve" | "controller"): Promise<void>;
  preloadModule(url: string): Promise<void>;
}

/** The calls of a thread as a whole to the node. */
export interface ThreadOwnerApi {
  ignoredDefect(reason: string, error: Portable): void;
}

/** The calls of the node to one task. */
export interface TaskApi {
  run(task: Task<PluginSource>): Promise<void>;
  stateChanged(state: NodeState): void;
  accessChanged(): void;
  /** The task confirms `bytes` once it has consumed the batch. */
  deliver(watch: number, batch: WatchBatch, bytes: number): void;
}

/** How far a watch may be ahead of its consumer. Beyond it, the catalog sees a slow consumer. */
export const watchWindowBytes = 1_048_576;

type WatchRequest = Omit<Parameters<PrivateCatalog["watch"]>[0], "signal" | "ignores" | "matchesKey">;

/** The calls of a task to the node. The task numbers its watches, servers and streams. */
export interface NodeApi
  extends
    Pick<PrivateCatalog, "get" | "range" | "txn">,
    Required<Pick<ClusterNodes, "order" | "checkOrder">>,
    Required<Omit<ClusterAccess, "serverCertificate" | "onChange">>,
    Required<Pick<TaskServices, "onFace">>,
    Omit<Metrics, "beforeRead"> {
  /** Delivers batches until the watch ends. */
  watch(watch: number, request: WatchRequest): Promise<void>;
  confirm(watch: number, bytes: number): void;
  askSpace(owner: string, request: Uint8Array, timeoutMs: number | undefined): Promise<Uint8Array>;
  listLeases: Leases["list"];
  overview: OverviewCall;
  serverCertificate(names: readonly string[], server: number | undefined): Promise<ServerCertificate>;
  serverStopped(server: number): void;
  openStream(stream: number, node: NodeId, call: AgentCall, user: FaceUser): Promise<void>;
  sendFrame(stream: number, frame: AgentFrame): Promise<void>;
  receiveFrame(stream: number): Promise<AgentFrame | undefined>;
  closeStream(stream: number): Promise<void>;
  /** Entries for the audit log, one per line. */
  audit(lines: string): void;
  log(level: "debug" | "info" | "warn" | "error", message: string, fields: PortableFields): void;
}
