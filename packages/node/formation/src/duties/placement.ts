import type { Formation, MembershipView, NodeId, NodeRecord } from "@revoada/fabric";
import { isVoteOnly } from "@revoada/fabric/internal";

/** `none`: may do no duty. `keeps`: continues its duties and takes no new singleton. `takes`: may do all. */
export type DutyStanding = "none" | "keeps" | "takes";

/**
 * A node's claim to duties: active masters first, then cordoned ones. A cordoned master that was evicted returns as a standby and is not promoted, so
 * such voters come last. Undefined if it has no claim.
 */
function tierOf(record: NodeRecord | undefined): number | undefined {
  if (record === undefined || record.replica === "none" || record.flags.includes("quarantined")) return undefined;
  const isCordoned = record.flags.includes("cordoned");
  if (record.state === "active" && record.role === "master") return isCordoned ? 1 : 0;
  return isCordoned && record.state === "standby" && record.replica === "voter" ? 2 : undefined;
}

type Gossip = Pick<MembershipView, "members">;

const noGossip: Gossip = { members: new Map() };

/**
 * The nodes with the best claim, which take free singletons. A vote-only node gives way to its equals, but not to a cordoned master: one of an earlier
 * release would leave the duty to it in turn.
 */
function takersOf({ nodes }: Formation, gossip: Gossip): readonly NodeId[] {
  let best = Infinity;
  for (const record of nodes.values()) best = Math.min(best, tierOf(record) ?? Infinity);
  const equals = [...nodes].filter(([, record]) => tierOf(record) === best).map(([id]) => id);
  const preferred = equals.filter((id) => !isVoteOnly(gossip, id));
  return preferred.length > 0 ? preferred : equals;
}

/** Whether a node may run duties. A cordoned node starts no singleton, and a vote-only node runs no duty, unless no other node could. */
export function dutyStanding(formation: Formation, node: NodeId, gossip: Gossip = noGossip): DutyStanding {
  const tier = tierOf(formation.nodes.get(node));
  if (tier === undefined) return "none";
  if (isVoteOnly(gossip, node)) return takersOf(formation, gossip).includes(node) ? "takes" : "none";
  if (tier === 0 || takersOf(formation, gossip).includes(node)) return "takes";
  return tier === 1 ? "keeps" : "none";
}

/** FNV-1a, 32 bits: spreads duties over nodes, and proves nothing. */
function spread(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  // The last characters have to reach the high bits as well.
  hash = Math.imul(hash ^ (hash >>> 16), 0x45d9f3b);
  return (hash ^ (hash >>> 13)) >>> 0;
}

/**
 * This node's rank among the candidates for a free singleton; 0 takes it at once. All nodes compute the same order from the formation. The order
 * differs between duties, which spreads them.
 */
export function dutyRank(formation: Formation, duty: string, self: NodeId, gossip: Gossip = noGossip): number {
  const candidates = takersOf(formation, gossip)
    .map((id) => ({ id, weight: spread(`${duty}/${id}`) }))
    .toSorted((a, b) => b.weight - a.weight || (a.id < b.id ? -1 : 1));
  return Math.max(
    0,
    candidates.findIndex(({ id }) => id === self),
  );
}
