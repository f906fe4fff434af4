import {
  type ApprovalAttestor,
  type ApprovalStatement,
  type BlockAttestor,
  type Clock,
  type Consensus,
  type ConsensusStatus,
  isFabricError,
  type Logger,
  type LogIndex,
  type MachineStore,
  type Membership,
  type NodeId,
  type OperatorSignature,
  type ShiftDecision,
  type TopologyStrategy,
  type Transition,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { type Policy, topologyReactor, type TopologyReactor } from "@revoada/topology";
import { type LeaderSituation, nextLeaderAction, ReplicationObserver } from "@revoada/topology/internal";
import { alignedDelayMs, TaskFailures } from "@revoada/utils";
import type { Sealer } from "../chain/sealer.ts";
import { CommandRefusedError } from "../errors.ts";
import type { ActiveDeclaration } from "../active-declaration.ts";
import { encodeDecided, encodeDecision } from "../machine/decision.ts";
import { GivenUpReplicas } from "./given-up-replicas.ts";
import { sealEnvelope } from "../machine/envelope.ts";
import type { FormationState } from "../machine/formation-state.ts";
import type { ClusterMachine } from "../machine/machine.ts";
import { encodeDropOrder, encodeKeepOrder } from "../machine/orders.ts";
import { openResult } from "../machine/result.ts";
import type { VersionMonitor } from "../version/monitor.ts";
import { AbsentNodes, type AbsentNodesOptions, withRemovedAsDead } from "./absent-nodes.ts";
import type { ClockCheck } from "./clock-check.ts";
import { OutageGrace } from "./outage-grace.ts";
import { SwitchWatch } from "./switch-watch.ts";
import { UnheardMembers } from "./unheard-members.ts";
import { WaitingShifts, type DroppedShift, type WaitingShift } from "./waiting-shifts.ts";

export interface FormationLoopOptions extends AbsentNodesOptions {
  /** The declaration that this node follows; each one gets its own reactor. */
  readonly activeDeclaration: ActiveDeclaration;
  readonly attestor: BlockAttestor & ApprovalAttestor;
  readonly consensus: Consensus<Uint8Array, Uint8Array>;
  readonly membership: Membership;
  readonly machine: ClusterMachine;
  readonly store: MachineStore;
  readonly sealer: Sealer;
  readonly versions: Pick<VersionMonitor, "raise" | "refuseOldMembers">;
  readonly clock: Clock;
  /** The time that commands are stamped with. */
  readonly time: Pick<ClockCheck, "isReady" | "nowMs" | "ready" | "verdict">;
  readonly logger: Logger;
  /** How the reactor decides; its default policies if absent. */
  readonly policies?: readonly Policy[] | undefined;
}

/** The reason recorded with a command. */
type Why = Pick<ShiftDecision, "kind" | "inputs">;

const order: Why = { kind: "order", inputs: {} };

/** Most actions in one tick: one often opens the way for the next, but never endlessly. */
const maxActionsPerTick = 12;

/** How often a command is rebuilt after another command was committed first. */
const maxCommitAttempts = 20;
/** Allows for slow disks. A leader without a majority gives up sooner. */
const minCommitTimeoutMs = 10_000;

/** Another command came first, or the change needs an approval. */
const expectedCodes = ["TOPOLOGY_COMMAND_REFUSED", "CLUSTER_AWAITS_OPERATOR"];

/**
 * The loop that changes the formation. Only the leader acts: once per reconciliation tick, and at once when leadership or the status of a member
 * changes. It first completes what an earlier round or leader left unfinished.
 */
export class FormationLoop {
  readonly #options: FormationLoopOptions;
  readonly #switches: SwitchWatch;
  readonly #waiting: WaitingShifts;
  #made: { readonly topology: TopologyStrategy; readonly reactor: TopologyReactor } | undefined;
  readonly #replication = new ReplicationObserver();
  readonly #givenUp: GivenUpReplicas;
  readonly #absent: AbsentNodes;
  readonly #outage = new OutageGrace();
  #unheard = new UnheardMembers();
  readonly #abort = new AbortController();
  #cancelTick: (() => void) | undefined;
  #running: Promise<void> | undefined;
  #again = false;
  #stopWatching: (() => void) | undefined;
  #term = -1;
  readonly #failures: TaskFailures;

  constructor(options: FormationLoopOptions) {
    this.#options = options;
    this.#failures = new TaskFailures("reconciliation failed", {
      ...options,
      signal: this.#abort.signal,
      expectedCodes,
    });
    this.#switches = new SwitchWatch(options.clock, options.activeDeclaration);
    this.#absent = new AbsentNodes(options);
    this.#givenUp = new GivenUpReplicas(options.store);
    this.#waiting = new WaitingShifts(options.attestor, options.clock);
  }

  start(): void {
    this.#stopWatching = this.#options.consensus.onChange((status) => {
      if (status.role === "leader") this.kick();
    });
    void this.#watchMembership();
    this.#schedule();
  }

  /** Runs a round now, or right after the one that is running. */
  kick(): void {
    if (this.#abort.signal.aborted) return;
    this.#noteOutage();
    if (this.#running !== undefined) {
      this.#again = true;
      return;
    }
    this.#running = this.#tick()
      .then(
        () => this.#failures.clear(),
        (error: unknown) => this.#failures.record(error),
      )
      .finally(() => {
        this.#running = undefined;
        if (this.#again) {
          this.#again = false;
          this.kick();
        }
      });
  }

  /** Leader only. Stops waiting for the boot of a node that gossip has not heard of, so that it is evicted soon. */
  giveUpOn(node: NodeId): void {
    this.#unheard.giveUp(node);
  }

  #noteOutage(): void {
    const { machine, membership, clock } = this.#options;
    const formation = machine.formation.state?.formation;
    if (formation !== undefined) this.#outage.note(membership.view(), formation, clock.monotonicMs());
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    this.#cancelTick?.();
    this.#stopWatching?.();
    await this.#running;
  }

  /**
   * Leader only. Commits transitions as one signed command on the present formation; resolves with the generation after them. Rejects with the
   * machine's refusal, with the errors of a proposal, and with `CLUSTER_AWAITS_OPERATOR` if the cluster has operator keys and the change needs an
   * approval: because no failure forces it, or because it was `ordered`.
   */
  async commit(transitions: readonly Transition[], reason: string, why: Why = order, ordered = false): Promise<number> {
    const state = this.#state();
    if (!this.#options.time.isReady()) await this.#options.time.ready(this.#abort.signal);
    // A reason may be 512 bytes long, and a character takes up to three.
    const short = reason.slice(0, 160).toWellFormed();
    if (ordered) await this.#keepOrder(state, transitions, short);
    else this.#waiting.check(state, { transitions, reason: short }, why);
    return this.#propose(state, transitions, short, why);
  }

  /**
   * Leader only. Commits an operator-approved change on the head that the statement names. Rejects like {@link commit}.
   */
  async approved({ transitions, reason, head }: ApprovalStatement, approval: OperatorSignature): Promise<number> {
    const state = this.#state();
    if (!this.#options.time.isReady()) await this.#options.time.ready(this.#abort.signal);
    const why = this.#waiting.why(state, { clusterId: state.genesis.clusterId, head, transitions, reason });
    return this.#propose(state, transitions, reason, why, approval);
  }

  /** Leader only. The changes that await operator approval, evaluated against this state. */
  waiting(state: FormationState): readonly WaitingShift[] {
    return this.#waiting.list(state);
  }

  /** Leader only. The last orders that were dropped without an approval, and why. */
  dropped(state: FormationState): readonly DroppedShift[] {
    return this.#waiting.dropped(state);
  }

  /** Rejects with `CLUSTER_AWAITS_OPERATOR` once the order is committed as waiting; resolves where it needs no approval. */
  async #keepOrder(state: FormationState, transitions: readonly Transition[], reason: string): Promise<void> {
    if (!this.#waiting.mustWait(state, { transitions, reason })) return;
    const { attestor, consensus, time } = this.#options;
    const { clusterId } = state.genesis;
    const { term } = consensus.status();
    const timeMs = time.nowMs(state.timeMs);
    await this.#submit("order", encodeKeepOrder(attestor, { clusterId, transitions, reason, term, timeMs }));
    if (this.#waiting.mustWait(this.#state(), { transitions, reason }))
      throw new CommandRefusedError("TOPOLOGY_COMMAND_REFUSED", "the formation changed before the order was committed");
  }

  async #submit(kind: "order" | "decided", body: Uint8Array): Promise<number> {
    const { consensus, activeDeclaration } = this.#options;
    const { electionTimeoutMs } = activeDeclaration.current.strategy.consensus;
    const timeoutMs = Math.max(minCommitTimeoutMs, 20 * electionTimeoutMs);
    const { result } = await consensus.propose(sealEnvelope(kind, body), { signal: this.#abort.signal, timeoutMs });
    return openResult(result).generation;
  }

  /** Drops orders that can no longer be approved, and logs why. */
  async #dropOrders(term: number): Promise<void> {
    const state = this.#options.machine.formation.state;
    if (state === undefined || state.orders.waiting.length === 0) return;
    const { time } = this.#options;
    const timeMs = time.nowMs(state.timeMs);
    // Orders expire only by a clock that the voters agree with.
    const expiryMs = time.verdict()?.trusted === true ? timeMs : undefined;
    for (const { id, reason, why } of this.#waiting.outdated(state, expiryMs)) {
      await this.#submit("order", encodeDropOrder({ id, why, term, timeMs }));
      this.#options.logger.warn("dropped an order that awaited approval", { order: reason, why });
    }
  }

  #state(): FormationState {
    const { state } = this.#options.machine.formation;
    if (state === undefined) throw new CommandRefusedError("CLUSTER_NO_GENESIS", "the cluster has no genesis yet");
    return state;
  }

  async #propose(
    state: FormationState,
    transitions: readonly Transition[],
    reason: string,
    why: Why,
    approval?: OperatorSignature,
  ): Promise<number> {
    const { attestor, consensus, time } = this.#options;
    const decision = encodeDecision({ ...why, transitions, reason });
    const command = attestor.signCommand({
      version: 1,
      clusterId: state.genesis.clusterId,
      baseGeneration: state.formation.generation,
      transitions,
      reason,
      decisionHash: attestor.hash(decision),
      timeMs: time.nowMs(state.timeMs),
      proposer: attestor.identity.id,
      term: consensus.status().term,
      ...(approval === undefined ? {} : { approval }),
    });
    return this.#submit("decided", encodeDecided(command, decision));
  }

  /** The time that a command would carry if it were proposed now. */
  nowMs(committedMs: number): number {
    return this.#options.time.nowMs(committedMs);
  }

  /**
   * Like {@link commit}, but retries if another command commits first. For transitions that stay valid after other
   * commands; `check` runs before each attempt and throws if they do not.
   */
  async commitAfterOthers(
    transitions: readonly Transition[],
    reason: string,
    { ordered = false, check }: { readonly ordered?: boolean; readonly check?: () => void } = {},
  ): Promise<number> {
    for (let attempt = 1; ; attempt += 1) {
      check?.();
      try {
        return await this.commit(transitions, reason, order, ordered);
      } catch (error) {
        if (!isFabricError(error, "TOPOLOGY_COMMAND_REFUSED") || attempt >= maxCommitAttempts) throw error;
      }
    }
  }

  #schedule(): void {
    const { clock, activeDeclaration } = this.#options;
    const { reconciliationCadenceMs } = activeDeclaration.current.strategy;
    this.#cancelTick = clock.schedule(alignedDelayMs(reconciliationCadenceMs, clock), () => {
      this.kick();
      if (!this.#abort.signal.aborted) this.#schedule();
    });
  }

  async #watchMembership(): Promise<void> {
    try {
      for await (const _change of this.#options.membership.changes({ signal: this.#abort.signal })) this.kick();
    } catch (error) {
      if (!this.#abort.signal.aborted) this.#options.logger.warn("membership changes ended", { error });
    }
  }

  #leads(): ConsensusStatus | undefined {
    const status = this.#options.consensus.status();
    return status.role === "leader" && !this.#abort.signal.aborted ? status : undefined;
  }

  async #tick(): Promise<void> {
    const status = this.#leads();
    if (status === undefined) return;
    if (status.term !== this.#term) {
      // A new leader acts on nothing before it has applied all that was committed before it.
      await this.#options.consensus.readBarrier({ signal: this.#abort.signal });
      await this.#options.time.ready(this.#abort.signal);
      this.#term = status.term;
      this.#waiting.clear();
      this.#unheard = new UnheardMembers();
    }
    for (let round = 0; round < maxActionsPerTick; round += 1) if (!(await this.#round())) break;
    if (this.#leads()?.term === this.#term) await this.#dropOrders(this.#term);
    if (this.#leads()?.term === this.#term) await this.#options.versions.raise(this.#abort.signal);
  }

  /** Carries out the next action; true if another may follow. */
  async #round(): Promise<boolean> {
    const status = this.#leads();
    const state = this.#options.machine.formation.state;
    if (status === undefined || state === undefined || status.term !== this.#term) return false;
    const { sealer, consensus, logger } = this.#options;
    const { signal } = this.#abort;
    const action = nextLeaderAction(this.#situation(status, state), this.#reactor());
    switch (action.kind) {
      case "wait":
        return false;
      case "seal":
        await sealer.seal({ signal });
        return true;
      case "configure": {
        const { generation, voters, learners } = action.configuration;
        logger.info("changing the log's voters and learners", {
          generation,
          voters: voters.map(({ id }) => shortId(id)),
          learners: learners.map(({ id }) => shortId(id)),
        });
        await consensus.changeVoters(action.configuration, { signal });
        return true;
      }
      case "transfer":
        logger.info("transferring leadership", { to: shortId(action.to) });
        await consensus.transferLeadership(action.to, { signal });
        return false;
      case "end-switch": {
        const { kind, reason, transitions } = action.decision;
        logger[kind === "confirm" ? "info" : "warn"](`declaration switch ended: ${reason}`, { verb: kind });
        await this.commit(transitions, reason, action.decision);
        return true;
      }
      case "commit":
        return this.#commitDecisions(state, action.decisions);
    }
  }

  #situation(status: ConsensusStatus, state: FormationState): LeaderSituation {
    const { activeDeclaration, membership, time, clock } = this.#options;
    const { strategy } = activeDeclaration.current;
    const { formation, sealing } = state;
    this.#noteOutage();
    const switchEnd = this.#switches.judge(state, status);
    const nowMs = time.nowMs(state.timeMs);
    const progress = new Map(status.progress);
    const givenUp = new Map(this.#givenUp.at(formation.generation));
    // Such a replica acknowledges entries before it stops at them, so it would seem to have caught up.
    for (const id of this.#options.versions.refuseOldMembers()) {
      const reported = progress.get(id);
      if (reported !== undefined) progress.set(id, { ...reported, matchIndex: 0 as LogIndex });
      givenUp.set(id, nowMs);
    }
    const view = this.#unheard.apply(membership.view(), formation, clock.monotonicMs());
    return {
      observation: {
        view: withRemovedAsDead(this.#outage.apply(view, formation, clock.monotonicMs()), state.names),
        formation,
        replication: this.#replication.observe({ ...status, progress }, formation, strategy, clock.monotonicMs()),
        strategy,
        leader: status.id,
        nowMs,
        givenUp,
        ...this.#absent.observe(state),
      },
      awaitsSeal: sealing.pending !== undefined,
      declaration: activeDeclaration.follows(formation.declared)
        ? "followed"
        : activeDeclaration.refusal === undefined
          ? "pending"
          : "refused",
      ...(formation.declared === undefined
        ? {}
        : { declaredMark: activeDeclaration.mark(formation.declared.declaration) }),
      ...(switchEnd === undefined ? {} : { switchEnd }),
    };
  }

  #reactor(): TopologyReactor {
    const { topology } = this.#options.activeDeclaration.current;
    const { policies } = this.#options;
    if (this.#made?.topology !== topology) {
      const reactor = topologyReactor({ topology, ...(policies === undefined ? {} : { policies }) });
      this.#made = { topology, reactor };
    }
    return this.#made.reactor;
  }

  async #commitDecisions(state: FormationState, decisions: readonly ShiftDecision[]): Promise<boolean> {
    const { logger } = this.#options;
    this.#waiting.keepDecided(state, decisions);
    let committed = 0;
    for (const decision of decisions) {
      const { kind, reason, transitions } = decision;
      if (!(await this.#absent.allows(state, decision))) continue;
      const isNew = !this.#waiting.has(state, decision);
      try {
        const generation = await this.commit(transitions, reason, decision);
        committed += 1;
        logger.info("formation changed", { decision: kind, reason, generation });
      } catch (error) {
        if (isFabricError(error, "CLUSTER_AWAITS_OPERATOR")) {
          if (isNew) logger.warn("formation change awaits an operator's approval", { decision: kind, reason });
          continue;
        }
        // Decisions of one round build on each other. If an earlier one awaits approval, a later one may be impossible; the next round decides again.
        if (state.formation.operators !== undefined && isFabricError(error, "TOPOLOGY_ILLEGAL_TRANSITION")) continue;
        logger.info("formation change not committed", { decision: kind, reason, error });
        // After another command came first, the next round decides on the new state.
        if (isFabricError(error, "TOPOLOGY_COMMAND_REFUSED")) return true;
        throw error;
      }
    }
    return committed > 0;
  }
}
