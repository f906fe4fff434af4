/** Whom a node probes. The cost of a round does not grow with the cluster. */
import type { PodPaths } from "@revoada/workload/internal/objects";

/** Up to seven nodes, that is every pair. */
const maxNeighbours = 6;
const maxFollowed = 8;

export interface TargetChoice {
  readonly self: string;
  /** The live nodes that answer probes, in the order of their pod ranges after this node's. */
  readonly peers: readonly string[];
  readonly paths: Pick<PodPaths, "accusersOf">;
  /** Voters check what others report, because the word of workers alone moves nothing. */
  readonly isVoter: boolean;
  readonly round: number;
  isSuspect(peer: string): boolean;
}

/** The results for `steady` are gossiped. `visited` is another node in each round, and becomes steady if it does not answer. */
export function chooseTargets(choice: TargetChoice): Record<"steady" | "visited", readonly string[]> {
  const { self, peers, paths, isVoter, round } = choice;
  const others = peers.slice(maxNeighbours);
  const accusers = paths.accusersOf(self);
  const followed = new Set([
    ...others.filter((peer) => choice.isSuspect(peer)),
    ...others.filter((peer) => accusers.includes(peer) || (isVoter && paths.accusersOf(peer).length > 0)),
  ]);
  const steady = [...peers.slice(0, maxNeighbours), ...followed.values().take(maxFollowed)];
  const next = others[round % others.length];
  return { steady, visited: next === undefined || steady.includes(next) ? [] : [next] };
}
