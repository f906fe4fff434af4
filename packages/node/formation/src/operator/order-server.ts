import { InvalidValueError, type NodeId, parseNodeId, replicasOf, type Transition } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { FieldReader } from "@revoada/utils";
import { askLeader, retryWhileRetryable } from "../ask-leader.ts";
import { decodeCanonical, encodeCanonical, openMessage } from "../codec.ts";
import { withDeadline } from "../deadline.ts";
import { CommandRefusedError, refusedForNow } from "../errors.ts";
import { protocols } from "../protocols.ts";
import { finishRemovals, removeNode, type RemovalTools } from "./remove.ts";
import { shiftNode, shiftRoles, shiftVerbs, type ShiftOrder, type ShiftOutcome } from "./shift.ts";
import { switchDeclaration, type SwitchOrder } from "./switch.ts";
import { formationOf, type LeaderTools } from "./tools.ts";

/** An operator's order about one node, or, given at one, about the whole cluster. */
export type OperatorOrder = ShiftOrder | SwitchOrder | { readonly verb: "remove"; readonly node: NodeId };

/** How long a leader works on another node's request before it answers with an error. */
const serveTimeoutMs = 60_000;

/** Accepts operators' orders on any voter and has the leader carry them out. The chain records what is committed. */
export class OrderServer {
  readonly #options: LeaderTools & RemovalTools;
  readonly #stopFinishing: () => void;
  readonly #withdraw: () => void;
  readonly #abort = new AbortController();

  constructor(options: LeaderTools & RemovalTools) {
    this.#options = options;
    this.#withdraw = options.transport.handle(protocols.operator, {
      onRequest: (payload, { peer }) => this.#serve(payload, peer),
    });
    this.#stopFinishing = finishRemovals(options);
  }

  stop(): void {
    this.#stopFinishing();
    this.#withdraw();
    this.#abort.abort(new CommandRefusedError("CLUSTER_NOT_STARTED", "the node is stopping"));
  }

  /**
   * Removes a node permanently. Resolves once that is committed and sealed, and at once where the node was removed before.
   *
   * Rejects with `CLUSTER_UNKNOWN_NODE`, `CLUSTER_REMOVE_REFUSED` if no node can take a live voter's seat or the node is this one, and with the signal's
   * reason.
   */
  async remove(node: NodeId, options: { readonly signal: AbortSignal }): Promise<void> {
    if (node === this.#options.attestor.identity.id) {
      throw new CommandRefusedError(
        "CLUSTER_REMOVE_REFUSED",
        "a node does not remove itself: it leaves, or another removes it",
      );
    }
    await this.#order({ verb: "remove", node }, options.signal);
  }

  /** Asks for a shift of one node. Rejects as {@link shiftNode} does, and with the signal's reason. */
  shift(order: ShiftOrder, options: { readonly signal: AbortSignal }): Promise<ShiftOutcome> {
    return this.#order(order, options.signal);
  }

  /** Asks for another declaration. Rejects as {@link switchDeclaration} does, and with the signal's reason. */
  switch(order: Omit<SwitchOrder, "verb" | "node">, options: { readonly signal: AbortSignal }): Promise<ShiftOutcome> {
    return this.#order({ verb: "declare", node: this.#options.attestor.identity.id, ...order }, options.signal);
  }

  /** Sends an order to the leader, retrying after a leader change. */
  #order(order: OperatorOrder, given: AbortSignal): Promise<ShiftOutcome> {
    const signal = AbortSignal.any([given, this.#abort.signal]);
    return retryWhileRetryable(this.#options, `${order.verb} ${shortId(order.node)}`, signal, () =>
      askLeader(this.#options, {
        protocol: protocols.operator,
        payload: encodeCanonical({ version: 1, ...order }),
        decode: decodeOutcome,
        onLeader: () => this.#carryOut(order, signal),
        signal,
        timeoutMs: serveTimeoutMs,
      }),
    );
  }

  async #carryOut(order: OperatorOrder, signal: AbortSignal): Promise<ShiftOutcome> {
    if (order.verb === "declare") return switchDeclaration(this.#options, order);
    if (order.verb !== "remove") return shiftNode(this.#options, order);
    await removeNode(this.#options, order.node, signal);
    const { generation } = formationOf(this.#options).formation;
    return { transitions: [{ verb: "remove", node: order.node }], generation };
  }

  async #serve(payload: Uint8Array, peer: NodeId): Promise<Uint8Array> {
    const order = decodeOrder(payload);
    // Voters could commit the order themselves, so they may forward it; other nodes may not.
    const { formation } = formationOf(this.#options);
    if (formation.nodes.get(peer)?.replica !== "voter") {
      const voters = replicasOf(formation, "voter").map(shortId).join(", ");
      throw new CommandRefusedError("CLUSTER_NOT_A_VOTER", `${shortId(peer)} is no voter: ask one of ${voters}`);
    }
    const timeout = () =>
      refusedForNow("CLUSTER_REMOVE_REFUSED", `${shortId(order.node)} still has its seat: repeat the command`);
    const { generation, transitions } = await withDeadline(this.#options.clock, serveTimeoutMs, timeout, (signal) =>
      this.#carryOut(order, AbortSignal.any([signal, this.#abort.signal])),
    );
    return encodeCanonical({ version: 1, generation, transitions });
  }
}

/** Throws `FABRIC_INVALID_VALUE` for a malformed order. */
function decodeOrder(payload: Uint8Array): OperatorOrder {
  const fields = openMessage(payload, "order");
  const node = parseNodeId(fields.take("node"), "order.node");
  const verb = fields.oneOf("verb", ["remove", "declare", ...shiftVerbs]);
  if (verb === "remove") {
    fields.finish();
    return { verb, node };
  }
  const dryRun = fields.boolean("dryRun");
  if (verb === "declare") {
    const declaration = fields.bytes("declaration");
    const withinMs = fields.number("withinMs");
    fields.finish();
    return { verb, node, declaration, withinMs, dryRun };
  }
  const given = fields.take("role");
  const role = shiftRoles.find((known) => known === given);
  if (given !== undefined && role === undefined)
    throw new InvalidValueError("order.role", given, shiftRoles.join(", "));
  fields.finish();
  return { verb, node, dryRun, ...(role === undefined ? {} : { role }) };
}

/** The outcome is only displayed, so its transitions are not checked. */
function decodeOutcome(bytes: Uint8Array): ShiftOutcome {
  const fields = new FieldReader(decodeCanonical(bytes, "order answer"), "order answer");
  const generation = fields.number("generation");
  const transitions = fields.take("transitions");
  if (!Array.isArray(transitions)) throw new InvalidValueError("order answer.transitions", transitions, "a list");
  return { generation, transitions: transitions as readonly Transition[] };
}
