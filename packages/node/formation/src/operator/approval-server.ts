import {
  type ApprovalStatement,
  type ChainHead,
  InvalidValueError,
  type NodeId,
  type OperatorSignature,
  parseHash,
  parseNodeId,
} from "@revoada/fabric";
import { NodeRestrictedError, shortId } from "@revoada/fabric/internal";
import { FieldReader } from "@revoada/utils";
import { askLeader, retryWhileRetryable } from "../ask-leader.ts";
import { decodeCanonical, encodeCanonical, openMessage } from "../codec.ts";
import { withDeadline } from "../deadline.ts";
import { CommandRefusedError, refusedForNow } from "../errors.ts";
import type { DroppedShift, WaitingShift } from "../loop/waiting-shifts.ts";
import { protocols } from "../protocols.ts";
import { commitOrder, formationOf, requireHeir, type LeaderTools } from "./tools.ts";

/** The changes and blocks that need an operator's signature. */
export interface PendingApprovals {
  /** The head that approvals are for; voters have sealed it. */
  readonly head: ChainHead;
  /** The highest head that an operator has signed. */
  readonly signed: ChainHead;
  readonly waiting: readonly WaitingShift[];
  /** Recently dropped orders, oldest first. They became invalid or were not signed in time. */
  readonly dropped: readonly DroppedShift[];
}

export interface ApprovalServerOptions extends LeaderTools {
  readonly isRestricted: (peer: NodeId) => boolean;
}

/** An operator's request, forwarded to the leader. */
type Request =
  | { readonly type: "pending" }
  | { readonly type: "approve"; readonly statement: Uint8Array; readonly approval: OperatorSignature }
  | { readonly type: "keys"; readonly verb: "enrol" | "revoke"; readonly key: NodeId };

const serveTimeoutMs = 20_000;

/**
 * Lists changes that await an operator's signature and commits approved ones. Any member may forward a signature to the
 * leader, because the signature itself is the authority.
 */
export class ApprovalServer {
  readonly #options: ApprovalServerOptions;
  readonly #withdraw: () => void;
  readonly #abort = new AbortController();

  constructor(options: ApprovalServerOptions) {
    this.#options = options;
    this.#withdraw = options.transport.handle(protocols.approval, {
      onRequest: (payload, { peer }) => this.#serve(payload, peer),
    });
  }

  stop(): void {
    this.#withdraw();
    this.#abort.abort(new CommandRefusedError("CLUSTER_NOT_STARTED", "the node is stopping"));
  }

  /** The pending approvals at a sealed head. Rejects with `CLUSTER_NO_OPERATORS`. */
  async pending(options: { readonly signal: AbortSignal }): Promise<PendingApprovals> {
    return this.#decodePending(await this.#ask({ type: "pending" }, options.signal));
  }

  /**
   * Commits what an operator has approved; resolves with the generation after it. Rejects with `TOPOLOGY_NOT_AN_OPERATOR`, `CHAIN_OTHER_APPROVAL`
   * where the signature is wrong or for an older head, `CLUSTER_SHIFT_REFUSED` if no live node could take the seat of a voter, and with the
   * refusals of the transition table.
   */
  async approve(
    statement: ApprovalStatement,
    approval: OperatorSignature,
    options: { readonly signal: AbortSignal },
  ): Promise<number> {
    const bytes = this.#options.attestor.encodeApproval(statement);
    return generationOf(await this.#ask({ type: "approve", statement: bytes, approval }, options.signal));
  }

  /** Orders that an operator key is enrolled or revoked. Rejects with `CLUSTER_AWAITS_OPERATOR` once the order awaits its approval. */
  async order(verb: "enrol" | "revoke", key: NodeId, options: { readonly signal: AbortSignal }): Promise<number> {
    return generationOf(await this.#ask({ type: "keys", verb, key }, options.signal));
  }

  /** Asks the leader, and again after a change of leader. */
  #ask(request: Request, given: AbortSignal): Promise<Uint8Array> {
    const signal = AbortSignal.any([given, this.#abort.signal]);
    return retryWhileRetryable(this.#options, `operator request ${request.type}`, signal, () =>
      askLeader(this.#options, {
        protocol: protocols.approval,
        payload: encodeCanonical({ version: 1, ...request }),
        decode: (answer) => answer,
        onLeader: () => this.#carryOut(request, signal),
        signal,
        timeoutMs: serveTimeoutMs,
      }),
    );
  }

  async #serve(payload: Uint8Array, peer: NodeId): Promise<Uint8Array> {
    const request = decodeRequest(payload);
    if (this.#options.consensus.status().role !== "leader")
      throw refusedForNow("RAFT_NOT_LEADER", "this node does not lead");
    // The only request that carries no signature and changes something.
    if (request.type === "keys" && this.#options.isRestricted(peer))
      throw new NodeRestrictedError("order a change of the operator keys");
    const timeout = () => refusedForNow("RAFT_NO_QUORUM", "the head is not sealed yet");
    return withDeadline(this.#options.clock, serveTimeoutMs, timeout, (signal) =>
      this.#carryOut(request, AbortSignal.any([signal, this.#abort.signal])),
    );
  }

  async #carryOut(request: Request, signal: AbortSignal): Promise<Uint8Array> {
    if (formationOf(this.#options).formation.operators === undefined)
      throw new CommandRefusedError("CLUSTER_NO_OPERATORS", "the cluster was founded without operator keys");
    switch (request.type) {
      case "pending":
        return this.#encodePending(signal);
      case "approve":
        return encodeCanonical({ version: 1, generation: await this.#commit(request) });
      case "keys": {
        const { verb, key } = request;
        const reason = `an operator: ${verb} the operator key ${shortId(key)}`;
        return encodeCanonical({
          version: 1,
          generation: await commitOrder(this.#options, [{ verb, node: key }], reason),
        });
      }
    }
  }

  /** Runs the machine's checks first, so that refused commands do not reach the log. */
  async #commit({ statement: bytes, approval }: Extract<Request, { type: "approve" }>): Promise<number> {
    const { attestor, loop } = this.#options;
    const state = formationOf(this.#options);
    const statement = attestor.readApproval(bytes);
    const { clusterId, head } = statement;
    if (state.formation.operators?.has(approval.operator) !== true)
      throw new CommandRefusedError(
        "TOPOLOGY_NOT_AN_OPERATOR",
        `${shortId(approval.operator)} is not an operator key in force`,
      );
    if (clusterId !== state.genesis.clusterId || !attestor.checkApproval(statement, approval))
      throw new CommandRefusedError(
        "CHAIN_OTHER_APPROVAL",
        `${shortId(approval.operator)} did not sign this for cluster ${shortId(state.genesis.clusterId)}`,
      );
    if (head.hash !== state.head.hash)
      throw new CommandRefusedError(
        "CHAIN_OTHER_APPROVAL",
        `it was approved of upon height ${head.height}, the chain is at ${state.head.height} by now: look, and sign again`,
      );
    // Checked again, as for the order: another node may have left meanwhile.
    for (const { verb, node } of statement.transitions)
      if (verb === "demote" || verb === "quarantine") requireHeir(this.#options, node, state, "CLUSTER_SHIFT_REFUSED");
    const generation = await loop.approved(statement, approval);
    loop.kick();
    return generation;
  }

  async #encodePending(signal: AbortSignal): Promise<Uint8Array> {
    const { attestor, loop, sealer } = this.#options;
    let state = formationOf(this.#options);
    while (state.sealed.height < state.head.height) {
      await sealer.sealUpTo(state.head.height, { signal });
      state = formationOf(this.#options);
    }
    const waiting = loop.waiting(state);
    return encodeCanonical({
      version: 1,
      head: { ...state.head },
      signed: { ...state.operatorSigned },
      waiting: waiting.map(({ statement, kind, sinceMs }) => ({
        statement: attestor.encodeApproval(statement),
        kind,
        sinceMs,
      })),
      dropped: loop.dropped(state).map(({ statement, ...rest }) => ({
        ...rest,
        statement: attestor.encodeApproval(statement),
      })),
    });
  }

  #decodePending(bytes: Uint8Array): PendingApprovals {
    const fields = new FieldReader(decodeCanonical(bytes, "pending"), "pending");
    const head = fields.take("head");
    const signed = fields.take("signed");
    const waiting = fields.take("waiting");
    const dropped = fields.take("dropped");
    if (!Array.isArray(waiting)) throw new InvalidValueError("pending.waiting", waiting, "a list");
    if (!Array.isArray(dropped)) throw new InvalidValueError("pending.dropped", dropped, "a list");
    const statementOf = (shift: FieldReader) => this.#options.attestor.readApproval(shift.bytes("statement"));
    return {
      head: headOf(head, "pending.head"),
      signed: headOf(signed, "pending.signed"),
      waiting: waiting.map((item: unknown, index): WaitingShift => {
        const shift = new FieldReader(item, `pending.waiting.${index}`);
        const kind = shift.string("kind", { maxLength: 64 });
        return { statement: statementOf(shift), kind, sinceMs: shift.number("sinceMs") };
      }),
      dropped: dropped.map((item: unknown, index): DroppedShift => {
        const shift = new FieldReader(item, `pending.dropped.${index}`);
        const times = { sinceMs: shift.number("sinceMs"), droppedMs: shift.number("droppedMs") };
        return { statement: statementOf(shift), ...times, why: shift.string("why", { maxLength: 256 }) };
      }),
    };
  }
}

/** Throws `FABRIC_INVALID_VALUE` for a malformed request. */
function decodeRequest(payload: Uint8Array): Request {
  const fields = openMessage(payload, "approval");
  const type = fields.oneOf("type", ["pending", "approve", "keys"]);
  if (type === "pending") {
    fields.finish();
    return { type };
  }
  if (type === "keys") {
    const verb = fields.oneOf("verb", ["enrol", "revoke"]);
    const key = parseNodeId(fields.take("key"), "approval.key");
    fields.finish();
    return { type, verb, key };
  }
  const statement = fields.bytes("statement");
  const signed = new FieldReader(fields.take("approval"), "approval.approval");
  fields.finish();
  const operator = parseNodeId(signed.take("operator"), "approval.approval.operator");
  const signature = signed.bytes("signature");
  signed.finish();
  return { type, statement, approval: { operator, signature } };
}

function headOf(value: unknown, path: string): ChainHead {
  const fields = new FieldReader(value, path);
  const head = { height: fields.number("height"), hash: parseHash(fields.take("hash"), `${path}.hash`) };
  fields.finish();
  return head;
}

function generationOf(bytes: Uint8Array): number {
  return new FieldReader(decodeCanonical(bytes, "approval answer"), "approval answer").number("generation");
}
