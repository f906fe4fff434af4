import { isFabricError, type NodeId, parseNodeId, replicasOf } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { unlessAborted } from "@revoada/utils";
import { askLeader, pause } from "../ask-leader.ts";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import { CommandRefusedError } from "../errors.ts";
import { protocols } from "../protocols.ts";
import { mayHoldSeat, type LeaderTools } from "./tools.ts";

/** Long enough for an election, and for gossip to name the leader to a node that has just joined. */
const leaderWaitMs = 10_000;

/** Lets nodes leave: the leader commits the departure, and the node waits until it is out of the formation. */
export class DepartureServer {
  readonly #options: LeaderTools;
  readonly #withdraw: () => void;

  /** True once this node has asked to leave, unless that failed. */
  isLeaving = false;

  constructor(options: LeaderTools) {
    this.#options = options;
    this.#withdraw = options.transport.handle(protocols.depart, {
      onRequest: async (payload, { peer }) => {
        decodeCanonical(payload, "depart");
        // A node can only ask for itself: the peer is proven by its key.
        await this.#commit(parseNodeId(peer));
        return encodeCanonical({ version: 1 });
      },
    });
  }

  stop(): void {
    this.#withdraw();
  }

  /** Asks the leader to let this node go. Rejects with `CLUSTER_LEAVE_REFUSED` if no other node can take its seat. */
  async request({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    this.isLeaving = true;
    try {
      await askLeader(this.#options, {
        protocol: protocols.depart,
        payload: encodeCanonical({ version: 1 }),
        decode: () => undefined,
        onLeader: () => this.#commit(this.#options.attestor.identity.id),
        signal,
      });
    } catch (error) {
      // A node without a seat may be released before the answer arrives; its connections are closed then.
      if (isFabricError(error, "TRANSPORT_CLOSED")) return;
      this.isLeaving = false;
      throw error;
    }
  }

  /** Asks to leave and resolves once the formation has released this node. Rejects as {@link request} does, and with the signal's reason. */
  async leave(signal: AbortSignal): Promise<void> {
    const { formationView, attestor, clock } = this.#options;
    const giveUpAt = clock.monotonicMs() + leaderWaitMs;
    while (this.#options.leader() === undefined && clock.monotonicMs() < giveUpAt) await pause(clock, signal);
    await unlessAborted(this.request({ signal }), signal);
    while (formationView.isKnown(attestor.identity.id)) {
      await pause(clock, signal);
      // Members that have applied the release refuse this node's connections, so the chain may never show it to this node.
      const isRefused = await unlessAborted(
        formationView.refresh().then(
          () => false,
          (error: unknown) => isFabricError(error, "TRANSPORT_NOT_ADMITTED"),
        ),
        signal,
      );
      if (isRefused || this.#isReleased()) return;
    }
  }

  /** True if this node is no longer in the log and every other member is silent. */
  #isReleased(): boolean {
    const { membership, consensus } = this.#options;
    const { self, members } = membership.view();
    return (
      consensus.status().role === "outsider" &&
      [...members.values()].every(({ id, status }) => id === self || status !== "alive")
    );
  }

  async #commit(node: NodeId): Promise<void> {
    const { loop } = this.#options;
    // Checked again after each command that came first: another node may have left meanwhile.
    const check = (): void => this.#requireSeatTaken(node);
    await loop.commitAfterOthers([{ verb: "depart", node }], `${shortId(node)} asks to leave`, { check });
    loop.kick();
  }

  #requireSeatTaken(node: NodeId): void {
    const formation = this.#options.machine.formation.state?.formation;
    const voters = formation === undefined ? [] : replicasOf(formation, "voter");
    const staying = [...(formation?.nodes ?? [])].filter(([id, record]) => id !== node && mayHoldSeat(record));
    if (!voters.includes(node) || staying.length >= voters.length) return;
    throw new CommandRefusedError(
      "CLUSTER_LEAVE_REFUSED",
      `${shortId(node)} votes, and ${staying.length} other nodes cannot hold ${voters.length} seats: let another node join first`,
    );
  }
}
