import type {
  ConsensusStatus,
  LogBase,
  LogEntry,
  LogIndex,
  LogStore,
  NodeId,
  PeerContext,
  ReplicaId,
  StoreId,
  Term,
  TransportEvent,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { ignore, sleep } from "@revoada/utils";
import { RaftCore } from "../core/raft-core.ts";
import type { Effect, Event, MessageBody } from "../core/types.ts";
import {
  RaftBadFrameError,
  RaftLogForkedError,
  RaftNotLeaderError,
  RaftOtherGroupError,
  RaftStoppedError,
} from "../errors.ts";
import { ForeignFrameError } from "../wire/cbor.ts";
import type { ForwardedOutcome } from "../wire/forward.ts";
import { isStamp } from "../wire/identity.ts";
import { decodeMessages } from "../wire/messages.ts";
import { decodeTermStarts, encodeTermStarts } from "../wire/runs.ts";
import { Applier } from "./applier.ts";
import { ClockWatch } from "./clock-watch.ts";
import { CommitNotice } from "./commit-notice.ts";
import { Control } from "./control.ts";
import { ReplicaGauges } from "./gauges.ts";
import { answerForward, forwardCommands, requestReadIndex, forwardProtocol } from "./forwarding.ts";
import type { HostedReplica, Ticks } from "./host-link.ts";
import { IdentityGuard, type Requester, requesterOf } from "./identity-guard.ts";
import type { MachineRunner } from "./machine-runner.ts";
import { openLog, type OpenedLog } from "./opening.ts";
import type { ResolvedOptions } from "./options.ts";
import { heartbeatProtocol, Outbox, raftProtocol } from "./outbox.ts";
import { OwnIdentity } from "./own-identity.ts";
import { type InFlight, Proposals } from "./proposals.ts";
import { Reads } from "./reads.ts";
import { RunGuard, type GuardedReplica } from "./run-guard.ts";
import { snapshotProtocol } from "./snapshot-frames.ts";
import { Snapshots } from "./snapshots.ts";
import { StatusReporter } from "./status-reporter.ts";
import { termsProtocol, withNewTerms } from "./term-history.ts";
import { Ticker, type TickerTarget } from "./ticker.ts";
import { WriteQueue } from "./write-queue.ts";

/** Callbacks of a replica to its owner. */
export interface ReplicaOwner {
  changed(): void;
  stopped(error: unknown): void;
}

const maxReopenDelayMs = 30_000;

/** Messages that only candidates and leaders send. */
const leads: ReadonlySet<MessageBody["type"]> = new Set(["vote-request", "append", "heartbeat", "timeout-now"]);

/** Drives one Raft core: feeds it events and carries out its effects on the log, the machine, callers and peers. */
export class Replica<Command, Result> {
  readonly #options: ResolvedOptions<Command, Result>;
  readonly #runner: MachineRunner<Command, Result>;
  readonly #owner: ReplicaOwner;
  readonly proposals: Proposals<Result>;
  readonly reads: Reads;
  readonly control: Control;
  readonly #snapshots: Snapshots<Command, Result>;
  #ticker: Ticks | undefined;
  /** Until the peers admit this process, the core gets no ticks. The deadlines of callers still expire. */
  #isAdmitted = false;
  readonly #gauges: ReplicaGauges;
  /** Absent among many groups of one host. */
  readonly #guard: RunGuard | undefined;
  /** Absent if the group id is the identity. */
  readonly identity: IdentityGuard | undefined;
  readonly #requester: Requester;
  /** Set if lease reads are enabled. */
  readonly #clocks: ClockWatch | undefined;
  #core!: RaftCore;
  #openedMs = 0;
  #store!: LogStore;
  #storeId!: StoreId;
  #queue!: WriteQueue;
  #applier!: Applier<Command, Result>;
  #outbox!: Outbox;
  /** The size of the forwarded commands that the leader has not answered. */
  #forwardedBytes = 0;
  /** Peers whose connection for entries is open. */
  readonly #linked = new Set<NodeId>();
  #withdraw: (() => void)[] = [];
  #inbox: Event[] = [];
  #dispatching = false;
  #changed = false;
  readonly #commitNotice: CommitNotice;
  #stopped = false;
  readonly #reporter: StatusReporter<Command, Result>;

  constructor(options: ResolvedOptions<Command, Result>, runner: MachineRunner<Command, Result>, owner: ReplicaOwner) {
    this.#options = options;
    this.#runner = runner;
    this.#owner = owner;
    if (options.uniqueGroupId !== true) this.identity = this.#makeIdentityGuard();
    this.#requester = requesterOf(options, this.identity);
    const { clock, electionTimeoutMs, limits, metrics, codec } = options;
    const shared = {
      clock,
      limits,
      metrics,
      electionTimeoutMs,
      leaderWaitMs: options.leaderWaitMs,
      maxPendingReads: limits.maxPendingReads,
      dispatch: (event: Event): void => this.dispatch(event),
      isLeader: (): boolean => this.isLeader,
      leader: (): NodeId | undefined => this.knownLeader(),
      notLeader: (): Error => new RaftNotLeaderError(this.knownLeader()),
      slowSyncMs: (): number | undefined => this.#core.slowSyncMs(clock.monotonicMs()),
      watch: (): void => {
        this.#ticker?.armSweep();
        this.#applier.hurry();
      },
    };
    this.proposals = new Proposals<Result>({
      ...shared,
      forward: (to, commands, timeoutMs) => this.#forward(to, commands, timeoutMs),
      inFlight: () => (options.coalesceProposals === true ? this.#inFlight() : "nothing"),
      unfinishedBytes: () => this.#core.unfinishedBytes,
      decodeResult: (bytes) => codec.decodeResult(bytes),
    });
    this.reads = new Reads({
      ...shared,
      readTimeoutMs: Math.max(options.leaderWaitMs, limits.proposalTimeoutMs),
      hasLeader: () => this.#core.leader !== undefined,
      appliedIndex: () => this.#core.appliedIndex,
      checkClocks: () => this.#checkClocks(),
      forwardRead: (to, timeoutMs) => requestReadIndex(this.#requester, to, timeoutMs),
    });
    this.#commitNotice = new CommitNotice(clock, limits.commitNoticeDelayMs ?? 0, () => {
      this.proposals.flush();
      this.dispatch({ type: "announce" });
    });
    this.control = new Control(shared);
    this.#gauges = new ReplicaGauges({
      metrics,
      leaseReads: options.leaseReads,
      monotonicMs: () => clock.monotonicMs(),
      pendingProposals: () => this.proposals.pending,
      waitingProposals: () => this.proposals.waiting,
    });
    if (options.host === undefined) this.#guard = new RunGuard(options, this.#guarded());
    this.#reporter = new StatusReporter(options, this.#guard, this.identity);
    this.#snapshots = new Snapshots(this.#snapshotDependencies(), runner);
    // Two windows overlap a lease at most, and together they stay within its margin.
    if (options.leaseReads) this.#clocks = new ClockWatch(clock, electionTimeoutMs, options.leaseMarginMs / 2);
  }

  async #forward(to: NodeId, commands: readonly Uint8Array[], timeoutMs: number): Promise<readonly ForwardedOutcome[]> {
    const bytes = commands.reduce((sum, command) => sum + command.length, 0);
    this.#forwardedBytes += bytes;
    try {
      return await forwardCommands(this.#requester, to, commands, timeoutMs);
    } finally {
      this.#forwardedBytes -= bytes;
    }
  }

  /** What a message to a peer may have to wait for. A host of many groups has heartbeats of its own. */
  #bytesAhead(to: NodeId): number {
    return this.#options.host === undefined ? this.#core.inFlightBytesTo(to) + this.#forwardedBytes : 0;
  }

  #inFlight(): InFlight {
    if (!this.isLeader) return "nothing";
    if (this.#queue.isBusy) return "own write";
    return this.#core.lastIndex > this.#core.commitIndex ? "replication" : "nothing";
  }

  #makeIdentityGuard(): IdentityGuard {
    const own = new OwnIdentity(this.#options, (work, dropped) => this.#queue.task(work, dropped));
    return new IdentityGuard(this.#options, own, {
      core: () => this.#core,
      refuse: (leader) => this.#outbox.refuse(leader),
      fail: (error) => this.fail(error),
    });
  }

  #guarded(): GuardedReplica {
    return {
      request: this.#requester.request,
      checkIdentity: (peer, identity) => this.identity?.checkRequest(peer, identity),
      configuration: () => this.#core.configuration,
      witness: (peer, storeId) => {
        const core = this.#core;
        const { clock, electionTimeoutMs } = this.#options;
        const nowMs = clock.monotonicMs();
        const hasQuorum = !core.isRetired && nowMs - core.quorumSeenMs(nowMs) <= electionTimeoutMs;
        return {
          isLeader: core.isLeader && hasQuorum,
          leader: hasQuorum ? core.leader : undefined,
          matchIndex: core.hasPeer(peer, storeId) ? (core.progress(nowMs).get(peer)?.matchIndex ?? 0) : 0,
        };
      },
      position: () => {
        const { commitIndex, durableIndex, lastIndex } = this.#core;
        return { lastIndex, heldIndex: Math.min(commitIndex, durableIndex) };
      },
      admitted: (by) => this.#admitted(by),
      outdated: () => this.dispatch({ type: "log-outdated" }),
      duplicate: () => this.dispatch({ type: "retire" }),
    };
  }

  #makeTicker(): Ticks {
    const { clock, electionTimeoutMs, host } = this.#options;
    const target: TickerTarget = {
      wakeMs: () => (this.#isAdmitted ? this.#core.wakeMs : Infinity),
      awaitsLeader: () => !this.#core.isLeader,
      tick: () => this.dispatch({ type: "tick" }),
      stalled: (pausedMs) => this.#stalled(pausedMs),
      checkClocks: () => this.#checkClocks(),
      needsSweep: () => this.proposals.needsSweep || this.reads.needsSweep,
      sweep: () => this.#sweep(),
    };
    return host?.ticks(target) ?? new Ticker(clock, electionTimeoutMs, target);
  }

  #snapshotDependencies(): ConstructorParameters<typeof Snapshots>[0] {
    return {
      ...this.#options,
      storeId: () => this.#storeId,
      leadsSince: (term) => this.#core.isLeader && this.#core.term >= term,
      dispatch: (event) => this.dispatch(event),
      baseAt: (index) => this.#baseAt(index),
      firstIndex: () => this.#core.firstIndex,
      soundStore: () => (this.#core.storage === "ok" ? this.#store : undefined),
      durableIndex: () => this.#core.durableIndex,
      compact: (base) => this.#inTurn(() => this.#store.compact(base)),
      reset: (base) => this.#inTurn(() => this.#store.reset(base, this.#core.hardState())),
      machineFailed: (what, error) => this.fail(new Error(`${what}: ${String(error)}`, { cause: error })),
    };
  }

  get role(): ConsensusStatus["role"] {
    return this.#stopped ? "stopped" : this.#core.role;
  }

  get isLeader(): boolean {
    return !this.#stopped && this.#core.isLeader && this.#core.storage === "ok";
  }

  get transferAllowanceMs(): number {
    return this.#core.transferAllowanceMs;
  }

  /** The known or hinted leader, unless it is this replica. */
  knownLeader(): NodeId | undefined {
    const leader = this.#core.leader ?? this.#options.hintLeader?.();
    return leader === this.#options.id ? undefined : leader;
  }

  trimLog(keepBytes: number): Promise<void> {
    return this.#snapshots.trim(keepBytes);
  }

  /** Opens the log and creates the core from it. */
  async open(): Promise<void> {
    await this.#snapshots.open();
    const log = await openLog(this.#options, this.#runner.machine, this.#storeId);
    try {
      await this.identity?.own.open(log);
      await this.#guard?.open(log);
    } catch (error) {
      await log.store.close();
      throw error;
    }
    this.#adopt(log);
  }

  #adopt(log: OpenedLog): void {
    const { clock, random, transport, groupId, metrics } = this.#options;
    this.#store = log.store;
    this.#storeId = log.storeId;
    this.#outbox = new Outbox(
      transport,
      groupId,
      log.storeId,
      metrics,
      (to) => this.#bytesAhead(to),
      () => this.identity?.own.stamp,
    );
    this.#openedMs = clock.monotonicMs();
    this.#core = new RaftCore({
      id: this.#options.id,
      storeId: log.storeId,
      electionTimeoutMs: this.#options.electionTimeoutMs,
      stallToleranceMs: this.#options.stallToleranceMs,
      campaignDelayMs: this.#options.campaignDelayMs,
      snapshotIntervalEntries: this.#options.snapshotIntervalEntries,
      limits: this.#runner.machine.durable
        ? this.#options.limits
        : { ...this.#options.limits, applyUnsyncedAfterMs: Infinity },
      random: () => random.float(),
      log: this.#guard?.isOutdated === true ? { ...log.state, integrity: "corrupt" } : log.state,
      appliedIndex: this.#runner.machine.position().index,
      ...(this.#options.host === undefined ? {} : { presence: this.#options.host.presence }),
      ...(this.#options.leaseReads ? { leaseReads: { marginMs: this.#options.leaseMarginMs } } : {}),
      honorsLeases: true,
      nowMs: this.#openedMs,
    });
    const queue: WriteQueue = new WriteQueue(log.store, clock, metrics, {
      durable: (writes) => {
        for (const write of writes) for (const message of write.release) this.#outbox.add(message);
        this.dispatch({ type: "persisted", seq: writes.at(-1)?.seq ?? 0 });
        this.proposals.onDurable();
      },
      failed: (error) => this.#onStorageFailed(queue, error),
    });
    this.#queue = queue;
    this.#applier = new Applier({
      core: this.#core,
      store: log.store,
      runner: this.#runner,
      clock,
      limits: this.#options.limits,
      isCurrent: () => queue === this.#queue,
      hasCallers: () => this.proposals.needsSweep || this.reads.needsSweep,
      onResults: (entries, results) => this.proposals.onApplied(entries, results),
      onApplied: (index) => {
        this.dispatch({ type: "applied", index });
        this.reads.onApplied(index);
      },
      readFailed: (error) => this.#onStorageFailed(queue, error),
    });
  }

  /** Registers the protocols and requests admission from the peers. */
  takePart(): void {
    const { transport } = this.#options;
    this.#isAdmitted = this.#guard === undefined;
    this.#ticker = this.#makeTicker();
    this.#withdraw = [
      transport.handle(raftProtocol, { onMessage: (payload, context) => this.#receive(payload, context) }),
      transport.handle(forwardProtocol, {
        onRequest: (payload, { peer }) => answerForward(this.#options, this, payload, peer),
      }),
      transport.handle(snapshotProtocol, { onRequest: (payload, context) => this.#receiveSnapshot(payload, context) }),
    ];
    if (this.identity !== undefined) this.#withdraw.push(this.identity.start());
    const { host } = this.#options;
    if (host === undefined) this.#withdraw.push(transport.onEvent((event) => this.#onTransport(event)));
    if (host === undefined)
      this.#withdraw.push(
        transport.handle(heartbeatProtocol, { onMessage: (payload, context) => this.#receiveCopy(payload, context) }),
        transport.handle(termsProtocol, { onMessage: (payload, { peer }) => this.#receiveTerms(payload, peer) }),
      );
    if (host !== undefined) this.#withdraw.push(host.attach(this.#hosted()));
    this.dispatch({ type: "start" });
    this.#guard?.start();
  }

  #onTransport(event: TransportEvent): void {
    if (event.type !== "disconnected" || event.channel !== "consensus") return;
    this.#linked.delete(event.peer);
    this.dispatch({ type: "link-lost", peer: event.peer });
  }

  /** The peers have admitted this process. */
  #admitted(by: ReplicaId | undefined): void {
    this.#isAdmitted = true;
    // The leader may still have a connection to the process before this one, which does not read any more.
    if (by !== undefined) this.#outbox.greet(by);
    // Messages were ignored until now, so the election timer starts here. A single voter need not wait for it.
    if (this.#core.wakeMs > this.#openedMs) this.dispatch({ type: "stalled" });
    this.#changed = true;
    this.#drain();
  }

  #hosted(): HostedReplica {
    return {
      follows: (leader, term, ownStore) => {
        const core = this.#core;
        if (this.#stopped || core.isLeader || core.storage !== "ok" || ownStore !== this.#storeId) return false;
        return core.leader === leader && core.term === term;
      },
      leadsTo: (peer, term, peerStore) =>
        !this.#stopped && this.#core.term === term && this.#core.hasPeer(peer, peerStore),
      quiesce: (leader, term) => this.dispatch({ type: "quiesce", leader, term }),
      wake: () => this.dispatch({ type: "wake" }),
    };
  }

  /** A copy that arrives after the other connection has closed would make a dead leader look busy, and delay the election. */
  #receiveCopy(payload: Uint8Array, context: PeerContext): void {
    if (this.#linked.has(context.peer)) this.#receive(payload, context);
  }

  #receive(payload: Uint8Array, context: PeerContext): void {
    const { groupId, id, metrics, logger } = this.#options;
    let messages;
    try {
      messages = decodeMessages(payload, groupId, context.peer, id);
    } catch (error) {
      const reason = error instanceof ForeignFrameError ? error.reason : "malformed";
      metrics.count("revoada_raft_frames_dropped_total", 1, { reason });
      logger.debug("dropped a frame", { from: context.peer, error });
      return;
    }
    if (this.#stopped) return;
    const [first] = messages;
    if (first === undefined) return;
    if (this.identity?.hears(messages) === false)
      return metrics.count("revoada_raft_frames_dropped_total", 1, { reason: "identity" });
    if (!this.#isHeard(context, first.fromStore)) return;
    this.#linked.add(context.peer);
    const mayLead = this.#mayLead(context.peer);
    for (const message of messages) {
      if (isStamp(message)) continue;
      if (mayLead || (!leads.has(message.type) && message.term <= this.#core.term))
        this.#inbox.push({ type: "message", message });
      else metrics.count("revoada_raft_frames_dropped_total", 1, { reason: "no-leader" });
    }
    this.#drain();
  }

  /** Messages of a second process under a peer's identity are dropped, and so are all while this replica is held back. */
  #isHeard(context: PeerContext, fromStore: StoreId): boolean {
    const guard = this.#guard;
    if (guard === undefined) return true;
    const isCurrent = guard.hears(context, fromStore);
    if (!isCurrent) this.#options.metrics.count("revoada_raft_frames_dropped_total", 1, { reason: "duplicate" });
    return isCurrent && guard.isAdmitted;
  }

  async #receiveSnapshot(payload: Uint8Array, context: PeerContext): Promise<Uint8Array> {
    if (this.#guard?.isAdmitted === false) throw new RaftBadFrameError("this replica has not been admitted");
    if (!this.#mayLead(context.peer)) throw new RaftBadFrameError(`${shortId(context.peer)} may not lead`);
    if (this.identity?.isForeign(context.peer) === true) throw new RaftOtherGroupError(context.peer);
    return this.#snapshots.receive(payload, context);
  }

  #sendTerms(to: NodeId): void {
    const { transport, groupId } = this.#options;
    if (this.#guard !== undefined) transport.send(to, termsProtocol, encodeTermStarts(groupId, this.#guard.terms));
  }

  #receiveTerms(payload: Uint8Array, from: NodeId): void {
    this.dispatch({ type: "leader-terms", from, starts: decodeTermStarts(payload, this.#options.groupId) });
  }

  #mayLead(peer: NodeId): boolean {
    return this.#options.mayLead?.(peer) !== false;
  }

  /** Queues an event for the core and carries out its effects, after those of earlier events. */
  dispatch(event: Event): void {
    if (this.#stopped) return;
    this.#inbox.push(event);
    this.#drain();
  }

  #drain(): void {
    if (this.#dispatching || this.#stopped) return;
    this.#dispatching = true;
    try {
      for (let at = 0; at < this.#inbox.length; at += 1) {
        const effects = this.#core.step(this.#inbox[at] as Event, this.#options.clock.monotonicMs());
        for (const effect of effects) this.#runEffect(effect);
      }
    } catch (error) {
      this.fail(error);
    } finally {
      this.#inbox = [];
      this.#dispatching = false;
    }
    this.#afterDrain();
  }

  #afterDrain(): void {
    if (this.#stopped) return;
    this.identity?.review();
    this.#outbox.flush();
    if (this.#changed) {
      this.#changed = false;
      this.#applier.hurry();
      this.proposals.onRoleChanged();
      this.reads.onRoleChanged();
      this.control.onRoleChanged(this.#core.isLeader, this.#core.leader);
      this.#snapshots.onLeader(this.#core.leader, this.#core.term);
      this.#reporter.noteQuorum(this.#core);
      this.#reporter.logLeader(this.#core);
      this.#options.host?.changed();
      this.#owner.changed();
    }
    this.#gauges.note(this.#core);
    this.#ticker?.arm();
  }

  #runEffect(effect: Effect): void {
    switch (effect.type) {
      case "persist":
        return this.#queue.write(effect);
      case "send":
        return this.#outbox.add(effect.message);
      case "apply":
        return this.#applier.apply(effect);
      case "proposed":
        return this.proposals.onProposed(effect);
      case "reject":
        if (!this.proposals.onRejected(effect) && !this.reads.onRejected(effect)) this.control.onRejected(effect);
        return;
      case "committed":
        if (this.#guard !== undefined) this.#guard.terms = withNewTerms(this.#guard.terms, this.#core);
        if (!this.#core.isLeader) return;
        this.proposals.onCommitted();
        return this.#commitNotice.schedule();
      case "read-ready":
        return this.reads.onReady(effect);
      case "change-done":
        return this.control.onChangeDone(effect.id);
      case "transfer-done":
        return this.control.onTransferDone(effect);
      case "role-changed":
        return this.#noteRole();
      case "forked":
        throw new RaftLogForkedError(effect.leader, effect.index);
      case "quiesce-asked":
        return this.#options.host?.offer(effect.term, effect.peers);
      default:
        return this.#runTransferEffect(effect);
    }
  }

  #runTransferEffect(effect: Extract<Effect, { readonly type: `snapshot-${string}` | "read-log" }>): void {
    switch (effect.type) {
      case "read-log":
        return void this.#readLog(effect);
      case "snapshot-save":
        return this.#snapshots.save();
      case "snapshot-send":
        this.#sendTerms(effect.to.id);
        return void this.#snapshots.send(effect);
      case "snapshot-cancel":
        return this.#snapshots.cancel(effect.to);
      case "snapshot-install":
        return void this.#snapshots.install(effect.base).then(() => this.proposals.onInstalled(effect.base.index));
    }
  }

  #noteRole(): void {
    this.#changed = true;
    if (this.#core.storage === "ok" && this.#wasCorrupt) {
      if ("markRefilled" in this.#store) this.#markRefilled();
      this.#guard?.refilled();
    }
    this.#wasCorrupt = this.#core.storage === "corrupt";
  }

  #wasCorrupt = false;

  #markRefilled(): void {
    const store = this.#store as LogStore & { markRefilled(): Promise<void> };
    this.#queue.task(() => store.markRefilled());
  }

  async #readLog(effect: Extract<Effect, { readonly type: "read-log" }>): Promise<void> {
    const { to, term, from } = effect;
    let entries: readonly LogEntry[] = [];
    try {
      entries = await this.#store.read(from as LogIndex, (effect.upTo + 1) as LogIndex, effect.maxBytes);
    } catch (error) {
      this.#options.logger.warn("failed to read entries for a follower", { to, from, error });
    }
    this.dispatch({ type: "log-read", to, term, from, entries });
  }

  #baseAt(index: number): LogBase | undefined {
    const term = this.#core.termAt(index);
    // The index of the log's current base is valid too.
    if (term === undefined || index < this.#core.firstIndex - 1) return undefined;
    const configuration = this.#core.configurationAt(index);
    const position = { index: index as LogIndex, term: term as Term };
    return configuration === undefined ? position : { ...position, configuration };
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#queue.task(async () => {
        try {
          await work();
        } catch (error) {
          reject(error);
          throw error;
        }
        resolve();
      }, reject);
    });
  }

  #stalled(pausedMs = 0): void {
    if (this.#options.host === undefined) this.#options.metrics.count("revoada_raft_stalls_total");
    this.dispatch({ type: "stalled", pausedMs });
  }

  #checkClocks(): void {
    if (this.#clocks?.jumped() !== true) return;
    this.#options.logger.warn("the wall clock jumped: leases are void");
    this.dispatch({ type: "clock-jumped" });
  }

  #sweep(): void {
    if (this.#stopped) return;
    this.proposals.sweep();
    this.reads.sweep();
    this.#reporter.noteQuorum(this.#core);
    this.#gauges.note(this.#core);
  }

  /** A write or read of the log failed. The state of the disk is unknown until the log is reopened. */
  #onStorageFailed(queue: WriteQueue, error: unknown): void {
    if (this.#stopped || queue !== this.#queue || this.#core.storage === "failed") return;
    queue.stop();
    this.#options.logger.error("the log failed", { error });
    this.#options.metrics.count("revoada_raft_storage_failures_total");
    this.dispatch({ type: "storage-failed" });
    this.proposals.abandon("the log failed", error);
    this.reads.restart();
    this.control.abandon(error);
    void this.#reopen();
  }

  /** Present while the log is being reopened. */
  #opening: Promise<void> | undefined;

  async #reopen(): Promise<void> {
    const { clock, electionTimeoutMs, logger } = this.#options;
    await this.#runner.idle();
    await this.#store.close().catch((error: unknown) => logger.warn("failed to close the log", { error }));
    for (let delayMs = electionTimeoutMs; !this.#stopped; delayMs = Math.min(2 * delayMs, maxReopenDelayMs)) {
      await sleep(delayMs, { clock });
      if (this.#stopped) return;
      try {
        this.#opening = this.open();
        await this.#opening;
        break;
      } catch (error) {
        logger.warn("failed to reopen the log", { error });
      }
    }
    // A shutdown that did not wait for this had nothing to close.
    if (this.#stopped) return this.#store.close();
    this.#changed = true;
    this.dispatch({ type: "start" });
  }

  status(stopped: boolean): ConsensusStatus {
    return this.#reporter.status(this.#core, this.#storeId, stopped || this.#stopped);
  }

  /** Stops the replica after an error that leaves its state unreliable. */
  fail(error: unknown): void {
    if (this.#stopped) return;
    this.#halt(error);
    void this.#release();
    this.#owner.stopped(error);
  }

  /** Stops the replica; waits for writes and the machine for at most `limits.shutdownMs`. */
  async shutdown(): Promise<void> {
    if (!this.#stopped) this.#halt(undefined);
    await this.#release();
  }

  #halt(cause: unknown): void {
    const error = new RaftStoppedError(cause);
    this.proposals.stop(error);
    this.reads.stop(error);
    this.control.stop(error);
    this.#stopped = true;
    this.#ticker?.stop();
    this.#applier.stop();
    this.#gauges.stop();
    this.#guard?.stop();
    this.#snapshots.stop();
    for (const withdraw of this.#withdraw) withdraw();
    this.#withdraw = [];
  }

  #released: Promise<void> | undefined;

  #release(): Promise<void> {
    this.#released ??= this.#close();
    return this.#released;
  }

  async #close(): Promise<void> {
    const { clock, limits, logger } = this.#options;
    let cancel: (() => void) | undefined;
    const patience = new Promise<void>((resolve) => {
      cancel = clock.schedule(limits.shutdownMs, resolve);
    });
    // Waits for pending writes, the machine, snapshots and a reopening log.
    const opened = this.#opening?.catch(ignore("the replica is stopping")) ?? Promise.resolve();
    const ended = [this.#queue.idle(), this.#runner.idle(), this.#snapshots.idle(), opened];
    if (this.#guard !== undefined) ended.push(this.#guard.idle());
    await Promise.race([Promise.all(ended), patience]);
    this.#queue.stop();
    this.#runner.stop();
    const closed = this.#store.close().catch((error: unknown) => logger.warn("failed to close the log", { error }));
    await Promise.race([closed, patience]);
    cancel?.();
  }
}
