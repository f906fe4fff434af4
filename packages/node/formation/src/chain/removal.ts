import type { Formation, Logger, Messenger, NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { encodeCanonical, openMessage } from "../codec.ts";
import { toResetService } from "../errors.ts";
import { protocols } from "../protocols.ts";

/**
 * Why the members refuse a node. A `removed` key is banned. So is one that is `removed-in-seat`, but it counts as a voter until another node joins. A
 * `forgotten` node was dropped for its absence, and may join again with a token.
 */
export type Exclusion = "removed" | "removed-in-seat" | "forgotten";

export interface RemovalOptions {
  readonly transport: Messenger;
  readonly self: NodeId;
  /** The newest formation that this node can prove. */
  readonly formation: () => Formation;
  readonly isRemovedInSeat: (node: NodeId) => boolean;
  /** A node that leaves drops out of the formation in the same way as a forgotten one. */
  readonly isLeaving: () => boolean;
  readonly logger: Logger;
}

const askTimeoutMs = 2_000;

export const forgottenText: string =
  "the cluster has forgotten this node, which was off for too long. To rejoin with its data, " +
  "run revoada token create on a master, and here: revoada join TOKEN, or revoada up --join TOKEN";

/**
 * Tells nodes that they were removed or forgotten. Members refuse such a node's connections, so it cannot follow the chain to the block that dropped
 * it; it asks on the channel for strangers instead.
 */
export class RemovalNotice {
  readonly #options: RemovalOptions;
  readonly #withdraw: () => void;
  #removal: Exclusion | undefined;
  /** The generation that this node knew when it learned that it was forgotten. A later one may admit it again. */
  #forgottenAt: number | undefined;

  constructor(options: RemovalOptions) {
    this.#options = options;
    this.#withdraw = options.transport.handle(protocols.removed, {
      onRequest: async (payload, { peer }) => this.#answer(payload, peer),
    });
  }

  stop(): void {
    this.#withdraw();
  }

  /** True if this node was removed, according to its own state or to a member. A removed key is never admitted again. */
  isRemoved(): boolean {
    const { formation, isRemovedInSeat, self } = this.#options;
    if (formation().tombstones.has(self)) this.#noteRemoval("removed");
    else if (isRemovedInSeat(self)) this.#noteRemoval("removed-in-seat");
    return this.#removal !== undefined;
  }

  /** Undefined while this node is a member, as far as it knows. */
  exclusion(): Exclusion | undefined {
    if (this.isRemoved()) return this.#removal;
    return this.#forgottenAt === this.#options.formation().generation ? "forgotten" : undefined;
  }

  /** Asks a member why it refused this node. Rejects as a request does. */
  async ask(member: NodeId): Promise<void> {
    if (this.exclusion() !== undefined) return;
    const { transport, formation, self, isLeaving, logger } = this.#options;
    const { generation, nodes } = formation();
    const request = encodeCanonical({ version: 1, ...(nodes.has(self) && { memberAt: generation }) });
    const answer = await transport.request(member, protocols.removed, request, { timeoutMs: askTimeoutMs });
    const fields = openMessage(answer, "removed");
    if (fields.boolean("removed"))
      return this.#noteRemoval(fields.boolean("inSeat", false) ? "removed-in-seat" : "removed", member);
    const isNews = generation === formation().generation && generation !== this.#forgottenAt;
    if (!fields.boolean("forgotten", false) || !isNews || isLeaving()) return;
    this.#forgottenAt = generation;
    logger.error(forgottenText, { toldBy: shortId(member) });
  }

  /** A peer that is not in its own formation yet sends no `memberAt`. */
  #answer(request: Uint8Array, peer: NodeId): Uint8Array {
    const { generation, nodes, tombstones } = this.#options.formation();
    const memberAt = openMessage(request, "removed").take("memberAt");
    const inSeat = nodes.has(peer) && this.#options.isRemovedInSeat(peer);
    // A member that is behind the peer has merely not seen its admission yet.
    const forgotten = !nodes.has(peer) && typeof memberAt === "number" && memberAt < generation;
    return encodeCanonical({ version: 1, removed: inSeat || tombstones.has(peer), inSeat, forgotten });
  }

  #noteRemoval(removal: Exclusion, member?: NodeId): void {
    if (this.#removal !== undefined) return;
    this.#removal = removal;
    this.#options.logger.error(
      `this node was removed from the cluster; to join again, reset it, which keeps its volumes, and use a new token. ${toResetService}`,
      member === undefined ? {} : { toldBy: shortId(member) },
    );
  }
}
