import type { ClusterNode, NodeId, NodeRecord, PlacementStrategy, Revision } from "@revoada/fabric";
import type { SessionTimings } from "@revoada/fabric/internal";
import { unreachableTaint } from "../../contract/node-problems.ts";
import type { NodePatience } from "../../contract/patience.ts";
import { runtimeProblemOf } from "../../contract/registered-node.ts";
import type { NodeSession, PodClaim } from "../../contract/session.ts";
import type { Node, Taint } from "../../types/core.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { KnownKinds } from "./known-kinds.ts";
import type { ObjectIndex } from "./object-index.ts";

/** A member of the formation, with its liveness. */
export interface ClusterMember {
  readonly id: NodeId;
  readonly name: string;
  /** Gossip holds it alive, and it has not lost its session. */
  readonly isAlive: boolean;
  /** Its daemon runs, but has taken no new session in time. */
  readonly hasLostSession?: boolean;
  /** It has announced that its agent runs. */
  readonly hasAgent?: boolean;
  readonly addresses: readonly string[];
  readonly zone: string;
  readonly rack?: string;
  readonly version: string;
  readonly record: NodeRecord | undefined;
  /** Whether it is there only for its vote. Undefined until gossip has heard it. */
  readonly isVoteOnly?: boolean | undefined;
  /** The ports of its faces. */
  readonly apiPorts?: readonly number[];
  /** The text of the floating addresses that it could hold. */
  readonly addressOffer?: string | undefined;
  /** Why the node cannot start pods, by its own report. */
  readonly notReady?: string | undefined;
  /** The only runtime that `notReady` concerns. */
  readonly notReadyRuntime?: string | undefined;
  /** What its disk is short of, by its own report. */
  readonly diskPressure?: string | undefined;
  /** How little memory it has left, by its own report. */
  readonly memoryPressure?: string | undefined;
  /** Why probes blame it for a failing pod network. */
  readonly networkFault?: string | undefined;
  /** True if not even its own pods reach each other. */
  readonly dropsLocally?: boolean | undefined;
  /** How long its pods stay through that fault. */
  readonly networkWaitMs?: number | undefined;
}

/** The value of a private key. Its revision is 0 until it is written. */
export interface Known<Value> {
  readonly value: Value;
  readonly revision: Revision | 0;
}

/** The input of all controllers. */
export interface ClusterView {
  readonly index: ObjectIndex;
  readonly kinds: KnownKinds;
  /** By name. */
  readonly members: ReadonlyMap<string, ClusterMember>;
  /** The wall time at which this process saw each node become unreachable or removed. */
  readonly silentSinceMs: ReadonlyMap<string, number>;
  /** By the node's name. */
  readonly sessions: ReadonlyMap<string, Known<NodeSession>>;
  /** By node id: why the pods of a member that is not alive stay in place. */
  readonly silences: ReadonlyMap<NodeId, ClusterNode["silence"]>;
  /** The monotonic time since which this process has seen each node without a session. */
  readonly sessionlessSinceMs: ReadonlyMap<string, number>;
  /** By the node's name: what it has recorded of its singletons' patience. */
  readonly patience: ReadonlyMap<string, Known<NodePatience>>;
  readonly sessionTimings: SessionTimings;
  /** By the pod's uid. */
  readonly claims: ReadonlyMap<string, Known<PodClaim>>;
  /** False after a restore, while nodes may still rely on sessions that the backup lacks. */
  readonly areSessionsComplete: boolean;
  /** Terminating namespaces whose passive objects are loaded into the index, a page at a time. */
  readonly loadedNamespaces: ReadonlyMap<string, "partly" | "fully">;
  readonly placement: PlacementStrategy;
  /** True in a prediction, where no node answers requests for images. */
  readonly isDryRun?: boolean;
  /** How long an Event is kept, if not for the default time. */
  readonly eventKeepMs?: number | undefined;
  /** The certificate of the cluster's authority, as PEM, once it is known. */
  readonly certificateAuthority: string | undefined;
  /** The previous versions of objects that were overwritten without a uid, by `refText`. */
  readonly overwritten: ReadonlyMap<string, KubernetesObject>;
}

/**
 * `restarting`: without a daemon for now, with its pods running or not known to be gone. `lost`: a member that is dead, has lost its session, or cannot manage its pods.
 * `removed`: not a member.
 */
export type NodeStanding = "alive" | "restarting" | "lost" | "removed";

/** Unknown names count as removed. */
export function standingOf(view: ClusterView, node: string, wallMs: number): NodeStanding {
  const member = view.members.get(node);
  if (member === undefined) return "removed";
  if (runtimeProblemOf(view.index.usable({ kind: "Node", name: node })) !== undefined) return "lost";
  if (member.isAlive) return "alive";
  const silence = view.silences.get(member.id);
  // What an earlier holder of the duty has decided stands, so that tolerations keep counting.
  const isDecided = silence === "undecided" && taintOf(view, node, unreachableTaint) !== undefined;
  if (silence !== undefined && !isDecided) return "restarting";
  const session = view.sessions.get(node);
  return session !== undefined && (session.value.backByMs ?? 0) > wallMs ? "restarting" : "lost";
}

/** True if the node's session has provably ended, so that only singletons with patience may still run. */
export function hasSessionEnded(view: ClusterView, node: string): boolean {
  return view.areSessionsComplete && !view.sessions.has(node);
}

/** A node's taint with this key. */
export function taintOf({ index }: ClusterView, node: string, key: string): Taint | undefined {
  const found: Node | undefined = index.get({ kind: "Node", name: node })?.object;
  const taints = found?.spec?.taints;
  // A Node that was applied without the Kubernetes API is not validated.
  return Array.isArray(taints) ? (taints as readonly (Taint | undefined)[]).find((one) => one?.key === key) : undefined;
}
