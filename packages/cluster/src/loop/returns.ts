import type { Logger, Member, Membership, NodeId, Transport } from "@revoada/fabric";

export interface ReturnsOptions {
  readonly membership: Pick<Membership, "changes">;
  readonly transport: Pick<Transport, "redial">;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/**
 * Redials members as soon as gossip reports that they are back, skipping the back-off. Runs until the signal aborts.
 */
export async function redialReturned({ membership, transport, logger, signal }: ReturnsOptions): Promise<void> {
  const seen = new Map<NodeId, Pick<Member, "status" | "generation">>();
  const note = ({ id, status, generation }: Member): void => {
    const before = seen.get(id);
    seen.set(id, { status, generation });
    if (status !== "alive" || before === undefined) return;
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
    if (!signal.aborted) logger.warn("stopped redialling returned members", { error: String(error) });
  }
}
