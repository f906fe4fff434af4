import type { Formation, Member, MembershipView, NodeId } from "@revoada/fabric";
import { rebootingKey } from "@revoada/fabric/internal";

/** A server may need minutes to boot. The primary of a standby volume gets as long. */
const bootMs = 180_000;
/** Enough to hear of a node that is running. */
const gossipMs = 10_000;

/**
 * Gossip judges only nodes that it has heard of, and a restart of all machines erases what it knew. So the leader times the members that stay off. Use
 * one instance for each term, so that time without a quorum does not count.
 */
export class UnheardMembers {
  #waits = new Map<NodeId, { readonly sinceMs: number; graceMs: number }>();
  readonly #givenUp = new Set<NodeId>();

  /** Shortens the wait for a node that is not expected to boot, also if it has announced a reboot. */
  giveUp(node: NodeId): void {
    this.#givenUp.add(node);
    const wait = this.#waits.get(node);
    if (wait !== undefined) wait.graceMs = gossipMs;
  }

  /** The view to decide on, in which members that have had their time to boot are dead. Call it in every round. */
  apply(view: MembershipView, { nodes }: Pick<Formation, "nodes">, nowMs: number): MembershipView {
    const before = this.#waits;
    this.#waits = new Map();
    const dead = new Map<NodeId, Member>();
    for (const [id, { generation, incarnation, succeeds }] of nodes) {
      // The next key of a rotation is silent until its node restarts.
      if (view.members.has(id) || succeeds !== undefined) continue;
      const wait = before.get(id) ?? { sinceMs: nowMs, graceMs: bootMs };
      this.#waits.set(id, wait);
      const statusSinceMs = nowMs - wait.sinceMs - wait.graceMs;
      if (statusSinceMs < 0) continue;
      const verdict = { status: "dead", evidence: "silent", statusSinceMs } as const;
      dead.set(id, { id, generation, incarnation, addresses: [], keys: new Map(), ...verdict });
    }
    for (const id of this.#givenUp) {
      const member = view.members.get(id);
      if (member?.status !== "dead") this.#givenUp.delete(id);
      else dead.set(id, { ...member, keys: new Map([...member.keys, [rebootingKey, ""]]) });
    }
    return dead.size === 0 ? view : { ...view, members: new Map([...view.members, ...dead]) };
  }
}
