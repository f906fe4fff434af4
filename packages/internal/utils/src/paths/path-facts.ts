import type { NodeId } from "@revoada/fabric";

/** The gossip key of a node's results. */
export const pathsKey: string = "paths";

const version = "1";
const outcomes = ["works", "down", "silent", "refused", "rejected", "small-only"] as const;

/**
 * What a voter has found out about its path to another.
 *
 * - `works`: small and full-size requests are answered.
 * - `down`: there is no answer, and no sign that the path is at fault: gossip holds the other dead, or no voter answers.
 * - `silent`: packets are lost.
 * - `refused`: connections are refused.
 * - `rejected`: connections are accepted, but requests fail.
 * - `small-only`: only small requests are answered.
 */
export type ProbeOutcome = (typeof outcomes)[number];

/** Whole ids of eight voters would not fit into a gossiped value. */
function entryOf(id: NodeId, outcome: ProbeOutcome): string {
  return `${id.slice(-12)}=${outcome}`;
}

/** The value of {@link pathsKey}. Paths that are not known are left out. */
export function encodePaths(results: ReadonlyMap<NodeId, ProbeOutcome>): string {
  const entries = [...results].map(([id, outcome]) => entryOf(id, outcome));
  return [version, ...entries.toSorted()].join(" ");
}

/** Undefined if the facts say nothing of that node that this release understands. */
export function outcomeIn(facts: ReadonlyMap<string, string>, to: NodeId): ProbeOutcome | undefined {
  const [given, ...entries] = facts.get(pathsKey)?.split(" ") ?? [];
  if (given !== version) return undefined;
  return outcomes.find((outcome) => entries.includes(entryOf(to, outcome)));
}
