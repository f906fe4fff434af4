/** What nodes gossip about floating addresses, and who should hold one. It only orders the attempts: the claim decides. */
import type { ClusterNode } from "@revoada/fabric";
import type { Claim } from "./claim.ts";

/** A digit for each address of the pool: 0 if the node cannot hold it, {@link fullScore} if its APIs and its forwarding work. */
export const scoresKey = "addresses.scores";
/** A letter of {@link states} for each address of the pool. */
export const statesKey = "addresses.states";
/** Why the node cannot hold or serve addresses: lines of a position in the pool and a text. */
export const problemsKey = "addresses.problems";
const maxValueBytes = 512;
export const fullScore = 9;
/** How many nodes watch each holder. */
const maxSuccessors = 2;

export const states = { idle: "-", held: "h", unleased: "u", conflict: "c", unwitnessed: "w", failed: "f" } as const;
export type AddressState = keyof typeof states;

type Gossiper = Pick<ClusterNode, "facts">;

export function scoreOf({ facts }: Gossiper, position: number): number {
  return Number(facts.get(scoresKey)?.[position]) || 0;
}

export function hasState({ facts }: Gossiper, position: number, ...wanted: readonly AddressState[]): boolean {
  return wanted.some((state) => facts.get(statesKey)?.[position] === states[state]);
}

/** `general` stands for every position that is not listed. */
export function encodeProblems(
  general: string | undefined,
  problems: readonly (readonly [number, string | undefined])[],
): string {
  const lines = [["*", general], ...problems].flatMap(([at, text]) => (text === undefined ? [] : `${at} ${text}`));
  return lines
    .map((line) => line.replaceAll(/[^ -~]/g, " "))
    .join("\n")
    .slice(0, maxValueBytes);
}

export function problemOf({ facts }: Gossiper, position: number): string | undefined {
  const find = (at: string): string | undefined =>
    new RegExp(`^${at} ([ -~]+)`, "m").exec(facts.get(problemsKey) ?? "")?.[1];
  return find(String(position)) ?? find("[*]");
}

/** The nodes that can hold an address, the best first. Among equals each address starts at another node, which spreads the load. */
export function rankNodes<Node extends Gossiper>(
  nodes: readonly Node[],
  position: number,
  fitnessOf: (node: Node) => number,
): readonly Node[] {
  const able = nodes.filter((node) => scoreOf(node, position) > 0);
  const start = position % able.length;
  return [...able.slice(start), ...able.slice(0, start)].toSorted((a, b) => fitnessOf(b) - fitnessOf(a));
}

/** The turn of a node among those that may replace a claim; undefined if it has none. The holder always has one, as only it needs no witness. */
export function successorRank(
  ranked: readonly { readonly id: string }[],
  self: string,
  claim: Pick<Claim, "nodeId" | "released"> | undefined,
): number | undefined {
  const rank = ranked.filter(({ id }) => id === self || id !== claim?.nodeId).findIndex(({ id }) => id === self);
  if (rank < maxSuccessors) return rank < 0 ? undefined : rank;
  return claim?.nodeId === self && !claim.released ? maxSuccessors : undefined;
}
