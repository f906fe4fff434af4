import {
  type ConsensusStatus,
  type Formation,
  isFabricError,
  type Membership,
  type MembershipView,
  type NodeId,
  replicasOf,
} from "@revoada/fabric";

/**
 * Publishes a value in gossip if it has changed. Does nothing once the node has left, which is normal during shutdown.
 */
export function publishKey(membership: Pick<Membership, "view" | "set">, key: string, value: string): void {
  const { self, members } = membership.view();
  if ((members.get(self)?.keys.get(key) ?? "") === value) return;
  try {
    membership.set(key, value);
  } catch (error) {
    if (!isFabricError(error, "MEMBERSHIP_STOPPED")) throw error;
  }
}

/** The gossip key under which a leader publishes its term; empty on every other node. */
const leadsKey = "leads";

export function publishLeadership(membership: Pick<Membership, "view" | "set">, { role, term }: ConsensusStatus): void {
  publishKey(membership, leadsKey, role === "leader" ? String(term) : "");
}

function isLimited({ nodes }: Formation, id: NodeId): boolean {
  return nodes.get(id)?.limitedTo !== undefined;
}

/** The other node that may lead and publishes the highest term as leader. The log may be in a later term already. */
export function gossipedLeadership(
  formation: Formation,
  { self, members }: MembershipView,
): { readonly leader: NodeId; readonly term: number } | undefined {
  let likely: { readonly leader: NodeId; readonly term: number } | undefined;
  for (const { id, status, keys } of members.values()) {
    // `Number("")` is 0, which is not a valid term.
    const term = Number(keys.get(leadsKey) ?? "");
    if (id === self || status !== "alive" || !Number.isSafeInteger(term) || term <= (likely?.term ?? 0)) continue;
    if (!isLimited(formation, id)) likely = { leader: id, term };
  }
  return likely;
}

/**
 * The other nodes that hold a replica: the likely leader first, then masters whose API answers, then the rest, with suspected and dead nodes last.
 * Observers with a role limit are left out: a node runs the pods that its replica shows it.
 */
export function replicasByPreference(formation: Formation, view: MembershipView): readonly NodeId[] {
  const leader = gossipedLeadership(formation, view)?.leader;
  const place = (id: NodeId): number => {
    if (id === leader) return 0;
    const member = view.members.get(id);
    if (member !== undefined && member.status !== "alive") return 3;
    return publishedDuties(member?.keys).includes("api") ? 1 : 2;
  };
  return [...replicasOf(formation, "voter"), ...replicasOf(formation, "learner")]
    .filter((id) => id !== view.self && !isLimited(formation, id))
    .toSorted((a, b) => place(a) - place(b));
}

/** The gossip key under which a node publishes the duties that it does. */
const dutiesKey = "duties";
const maxDutiesLength = 512;

/** The duties that a member publishes. */
export function publishedDuties(keys: ReadonlyMap<string, string> | undefined): readonly string[] {
  const names = keys?.get(dutiesKey) ?? "";
  return names === "" ? [] : names.split(",");
}

/** Publishes the names that fit, in order; a name is never cut. */
export function publishDuties(membership: Pick<Membership, "view" | "set">, names: readonly string[]): void {
  let text = names.toSorted().join(",");
  while (text.length > maxDutiesLength) text = text.slice(0, text.lastIndexOf(","));
  publishKey(membership, dutiesKey, text);
}
