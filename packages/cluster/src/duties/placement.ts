import type { Formation, NodeId, NodeRecord } from "@revoada/fabric";

/** `none`: may do no duty. `keeps`: continues its duties and takes no new singleton. `takes`: may do all. */
export type DutyStanding = "none" | "keeps" | "takes";

/** Whether a node may run duties: active masters may, and cordoned ones start no new ones. */
export function dutyStanding(record: NodeRecord | undefined): DutyStanding {
  if (record?.state !== "active" || record.role !== "master" || record.replica === "none") return "none";
  if (record.flags.includes("quarantined")) return "none";
  return record.flags.includes("cordoned") ? "keeps" : "takes";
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
export function dutyRank(formation: Formation, duty: string, self: NodeId): number {
  const candidates = [...formation.nodes]
    .filter(([, record]) => dutyStanding(record) === "takes")
    .map(([id]) => ({ id, weight: spread(`${duty}/${id}`) }))
    .toSorted((a, b) => b.weight - a.weight || (a.id < b.id ? -1 : 1));
  return Math.max(
    0,
    candidates.findIndex(({ id }) => id === self),
  );
}
