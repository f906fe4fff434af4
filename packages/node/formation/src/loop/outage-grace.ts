import type { Formation, Member, MembershipView, NodeId } from "@revoada/fabric";

/** How long after an outage a silent node is not evicted. The ports of a switch do not come up together. */
const graceMs = 5_000;
/** How long a leader that hears nobody waits before it believes that all others are dead. */
const aloneMs = 30_000;

function isSilent(member: Member | undefined): boolean {
  return member?.status === "suspect" || (member?.status === "dead" && member.evidence !== "closed");
}

/**
 * Keeps a leader from evicting nodes that it did not hear because it was cut off itself.
 *
 * After an outage of the whole network every node holds all others dead, and an election is faster than their refutations. Every node keeps track,
 * since any voter may lead afterwards. The loss of a minority is no outage, and is acted on at once.
 */
export class OutageGrace {
  #cutOffSinceMs: number | undefined;
  #untilMs = Number.NEGATIVE_INFINITY;

  /** Call after every change of the view, and periodically. */
  note(view: MembershipView, { nodes }: Pick<Formation, "nodes">, nowMs: number): void {
    const count = { voters: 0, silentVoters: 0, others: 0, silentOthers: 0 };
    for (const [id, { replica, state }] of nodes) {
      const member = view.members.get(id);
      const isOther = id !== view.self && state !== "failed";
      if (isOther) count.others += 1;
      if (isOther && isSilent(member)) count.silentOthers += 1;
      if (replica === "voter") count.voters += 1;
      if (replica === "voter" && id !== view.self && member?.status !== "alive") count.silentVoters += 1;
    }
    const lacksMajority = count.silentOthers > 0 && 2 * count.silentVoters >= count.voters;
    // A sole voter always has its majority.
    const isAlone = count.others > 1 && count.silentOthers === count.others;
    this.#cutOffSinceMs = lacksMajority || isAlone ? (this.#cutOffSinceMs ?? nowMs) : undefined;
    if (this.#cutOffSinceMs === undefined) return;
    if (lacksMajority || nowMs - this.#cutOffSinceMs < aloneMs) this.#untilMs = nowMs + graceMs;
  }

  /** The view to decide on: during the grace period, nodes that are dead for their silence are only suspected. */
  apply(view: MembershipView, { nodes }: Pick<Formation, "nodes">, nowMs: number): MembershipView {
    if (nowMs >= this.#untilMs) return view;
    const members = new Map<NodeId, Member>(view.members);
    for (const [id, member] of members) {
      if (isSilent(member) && nodes.get(id)?.state !== "failed") members.set(id, { ...member, status: "suspect" });
    }
    return { ...view, members };
  }
}
