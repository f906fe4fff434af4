import type { ReplicaKind, Role, TransitionVerb } from "../formation/formation.ts";
import type { Hash, NodeId } from "../ids.ts";

/** A block of the chain. Its seal proves all of this except `name`. */
export interface IncidentBlock {
  readonly height: number;
  readonly hash: Hash;
  /** The leader's clock when it proposed the change. */
  readonly timeMs: number;
  readonly verb: TransitionVerb;
  readonly node: NodeId;
  readonly name: string;
  readonly role?: Role | undefined;
  readonly replica?: ReplicaKind | undefined;
  readonly reason: string;
  /** The height of the seal that covers it. Absent until the voters have signed. */
  readonly sealHeight?: number | undefined;
}

/** A pod that was on the lost node, and what became of it. Observed, not signed. */
export interface IncidentProgram {
  readonly namespace: string;
  /** Of the Deployment, job or unit that the pod belongs to, else of the pod. */
  readonly name: string;
  readonly pod: string;
  /** Of a Compose project, whose name is the namespace: the name of the service. */
  readonly service?: string | undefined;
  /**
   * `answering`: it, or the pod that replaces it, is ready again, and the incident no longer waits for it. Only `check` says whether its app has
   * answered. `kept`: it was never replaced or seen to stop. `ended`: it has finished or was deleted, and nothing replaces it.
   */
  readonly state: "waiting" | "answering" | "kept" | "ended";
  /**
   * What the app of a ready pod did when it was asked. Absent if the recording node runs without the service `apps`.
   *
   * - `pending`: there is no result yet. The pod is `waiting`.
   * - `failed`: the app does not answer. The pod is `waiting`.
   * - `answered`: it answered at its URLs.
   * - `unchecked`: it was not asked, or no result came.
   * - `down-before`: it does not answer, and did not before the loss.
   */
  readonly check?: "pending" | "failed" | "answered" | "unchecked" | "down-before" | undefined;
  /** Why it waits, or why its app was not asked or does not answer. It quotes no output of a program. */
  readonly reason?: string | undefined;
  /** True if it waits for what only a person can do, unless the machine returns. */
  readonly needsPerson?: boolean | undefined;
  /** The pod that replaces it. */
  readonly replacement?: string | undefined;
  /** Where it runs, or is to run. */
  readonly node?: string | undefined;
  /** When it was reported ready. Only in the state `answering`. */
  readonly answeringMs?: number | undefined;
  /** The same time, also while the pod waits for its app. Only with `check`. */
  readonly readyMs?: number | undefined;
  /** When its app was first seen to answer after that. */
  readonly answeredMs?: number | undefined;
  /** If it went on with a standby copy of its volume: the most time for which writes were lost. */
  readonly lostWritesMs?: number | undefined;
}

/** A standby volume that went on with a copy, and lost writes. Observed, not signed. */
export interface IncidentVolume {
  /** Of its claim. */
  readonly namespace: string;
  readonly name: string;
  /** The new primary. */
  readonly node: string;
  readonly failedOverMs: number;
  /** The most time for which writes were lost. */
  readonly lostWritesMs: number;
}

/** The loss of a node or of the quorum, and its repair. Times are milliseconds since the epoch; one that no node observed is absent. */
export interface Incident {
  /** The same on every node. */
  readonly id: string;
  /** `volume`: volumes lost writes while their node did not count as lost, as during an ordered reboot or after damage to its copy. */
  readonly kind: "node" | "quorum" | "volume";
  /** `repairing` while a vote, a program, its app's answer or the quorum is missing. */
  readonly state: "repairing" | "over";
  /** What a person must do, each a sentence that ends in a command. Absent while the cluster repairs it alone. */
  readonly needs?: readonly string[] | undefined;
  /** True for what this node has seen and the cluster has not stored, as without a quorum. It may be this node that is cut off. */
  readonly isLocal?: boolean | undefined;
  /** The lost node as it was then, or the voters that the quorum lacked. */
  readonly nodes: readonly {
    readonly id: NodeId;
    readonly name: string;
    readonly role?: Role | undefined;
    readonly replica?: ReplicaKind | undefined;
  }[];
  /**
   * `closed`: its connections were closed. `silent`: its heartbeats ended. `stopped`: it announced a restart and stayed away. `disk`: it lost its data.
   * `session`: its daemon ran, but did not renew its session.
   */
  readonly cause?: "closed" | "silent" | "stopped" | "disk" | "session" | undefined;
  /** The node's last heartbeat, or when the quorum ended. */
  readonly lostMs?: number | undefined;
  /** When gossip declared the node dead, or the controllers took it for lost. */
  readonly noticedMs?: number | undefined;
  /** When the quorum or the session was back. The return of an evicted node is among the blocks. */
  readonly restoredMs?: number | undefined;
  /** What the formation or the quorum waits for. */
  readonly awaits?: string | undefined;
  /** The eviction, the moves of role and vote, and the node's return or removal. */
  readonly blocks: readonly IncidentBlock[];
  readonly programs: readonly IncidentProgram[];
  /** The node's volumes that have lost writes, whether or not they had pods. One may be added after the incident is over. */
  readonly volumes?: readonly IncidentVolume[] | undefined;
  /** Whether the cluster would have survived another loss when this one was over: the summary of a `RiskReport`. Added a moment later. */
  readonly nextLoss?: string | undefined;
  /** How many more pods the node had, of any namespace. */
  readonly omittedPrograms?: number | undefined;
}
