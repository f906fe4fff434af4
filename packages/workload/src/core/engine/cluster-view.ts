import type { NodeId, NodeRecord, PlacementStrategy, Revision } from "@revoada/fabric";
import type { NodeSession, PodClaim } from "../../contract/session.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { ObjectIndex } from "./object-index.ts";

/** A member of the formation, as the failure detector and the formation tell of it. */
export interface ClusterMember {
  readonly id: NodeId;
  readonly name: string;
  readonly isAlive: boolean;
  readonly addresses: readonly string[];
  readonly zone: string;
  readonly rack?: string;
  readonly version: string;
  readonly record: NodeRecord | undefined;
}

/** A private key of this package, as it is known; its revision is 0 until it is written. */
export interface Known<Value> {
  readonly value: Value;
  readonly revision: Revision | 0;
}

/** Everything that controllers decide from. */
export interface ClusterView {
  readonly index: ObjectIndex;
  /** By name. */
  readonly members: ReadonlyMap<string, ClusterMember>;
  /** Since when nodes are silent or removed, by name: the wall clock's time at which this process noticed. */
  readonly silentSinceMs: ReadonlyMap<string, number>;
  /** By the node's name. */
  readonly sessions: ReadonlyMap<string, Known<NodeSession>>;
  /** By the pod's uid. */
  readonly claims: ReadonlyMap<string, Known<PodClaim>>;
  /**
   * False for as long as a missing session proves nothing, because a backup was restored: sessions that it did not hold may still be counted on by their nodes.
   */
  readonly areSessionsComplete: boolean;
  /** Terminating namespaces whose passive objects have been loaded into the index. */
  readonly loadedNamespaces: ReadonlySet<string>;
  readonly placement: PlacementStrategy;
  /** The certificate of the cluster's authority, as PEM, once it is known. */
  readonly certificateAuthority: string | undefined;
  /** What objects without a uid took the place of, by their reference as a text. */
  readonly overwritten: ReadonlyMap<string, KubernetesObject>;
}

/**
 * `alive`. `restarting`: its daemon is expected back, and its pods run on. `lost`: it is dead, and may come back. `removed`: it is no member any more.
 */
export type NodeStanding = "alive" | "restarting" | "lost" | "removed";

/** How a node stands. Nodes that no member ever stood for count as removed. */
export function standingOf(view: ClusterView, node: string, wallMs: number): NodeStanding {
  const member = view.members.get(node);
  if (member === undefined) return "removed";
  if (member.isAlive) return "alive";
  const session = view.sessions.get(node);
  return session !== undefined && (session.value.backByMs ?? 0) > wallMs ? "restarting" : "lost";
}

/** True where no program of this node that must not run twice can still run: its session has ended. */
export function hasSessionEnded(view: ClusterView, node: string): boolean {
  return view.areSessionsComplete && !view.sessions.has(node);
}
