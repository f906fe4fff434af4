import { type Logger, type Messenger, type NodeId, shortId } from "@revoada/fabric";
import { encodeCanonical, openMessage } from "../codec.ts";
import { protocols } from "../protocols.ts";

export interface RemovalOptions {
  readonly transport: Messenger;
  readonly self: NodeId;
  /** Keys that were removed from the cluster for good, as far as this node can prove it. */
  readonly tombstones: () => ReadonlySet<NodeId>;
  readonly logger: Logger;
}

const askTimeoutMs = 2_000;

/**
 * Tells removed nodes that they were removed. Members refuse a removed node's connections, so it cannot follow the chain to the block that removed
 * it; it asks on the channel for strangers instead.
 */
export class RemovalNotice {
  readonly #options: RemovalOptions;
  readonly #withdraw: () => void;
  #isRemoved = false;

  constructor(options: RemovalOptions) {
    this.#options = options;
    this.#withdraw = options.transport.handle(protocols.removed, {
      onRequest: async (_payload, { peer }) => encodeCanonical({ version: 1, removed: options.tombstones().has(peer) }),
    });
  }

  stop(): void {
    this.#withdraw();
  }

  /** True if this node was removed, according to its own chain or to a member. A removed key is never admitted again. */
  isRemoved(): boolean {
    const { tombstones, self } = this.#options;
    if (!this.#isRemoved && tombstones().has(self)) this.#note();
    return this.#isRemoved;
  }

  /** Asks a member that refused this node whether it was removed. Rejects as a request does. */
  async ask(member: NodeId): Promise<void> {
    if (this.isRemoved()) return;
    const request = encodeCanonical({ version: 1 });
    const answer = await this.#options.transport.request(member, protocols.removed, request, {
      timeoutMs: askTimeoutMs,
    });
    const fields = openMessage(answer, "removed");
    if (fields.boolean("removed")) this.#note(member);
  }

  #note(member?: NodeId): void {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    this.#options.logger.error(
      "this node was removed from the cluster; to join again, stop it, run revoada reset, which keeps its volumes, and use a new token",
      member === undefined ? {} : { toldBy: shortId(member) },
    );
  }
}
