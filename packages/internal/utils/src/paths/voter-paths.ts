import { type ClusterNode, type ClusterNodes, type NodeId, replicasOf } from "@revoada/fabric";
import { outcomeIn, type ProbeOutcome } from "./path-facts.ts";

/** Where paths are read from. */
export type PathNodes = Pick<ClusterNodes, "list" | "formation">;

/** The direct path from one voter to another. */
export interface VoterPath {
  readonly from: NodeId;
  readonly to: NodeId;
  /** A path between live voters `fails` only once it has done so for some time. Until then it is `unknown`. */
  readonly result: "works" | "fails" | "unknown";
  /** The likely cause of a failure, or why the result is not known. */
  readonly cause?: string;
}

/** Two live voters that do not reach each other. */
export interface CutPair {
  readonly nodes: readonly [ClusterNode, ClusterNode];
  readonly cause: string;
}

const causes: Readonly<Record<Exclude<ProbeOutcome, "works" | "down">, string>> = {
  silent: "packets to the peer port are lost; check firewalls and routes",
  refused: "connections to the peer port are refused; check firewalls and the advertised addresses",
  rejected: "the peer port accepts connections, but requests fail; check the MTU, and what else has that address",
  "small-only": "small packets pass and full-size ones are lost; check the MTU",
};

function judge(from: ClusterNode | undefined, to: ClusterNode | undefined): Pick<VoterPath, "result" | "cause"> {
  if (from === undefined || to === undefined) return { result: "unknown", cause: "a voter is being replaced" };
  if (!from.isAlive) return { result: "unknown", cause: `${from.name} is down or cut off` };
  const outcome = outcomeIn(from.facts, to.id);
  if (!to.isAlive) {
    const hasFailed = outcome !== undefined && outcome !== "works";
    return { result: hasFailed ? "fails" : "unknown", cause: `${to.name} is down or cut off` };
  }
  if (outcome === undefined || outcome === "down") return { result: "unknown", cause: "probes have no result yet" };
  return outcome === "works" ? { result: "works" } : { result: "fails", cause: causes[outcome] };
}

/** One entry for each ordered pair of voters. Needs no quorum. */
export function voterPaths(nodes: PathNodes): readonly VoterPath[] {
  const voters = replicasOf(nodes.formation(), "voter");
  const listed = new Map(nodes.list().map((node) => [node.id, node]));
  return voters.flatMap((from) =>
    voters.filter((to) => to !== from).map((to) => ({ from, to, ...judge(listed.get(from), listed.get(to)) })),
  );
}

/** The pairs of live voters whose path fails in either direction, each once and ordered by name. */
export function cutPairs(nodes: PathNodes): readonly CutPair[] {
  const failing = voterPaths(nodes).filter(({ result }) => result === "fails");
  if (failing.length === 0) return [];
  const involved = new Set(failing.flatMap(({ from, to }) => [from, to]));
  const live = nodes
    .list()
    .filter(({ id, isAlive }) => isAlive && involved.has(id))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1));
  return live.flatMap((one, at) =>
    live.slice(at + 1).flatMap((other): CutPair[] => {
      const ends = [one.id, other.id];
      const cause = failing.find(({ from, to }) => ends.includes(from) && ends.includes(to))?.cause;
      return cause === undefined ? [] : [{ nodes: [one, other], cause }];
    }),
  );
}
