import type {
  AppliedResource,
  ApprovalStatement,
  ArchivedSegment,
  ArchiveOrder,
  Catalog,
  ChainHead,
  ChainRecord,
  Consensus,
  FabricStrategy,
  Face,
  Formation,
  FormationCommand,
  JoinToken,
  Membership,
  NodeId,
  OperatorSignature,
  ResourceList,
  Revision,
  StoredResource,
  TokenRecord,
  TopologyStrategy,
} from "@revoada/fabric";
import { isVoteOnly, type ResourceWatchEvent, shortId } from "@revoada/fabric/internal";
import { unlessAborted } from "@revoada/utils";
import type { ActiveDeclaration } from "./active-declaration.ts";
import type { FormationView } from "./chain/formation-view.ts";
import type { Exclusion } from "./chain/removal.ts";
import { ClusterDeclaration } from "./declaration.ts";
import { withDeadline } from "./deadline.ts";
import { refusedForNow } from "./errors.ts";
import { reportingLag } from "./lag.ts";
import type { DutyReport } from "./duties/duties.ts";
import {
  describeHealth,
  findBrokenInvariant,
  type BrokenInvariant,
  type ClusterHealth,
  type HealthInput,
} from "./health.ts";
import type { NodeNames } from "./join/node-names.ts";
import type { NodeRights } from "./join/node-rights.ts";
import { commitToken, createToken, type TokenOptions } from "./join/tokens.ts";
import { decisionOf, type Decision } from "./machine/decision.ts";
import { sealEnvelope } from "./machine/envelope.ts";
import { chainParts, keptRecords } from "./machine/kept-chain.ts";
import type { ClusterMachine, StateHash } from "./machine/machine.ts";
import type { CommittedShift } from "./machine/recent-shifts.ts";
import { openResult } from "./machine/result.ts";
import { listTokens } from "./machine/token-machine.ts";
import type { PendingApprovals } from "./operator/approval-server.ts";
import type { ShiftOrder, ShiftOutcome } from "./operator/shift.ts";
import type { ClusterLayers, ClusterOrigin } from "./parts.ts";
import type { RunningCluster } from "./running.ts";

/** The default time for a new declaration to take effect. */
const defaultSwitchMs = 60_000;

/** A node's view of the replicated log. */
export interface LocalReplica {
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status" | "onChange" | "readBarrier">;
  readonly machine: Pick<ClusterMachine, "onApplied">;
  holdsReplica(): boolean;
  /** True while the replica applies no entries, as with a full or hung disk. */
  isStalled(): boolean;
  /** The leader and term according to gossip, which may lag. Never this node. */
  likelyLeadership(): { readonly leader: NodeId; readonly term: number } | undefined;
}

/** What can be asked of a cluster through one of its members. Calls throw, or reject with, `CLUSTER_NOT_STARTED` while it is stopped. */
export abstract class ClusterOperations {
  /** The declaration that this node follows: the one that it was started with, or one committed since. */
  abstract get declaration(): ClusterDeclaration;

  abstract isRunning(): boolean;

  /** All internals of the member, for simulators and tests. */
  abstract running(): RunningCluster;

  /** The declaration's id, before, during and after a run. */
  id(): string {
    return this.declaration.id();
  }

  /** The face that answers here. Throws `CLUSTER_NOT_STARTED`. */
  face(): Face {
    return this.running().face();
  }

  /**
   * A catalog that works on every node: over the local replica where there is one, else over that of another node. The object stays the same and
   * switches by itself, open watches included. Throws `CLUSTER_NOT_STARTED`.
   */
  catalog(): Catalog {
    return this.running().sharedCatalog;
  }

  async apply(
    { body, ...input }: Omit<Parameters<Face["apply"]>[0], "body"> & { readonly body: Uint8Array | string },
    options?: Parameters<Face["apply"]>[1],
  ): Promise<readonly AppliedResource[]> {
    const bytes = typeof body === "string" ? new TextEncoder().encode(body) : body;
    const prepared = this.#layers.prepareBody?.({ ...input, body: bytes }, this.catalog());
    const checked = { ...input, body: prepared === undefined ? bytes : await prepared };
    return this.#layers.apply?.(this.face(), this.catalog(), checked, options) ?? this.face().apply(checked, options);
  }

  async get(...input: Parameters<Face["get"]>): Promise<StoredResource> {
    return this.face().get(...input);
  }

  async list(...input: Parameters<Face["list"]>): Promise<ResourceList> {
    return this.face().list(...input);
  }

  async delete(...input: Parameters<Face["delete"]>): Promise<{ readonly revision: Revision }> {
    return this.face().delete(...input);
  }

  watch(...input: Parameters<Face["watch"]>): AsyncIterable<ResourceWatchEvent> {
    return this.face().watch(...input);
  }

  snapshot(...input: Parameters<Face["snapshot"]>): AsyncIterable<Uint8Array> {
    return this.face().snapshot(...input);
  }

  async restore(...input: Parameters<Face["restore"]>): Promise<Revision> {
    return this.face().restore(...input);
  }

  /** The health of the cluster as this node sees it, and of this node. */
  health(): ClusterHealth {
    return describeHealth(this.#healthInput());
  }

  /** The first invariant that does not hold here, or undefined. */
  check(): BrokenInvariant | undefined {
    return findBrokenInvariant(this.#healthInput());
  }

  /** The latest formation that this node has verified. */
  formation(): Formation {
    return this.running().formationView.formation();
  }

  /** This node's view of the masters' duties and their holders. Empty if none are configured. */
  duties(): readonly DutyReport[] {
    return this.running().duties?.report() ?? [];
  }

  /** How this node came to its cluster. */
  origin(): ClusterOrigin {
    return this.running().origin;
  }

  /** Which nodes are alive, and the facts that they gossip. */
  gossip(): Membership {
    return this.running().membership;
  }

  /** The committed name of each member. */
  names(): NodeNames {
    return this.running().names;
  }

  /** Which nodes with a role limit are restricted by the layers' `nodePolicy`. */
  rights(): NodeRights {
    return this.running().rights;
  }

  /** This node's part in the replicated log. */
  replica(): LocalReplica {
    return this.running();
  }

  /** The sealed chain as far as this node has verified it. */
  sealedChain(): Pick<FormationView, "parts" | "prove" | "hops" | "takeWhole"> {
    return this.running().formationView;
  }

  /** Why this node cannot follow the committed declaration, if so, and a way to try again. */
  adoption(): Pick<ActiveDeclaration, "refusal" | "again"> {
    return this.running().activeDeclaration;
  }

  /** True once this node knows that it was removed. */
  isRemoved(): boolean {
    return this.running().removal.isRemoved();
  }

  /** Why the members refuse this node, once it knows. */
  exclusion(): Exclusion | undefined {
    return this.running().removal.exclusion();
  }

  /** The hash of the replicated state and the index that it is of. */
  stateHash(): Promise<StateHash> {
    return this.running().machine.stateHash();
  }

  /** Why a command of the chain was made, as far as this node keeps that: replicas do, for the last 4,096 generations. */
  decisionOf(command: Pick<FormationCommand, "baseGeneration" | "decisionHash">): Decision | undefined {
    const { store } = this.running();
    return decisionOf(store, command, (bytes) => this.#layers.attestor.hash(bytes));
  }

  /** The chain as a file that can be verified offline. */
  exportChain(): Uint8Array {
    return this.#layers.attestor.exportChain(this.chainParts());
  }

  /**
   * The parts of the chain. A node with a replica has everything that is committed; others have the sealed part, without cosignatures. Where blocks
   * were archived and dropped, hops and a checkpoint replace them.
   */
  chainParts(): ReturnType<FormationView["parts"]> & { readonly cosignatures?: readonly Uint8Array[] } {
    const { machine, store, origin, formationView } = this.running();
    return this.replica().holdsReplica() && machine.formation.state !== undefined
      ? { genesis: origin.genesis.bytes, ...chainParts(store) }
      : formationView.parts();
  }

  /** The blocks above a height in this node's replica, each followed by its seal if it has one. */
  chainRecords(aboveHeight: number): readonly ChainRecord[] {
    const { machine, store } = this.running();
    return [...keptRecords(store, aboveHeight, machine.formation.state?.head.height ?? 0, { cosignatures: false })];
  }

  /**
   * Creates a join token and commits its public half. `label` is shown by `tokens`. `limitedTo` is the only role that nodes admitted by it may get.
   * They are restricted by the layers' `nodePolicy`, unless `fullRights` is set.
   * `material`, 48 secret bytes, makes a token that others with the same bytes can make too; random by default.
   */
  async createToken(options: TokenOptions): Promise<JoinToken> {
    return createToken(this.running(), this.#layers, options);
  }

  /** The tokens that are kept, as of now: public halves, expiry, uses left. Needs a replica here. */
  async tokens(options: { readonly signal?: AbortSignal } = {}): Promise<readonly TokenRecord[]> {
    const { consensus, store } = this.running();
    await reportingLag(consensus.readBarrier(options), consensus, this.#layers.clock);
    return listTokens(store);
  }

  /** Revokes a token, effective from the commit. Rejects with `TOKEN_REFUSED` if the id is unknown. */
  async revokeToken(tokenId: string, options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    await commitToken(this.running(), { version: 1, type: "revoke", tokenId }, options.signal);
  }

  /**
   * Removes a node permanently: its seat goes to another node first, then its key is refused. Resolves once that is committed and sealed. Rejects with
   * `CLUSTER_UNKNOWN_NODE`, `CLUSTER_REMOVE_REFUSED`, or `CLUSTER_REMOVE_TIMEOUT`; the formation shows how far the removal got.
   *
   * A dead voter whose seat no node can take loses its name at once, and its seat and key when another node has joined.
   */
  async remove(node: NodeId, options: { readonly timeoutMs: number }): Promise<void> {
    const { orders } = this.running();
    await this.#withinTime(options, (signal) => orders.remove(node, { signal }), {
      code: "CLUSTER_REMOVE_TIMEOUT",
      message: `${shortId(node)} was not removed`,
    });
  }

  /**
   * Commits `successor` as this node's next key, signed by the current one. The node must then be restarted under it, over the same store, and takes
   * its old place. Safe to repeat. Rejects with `CLUSTER_ROTATE_REFUSED` if the other voters have no majority without this node, or
   * `CLUSTER_ROTATE_TIMEOUT`.
   */
  async nameSuccessor(successor: NodeId, options: { readonly timeoutMs: number }): Promise<void> {
    const { successions } = this.running();
    await this.#withinTime(options, (signal) => successions.name(successor, signal), {
      code: "CLUSTER_ROTATE_TIMEOUT",
      message: `${shortId(successor)} was not committed as the next key`,
    });
  }

  /**
   * Leaves the cluster: transfers leadership and seat, and waits until the formation has released this node. The cluster still has to be shut down.
   * Rejects with `CLUSTER_LEAVE_REFUSED` or `CLUSTER_LEAVE_TIMEOUT`, and with `RAFT_NO_QUORUM` if no leader is known for 10 s.
   */
  async leave(options: { readonly timeoutMs: number }): Promise<void> {
    const { departures, membership } = this.running();
    await this.#withinTime(options, (signal) => departures.leave(signal), {
      code: "CLUSTER_LEAVE_TIMEOUT",
      message: `${shortId(this.#layers.attestor.identity.id)} has not left the formation`,
    });
    await membership.leave({ timeoutMs: Math.min(options.timeoutMs, 1000) });
  }

  /**
   * Changes the role or the flags of one node, or, with `dryRun`, returns what would change. Rejects with `CLUSTER_SHIFT_REFUSED` if no live node
   * could take the seat of a voter, `CLUSTER_UNKNOWN_NODE`, `TOPOLOGY_ILLEGAL_TRANSITION`, or `RAFT_NO_QUORUM` or `RAFT_LAGGING` after the timeout.
   */
  async shift(order: ShiftOrder, options: { readonly timeoutMs: number }): Promise<ShiftOutcome> {
    const { orders } = this.running();
    return this.#withinTime(options, (signal) => orders.shift(order, { signal }));
  }

  /**
   * Switches to another strategy or topology, or, with `dryRun`, checks whether that is possible. Resolves once the declaration is committed. {@link
   * health} shows what is still missing. The leader reverts the switch if it is not complete `withinMs` later (1 minute by default; a new leader
   * starts to count again).
   *
   * Throws what {@link ClusterDeclaration.create} throws. Rejects with `CLUSTER_SWITCH_REFUSED` if another switch is pending, there are too few
   * nodes, or a setting would change that is fixed for the life of a cluster; with the leader's error where it does not know the topology; or with
   * `RAFT_NO_QUORUM` or `RAFT_LAGGING` after the timeout.
   */
  async switchTo(
    wanted: { readonly strategy?: FabricStrategy; readonly topology?: TopologyStrategy },
    options: { readonly withinMs?: number; readonly timeoutMs: number; readonly dryRun?: boolean },
  ): Promise<ShiftOutcome> {
    const { orders } = this.running();
    const { strategy, face, topology } = this.declaration;
    const next = ClusterDeclaration.create(wanted.strategy ?? strategy, face, wanted.topology ?? topology);
    const { withinMs = defaultSwitchMs, timeoutMs, dryRun = false } = options;
    const order = { declaration: next.encode(), withinMs, dryRun };
    return this.#withinTime({ timeoutMs }, (signal) => orders.switch(order, { signal }));
  }

  /**
   * What awaits an operator's signature: changes that no failure forces, and sealed blocks that no operator has signed. Rejects with
   * `CLUSTER_NO_OPERATORS` if the cluster was founded without operator keys, or `RAFT_NO_QUORUM`.
   */
  pending(options: { readonly timeoutMs: number }): Promise<PendingApprovals> {
    return this.#withinTime(options, (signal) => this.running().approvals.pending({ signal }));
  }

  /** How many changes await an operator's approval on this leader; undefined on other nodes and where there are no operator keys. */
  waitingShifts(): number | undefined {
    const { consensus, machine, loop } = this.running();
    const { state } = machine.formation;
    if (state?.formation.operators === undefined || consensus.status().role !== "leader") return undefined;
    return loop.waiting(state).length;
  }

  /**
   * Commits a change that an operator has approved; resolves with the generation after it. Rejects with `TOPOLOGY_NOT_AN_OPERATOR`, with
   * `CHAIN_OTHER_APPROVAL` if the signature is for something else or for an older head, or as {@link shift} does.
   */
  approve(
    statement: ApprovalStatement,
    approval: OperatorSignature,
    options: { readonly timeoutMs: number },
  ): Promise<number> {
    return this.#withinTime(options, (signal) => this.running().approvals.approve(statement, approval, { signal }));
  }

  /**
   * Queues the enrolment or revocation of an operator key for approval, then rejects with `CLUSTER_AWAITS_OPERATOR`.
   */
  orderKey(verb: "enrol" | "revoke", key: NodeId, options: { readonly timeoutMs: number }): Promise<number> {
    return this.#withinTime(options, (signal) => this.running().approvals.order(verb, key, { signal }));
  }

  /**
   * Commits an operator's signature under a sealed head: canonical bytes of a cosignature. Needs a replica here. Rejects with
   * `TOPOLOGY_NOT_AN_OPERATOR`, `CHAIN_OTHER_HEAD`, `CHAIN_ALREADY_SIGNED` or `CHAIN_INVALID`.
   */
  async cosign(cosignature: Uint8Array, options: { readonly timeoutMs: number }): Promise<void> {
    const { result } = await this.running().consensus.propose(sealEnvelope("cosignature", cosignature), options);
    openResult(result);
  }

  /**
   * Archives the next segment of the sealed chain and has the cluster drop its blocks. Resolves with undefined if too few blocks may be archived.
   * Needs a replica on this node. Rejects with the error of the sink, `CHAIN_ARCHIVE_BROKEN` or `CHAIN_DROP_REFUSED`; nothing was dropped then.
   */
  archive(order: ArchiveOrder, options: { readonly signal: AbortSignal }): Promise<ArchivedSegment | undefined> {
    return this.running().archiver.archive(order, options);
  }

  /** The shifts above a generation that were committed while this process ran, as far as they are remembered (1,024), in order. */
  shiftsAbove(generation: number): readonly CommittedShift[] {
    return this.running().machine.formation.shiftsAbove(generation);
  }

  /** Transfers leadership to the most advanced voter if this node leads; resolves with that voter. */
  async handOver(options: { readonly timeoutMs: number }): Promise<NodeId | undefined> {
    const { consensus, formationView, membership } = this.running();
    const status = consensus.status();
    if (status.role !== "leader") return undefined;
    const reluctance = (id: NodeId): number => Number(isVoteOnly(membership.view(), id));
    const formation = formationView.formation();
    const heirs = [...status.progress]
      .filter(([id]) => formation.nodes.get(id)?.replica === "voter" && formation.nodes.get(id)?.state === "active")
      .toSorted(
        ([one, a], [other, b]) =>
          b.matchIndex - a.matchIndex || reluctance(one) - reluctance(other) || a.silentMs - b.silentMs,
      );
    const heir = heirs[0]?.[0];
    if (heir !== undefined) await consensus.transferLeadership(heir, options);
    return heir;
  }

  /** The head of the chain, the highest sealed head, and, where there are operator keys, the highest head that an operator has signed. */
  chainHeads():
    | { readonly head: ChainHead; readonly sealed: ChainHead; readonly operatorSigned?: ChainHead }
    | undefined {
    const state = this.running().machine.formation.state;
    if (state === undefined) return undefined;
    const { head, sealed, operatorSigned, formation } = state;
    return formation.operators === undefined ? { head, sealed } : { head, sealed, operatorSigned };
  }

  #healthInput(): HealthInput {
    const running = this.running();
    return {
      declaration: this.declaration,
      node: this.#layers.attestor.identity.id,
      clusterId: running.origin.genesis.clusterId,
      running: true,
      face: running.face(),
      ...(running.isStalled() && { uncounted: "a stalled replica" }),
      ...(!running.holdsReplica() && { uncounted: "no replica" }),
      status: running.consensus.status(),
      view: running.membership.view(),
      formation: running.formationView.formation(),
      state: running.machine.formation.state,
      activeDeclaration: running.activeDeclaration,
      unadopted: running.unadopted(),
      clock: running.time.verdict(),
      disk: running.disk?.report,
      disks: running.disk?.cluster(),
      isRemoved: this.exclusion() !== undefined,
      isForgotten: this.exclusion() === "forgotten",
      findings: running.healthWatch.findings(),
    };
  }

  get #layers(): ClusterLayers {
    return this.running().layers;
  }

  /** Runs `work` with a deadline. Rejects with `late` after it, by default `RAFT_NO_QUORUM`, or `RAFT_LAGGING` under a quorum. */
  async #withinTime<T>(
    { timeoutMs }: { readonly timeoutMs: number },
    work: (signal: AbortSignal) => Promise<T>,
    late: { readonly code: string; readonly message: string } = { code: "RAFT_NO_QUORUM", message: "nobody decided" },
  ): Promise<T> {
    const timeout = () => refusedForNow(late.code, `${late.message} within ${timeoutMs} ms`);
    const { consensus, layers } = this.running();
    const done = withDeadline(layers.clock, timeoutMs, timeout, (signal) => unlessAborted(work(signal), signal));
    return reportingLag(done, consensus, layers.clock, late.message);
  }
}
