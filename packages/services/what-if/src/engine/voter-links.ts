import type { NodeId } from "@revoada/fabric";
import { type CutPair, cutPairs, type VoterPath, voterPaths } from "@revoada/utils";
import type { Snapshot } from "../snapshot.ts";

/** Which voters reach each other. Raft needs one that reaches a majority; the others need not reach each other. */
export class VoterLinks {
  readonly #snapshot: Snapshot;
  readonly #cuts: readonly CutPair[];
  readonly #paths: readonly VoterPath[];

  constructor(snapshot: Snapshot) {
    const nodes = { list: () => snapshot.nodes, formation: () => snapshot.formation };
    this.#snapshot = snapshot;
    this.#cuts = cutPairs(nodes);
    this.#paths = voterPaths(nodes);
  }

  cutsAmong(voters: readonly NodeId[]): readonly CutPair[] {
    return this.#cuts.filter(({ nodes }) => nodes.every(({ id }) => voters.includes(id)));
  }

  /** Those of `voters` that are not known to be cut from `voter`. */
  reachedBy(voter: NodeId, voters: readonly NodeId[]): readonly NodeId[] {
    return voters.filter((other) => this.cutsAmong([voter, other]).length === 0);
  }

  /** The one that reaches the most, because a leader hands over to such a voter. Among equals the present leader stays. */
  likelyLeader(electable: readonly NodeId[], voters: readonly NodeId[]): NodeId | undefined {
    const merit = (id: NodeId): number => 2 * this.reachedBy(id, voters).length + Number(id === this.#snapshot.leader);
    return electable.toSorted((one, other) => merit(other) - merit(one))[0];
  }

  /** The paths of this leader that no probe has a result for. */
  unknowns(leader: NodeId, voters: readonly NodeId[]): readonly string[] {
    const nameOf = (id: NodeId): string | undefined => this.#snapshot.nodes.find((node) => node.id === id)?.name;
    return this.#paths
      .filter(({ from, to, result }) => from === leader && voters.includes(to) && result === "unknown")
      .map(({ from, to, cause }) => `whether ${nameOf(from)} reaches ${nameOf(to)}: ${cause}`);
  }
}
