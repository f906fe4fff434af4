/** What nodes gossip about floating addresses, and who should hold one. It only orders the attempts: the claim decides. */
import type { ClusterNode } from "@revoada/fabric";
import type { Claim } from "./claim.ts";

/** A digit for each address of the pool: 0 if the node cannot hold it, {@link fullScore} if its APIs and its forwarding work. */
export const scoresKey = "addresses.scores";
/** A letter of {@link states} for each address of the pool. */
export const statesKey = "addresses.states";
/** Why the node cannot hold or serve addresses: lines of a position in the pool and a text. */
export const problemsKey = "addresses.problems";
/** A digit for each address of the pool: the index in {@link outlooks} of what visitors would find on the node. */
export const outlooksKey = "addresses.outlooks";
export const outlooks = ["served", "doubtful", "unreachable"] as const;
export type Outlook = (typeof outlooks)[number];
/** The node's own addresses on the links of the pool, separated by spaces. */
export const linksKey = "addresses.links";
/** The end of the problem of a holder whose named link is in another subnet. */
export const unrouted = "is outside the link's subnet, and not routed to it";
const maxValueBytes = 512;
export const fullScore = 9;
/** How many nodes watch each holder. */
const maxSuccessors = 2;
const maxNamedNodes = 3;

export const states = { idle: "-", held: "h", unleased: "u", conflict: "c", unwitnessed: "w", failed: "f" } as const;
export type AddressState = keyof typeof states;

type Gossiper = Pick<ClusterNode, "facts">;

export function scoreOf({ facts }: Gossiper, position: number): number {
  return Number(facts.get(scoresKey)?.[position]) || 0;
}

export function outlookOf({ facts }: Gossiper, position: number): Outlook {
  return outlooks[Number(facts.get(outlooksKey)?.[position])] ?? "served";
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

function problemOf({ facts }: Gossiper, position: number): string | undefined {
  const find = (at: string): string | undefined =>
    new RegExp(`^${at} ([ -~]+)`, "m").exec(facts.get(problemsKey) ?? "")?.[1];
  return find(String(position)) ?? find("[*]");
}

/** The node that has the claim and says that it has the address. */
export function holderAt(
  position: number,
  claim: Claim | undefined,
  alive: readonly ClusterNode[],
): ClusterNode | undefined {
  return alive.find((one) => one.name === claim?.holder && hasState(one, position, "held", "unleased"));
}

/** What is wrong on the holder, or why there is none. */
export function problemAt(
  position: number,
  holder: ClusterNode | undefined,
  alive: readonly ClusterNode[],
  hasLeader = true,
): string | undefined {
  const textOf = (node: ClusterNode): string => problemOf(node, position) ?? "see its status";
  const told = (node: ClusterNode): string => `${node.name}: ${textOf(node)}`;
  if (holder !== undefined) return problemOf(holder, position) && told(holder);
  const hindered = alive.find((one) => hasState(one, position, "conflict", "unwitnessed", "failed"));
  if (hindered !== undefined) return told(hindered);
  if (alive.some((one) => scoreOf(one, position) > 0))
    return hasLeader ? "waiting for a node to take it" : "waiting for a node to take it, which needs a quorum";
  const byProblem = Map.groupBy(alive.slice(0, maxNamedNodes), textOf);
  return [...byProblem].map(([text, nodes]) => `${nodes.map(({ name }) => name).join(", ")}: ${text}`).join("; ");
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
