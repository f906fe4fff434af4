import { type NodeId, parseNodeId, replicasOf } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { askLeader, retryWhileRetryable } from "../ask-leader.ts";
import { encodeCanonical, openMessage } from "../codec.ts";
import { withDeadline } from "../deadline.ts";
import { CommandRefusedError, refusedForNow } from "../errors.ts";
import type { FormationState } from "../machine/formation-state.ts";
import { protocols } from "../protocols.ts";
import { commitOrder, formationOf, livingOf, type LeaderTools } from "./tools.ts";

/** How long a leader works on one request of another node. */
const serveTimeoutMs = 20_000;

/**
 * Rotates a node's key. The old key signs the new one, which joins the formation with the same disk and without a vote. The node restarts under it,
 * and the new key takes the old one's place in one step. This class does the first half, the reactor the second.
 */
export class SuccessionServer {
  readonly #options: LeaderTools;
  readonly #withdraw: () => void;
  readonly #abort = new AbortController();

  constructor(options: LeaderTools) {
    this.#options = options;
    this.#withdraw = options.transport.handle(protocols.succeed, {
      onRequest: (payload, { peer }) => this.#serve(payload, peer),
    });
  }

  stop(): void {
    this.#withdraw();
    this.#abort.abort(new CommandRefusedError("CLUSTER_NOT_STARTED", "the node is stopping"));
  }

  /**
   * Has `successor` committed and sealed as this node's next key, and waits until this node can prove it. Safe to repeat.
   *
   * Rejects with `CLUSTER_ROTATE_REFUSED` if the other voters have no majority while this node restarts, `TOPOLOGY_ILLEGAL_TRANSITION` if the
   * table does not allow it, and with the signal's reason.
   */
  name(successor: NodeId, given: AbortSignal): Promise<void> {
    const { attestor, formationView } = this.#options;
    const signal = AbortSignal.any([given, this.#abort.signal]);
    const isNamed = (): boolean => formationView.formation().nodes.get(successor)?.succeeds === attestor.identity.id;
    return retryWhileRetryable(this.#options, "naming the next key", signal, async () => {
      if (isNamed()) return;
      await this.#ask(successor, signal);
      await formationView.refresh();
      if (!isNamed()) throw refusedForNow("RAFT_NO_QUORUM", "the next key is not in the sealed chain yet");
    });
  }

  #ask(successor: NodeId, signal: AbortSignal): Promise<void> {
    const { attestor, formationView } = this.#options;
    const signature = attestor.signSuccession(formationView.clusterId, successor);
    return askLeader(this.#options, {
      protocol: protocols.succeed,
      payload: encodeCanonical({ version: 1, successor, signature }),
      decode: () => undefined,
      onLeader: () => this.#commit(attestor.identity.id, successor, signature, signal),
      signal,
      timeoutMs: serveTimeoutMs,
    });
  }

  async #serve(payload: Uint8Array, peer: NodeId): Promise<Uint8Array> {
    const fields = openMessage(payload, "succession");
    const successor = parseNodeId(fields.take("successor"), "succession.successor");
    const signature = fields.bytes("signature");
    fields.finish();
    const timeout = () => refusedForNow("RAFT_NO_QUORUM", "the next key is not sealed yet");
    // Only one's own place can be passed on: the peer is proven by its key, and the signature must be of the same one.
    await withDeadline(this.#options.clock, serveTimeoutMs, timeout, (signal) =>
      this.#commit(peer, successor, signature, AbortSignal.any([signal, this.#abort.signal])),
    );
    return encodeCanonical({ version: 1 });
  }

  async #commit(node: NodeId, successor: NodeId, signature: Uint8Array, signal: AbortSignal): Promise<void> {
    const { sealer, logger } = this.#options;
    const state = formationOf(this.#options);
    if (state.formation.nodes.get(successor)?.succeeds !== node) {
      // The node is alive, so it will be readmitted soon; its key can be rotated then.
      if (state.formation.nodes.get(node)?.state === "failed")
        throw refusedForNow("CLUSTER_ROTATE_REFUSED", `${shortId(node)} is not readmitted yet`);
      this.#requireOthers(node, state);
      const transition = { verb: "succeed", node: successor, predecessor: node, signature } as const;
      const reason = `${shortId(node)} names ${shortId(successor)} as its next key`;
      await commitOrder(this.#options, [transition], reason);
      logger.info("node named its next key", { node: shortId(node), successor: shortId(successor) });
    }
    // Nodes that hold no log must know the new key before it knocks.
    await sealer.sealUpTo(formationOf(this.#options).head.height, { signal });
    this.#options.loop.kick();
  }

  /** While a voter restarts under its next key, the other voters need a majority without it. */
  #requireOthers(node: NodeId, { formation }: FormationState): void {
    const voters = replicasOf(formation, "voter");
    if (!voters.includes(node)) return;
    const lives = livingOf(this.#options);
    const others = voters.filter((id) => id !== node && lives(id)).length;
    if (2 * others > voters.length) return;
    throw new CommandRefusedError(
      "CLUSTER_ROTATE_REFUSED",
      `${shortId(node)} votes, and ${others} other living voters are no majority of ${voters.length}: the cluster would lose its quorum during the restart`,
    );
  }
}
