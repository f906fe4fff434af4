import type { Logger, Member, Membership, NodeId, Transport } from "@revoada/fabric";

export interface FollowMembersOptions {
  readonly membership: Pick<Membership, "changes">;
  readonly transport: Pick<Transport, "redial" | "disconnect">;
  readonly holdsReplica: () => boolean;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/**
 * Redials members as soon as gossip reports that they are back, skipping the back-off. Runs until the signal aborts.
 *
 * A node without a replica also closes its bulk connection to a dead member, so that its catalog calls and watches fail over before the transport's
 * ping timeout. A replica does not depend on that connection, and would only lose a snapshot transfer to a false verdict.
 */
export async function followMembers(options: FollowMembersOptions): Promise<void> {
  const { membership, transport, holdsReplica, logger, signal } = options;
  const seen = new Map<NodeId, Pick<Member, "status" | "generation">>();
  const note = ({ id, status, generation }: Member): void => {
    const before = seen.get(id);
    seen.set(id, { status, generation });
    if (before === undefined) return;
    if (status === "dead" && before.status !== "dead" && !holdsReplica()) transport.disconnect?.(id, "bulk");
    if (status !== "alive") return;
    if (before.status !== "alive" || before.generation !== generation) transport.redial(id);
  };
  try {
    for await (const change of membership.changes({ signal })) {
      if (change.type === "changed") note(change.member);
      else if (change.type === "forgotten") seen.delete(change.id);
      else {
        const { members } = change.view;
        for (const id of seen.keys()) if (!members.has(id)) seen.delete(id);
        for (const member of members.values()) note(member);
      }
    }
  } catch (error) {
    if (!signal.aborted) logger.warn("stopped following membership changes", { error });
  }
}
