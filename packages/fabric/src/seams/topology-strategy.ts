import type { Assignment, Candidate } from "../formation/formation.ts";
import type { NodeId } from "../ids.ts";

/** A mismatch between an assignment and the topology's shape. */
export interface TopologyViolation {
  readonly code: string;
  readonly message: string;
}

/**
 * Decides the roles of a cluster's nodes. Pure: same input, same output; no clock, no randomness, no state.
 *
 * Which nodes vote follows from the roles and the strategy's `quorumSize`: masters first, then arbiters, and none that `mayVote` refuses.
 */
export interface TopologyStrategy {
  readonly name: string;
  /** How many eligible nodes the first shape needs. */
  readonly minNodes: number;
  /** How many masters the shape has with `eligible` nodes. */
  targetMasters(eligible: number): number;
  /** The roles for these nodes. Keeps nodes in their roles where possible. Nodes left out stand by. */
  assign(eligible: readonly Candidate[]): Assignment;
  /** The shape after `lost` are gone; `survivors` are the eligible ones. Never gives a lost node a role. */
  reactToLoss(current: Assignment, lost: ReadonlySet<NodeId>, survivors: readonly Candidate[]): Assignment;
  /**
   * False if this node must not take a seat beside `voters`, of `seats` in all; absent: any node may. Asked for new voters only; `voters` includes
   * dead ones that still have their seats. A seat that no node may take stays with its holder, and the cluster forms only once every seat can be
   * taken.
   */
  mayVote?(candidate: Candidate, voters: readonly Candidate[], seats: number): boolean;
  /** Empty if the assignment is correct. */
  validate(assignment: Assignment): readonly TopologyViolation[];
}

/** The parameters for creating a package's topology. */
export interface TopologyPackageOptions {
  /** The name of the topology in the declaration: that of the package, with its parameters as given. */
  readonly name: string;
  /** Number of eligible nodes that the first shape needs. If absent, the topology chooses. */
  readonly minNodes?: number;
  /** The parameters after the `?` of the name. They are part of the declaration, so joining nodes adopt them. */
  readonly parameters: ReadonlyMap<string, string>;
}

/**
 * What a package exports whose name may be given as a topology, as in `revoada up --topology @example/three-regions?eu=2&us=2&ap=1`.
 *
 * @example
 * ```ts
 * export const topology: TopologyPackage["topology"] = ({ name, minNodes = 3, parameters }) => ...;
 * ```
 */
export interface TopologyPackage {
  /** Makes the topology. Throws `FABRIC_INVALID_VALUE` for parameters that it cannot honour. */
  topology(options: TopologyPackageOptions): TopologyStrategy;
}
