import type { Configuration, NodeId, PeerContext, Protocol, ReplicaId, StoreId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { ignore, TaskFailures, waitAtMost } from "@revoada/utils";
import { replicasOf, voteResult } from "../core/configuration.ts";
import { renewTimeouts, RunRegister, type Run, type RunAnswer, type RunClaim } from "../core/runs.ts";
import type { TermStart } from "../core/types.ts";
import { decodeClaim, decodeRunAnswer, encodeClaim, encodeRunAnswer } from "../wire/runs.ts";
import type { Requester } from "./identity-guard.ts";
import type { OpenedLog } from "./opening.ts";
import type { ResolvedOptions } from "./options.ts";
import { readRunFile, writeRunFile, type RunRecord } from "./run-file.ts";

/** Asks the other replicas whether this process may take part. */
export const runsProtocol: Protocol = { name: "/revoada/raft-runs/1", channel: "gossip" };

type GuardOptions = Pick<
  ResolvedOptions<never, never>,
  | "id"
  | "transport"
  | "clock"
  | "random"
  | "disk"
  | "runFile"
  | "groupId"
  | "electionTimeoutMs"
  | "mayLead"
  | "logger"
  | "metrics"
>;

/** A replica as the guard sees it. */
export interface GuardedReplica extends Pick<Requester, "request"> {
  /** Throws for a claim from another group, whose answer would be about the wrong replicas. */
  checkIdentity(peer: NodeId, identity: string | undefined): void;
  configuration(): Configuration | undefined;
  /** Whether it leads with a quorum, whom it follows, and what `peer` has acknowledged to it in this term. */
  witness(
    peer: NodeId,
    storeId: StoreId,
  ): { readonly isLeader: boolean; readonly leader: NodeId | undefined; readonly matchIndex: number };
  position(): { readonly lastIndex: number; readonly heldIndex: number };
  /** Called once on admission. `by` is the leader, if a leader decided. */
  admitted(by: ReplicaId | undefined): void;
  /** The log is outdated. The replica must not vote until a leader refills it. */
  outdated(): void;
  /** Called once if another process keeps this identity. */
  duplicate(): void;
}

/** One claim, sent to all peers. */
interface Round {
  readonly answers: Map<NodeId, RunAnswer>;
  /** Requests in flight. */
  pending: number;
}

/** Election timeouts after which one peer's consent is enough, or none for a single voter: the others may be gone, and a configuration old. */
const patienceTimeouts = 10;

/** Election timeouts between two writes that record only how far the peers' logs have come. */
const progressSaveTimeouts = 10;
/** On a slow disk they pause for this multiple of their own duration, to leave it to the log. */
const progressSavePause = 5;

/**
 * Keeps one identity from voting twice: asks the other replicas before its own takes part, repeats that while it runs, and answers their
 * requests. `core/runs.ts` has the rules.
 */
export class RunGuard {
  /** Kept in the run file, and written with its next change. */
  terms: readonly TermStart[] = [];
  readonly #options: GuardOptions;
  readonly #replica: GuardedReplica;
  #register: RunRegister;
  #storeId!: StoreId;
  #run: Run = { number: 0, id: "" };
  #previousId = "";
  #outdated = false;
  #state: "new" | "asking" | "admitted" | "duplicate" | "stopped" = "new";
  /** When it began to ask, or a peer last objected. */
  #sinceMs = 0;
  /** Peers whose last answer was to wait or to ask their leader. */
  readonly #objectors = new Set<NodeId>();
  #cancel: (() => void) | undefined;
  #cancelRetry: (() => void) | undefined;
  readonly #saveFailures: TaskFailures;
  #saving: Promise<void> = Promise.resolve();
  /** A save that has not begun, and so covers every change until it does. */
  #nextSave: Promise<void> | undefined;
  #nextProgressSaveMs = Number.NEGATIVE_INFINITY;
  #cancelProgressSave: (() => void) | undefined;
  #withdraw: (() => void)[] = [];
  /** Possible leaders, to be asked in the next round. One that joined while this replica was down is not in its configuration. */
  readonly #candidates = new Set<NodeId>();
  /** For each peer that was asked in this round, the earliest time to retry. Infinite unless its request failed. */
  readonly #askAgainMs = new Map<NodeId, number>();

  constructor(options: GuardOptions, replica: GuardedReplica) {
    this.#options = options;
    this.#saveFailures = new TaskFailures("failed to save the record of runs", options);
    this.#replica = replica;
    this.#register = new RunRegister(options.electionTimeoutMs);
  }

  /** True if the directory is older than what the replica had acknowledged, and was not refilled yet. */
  get isOutdated(): boolean {
    return this.#outdated;
  }

  get isAdmitted(): boolean {
    return this.#state === "admitted";
  }

  get isDuplicate(): boolean {
    return this.#state === "duplicate";
  }

  /** Starts a run and persists it before announcing it. Continues the last run if that fails, or if the log is only reopened. */
  async open({ storeId, isOnlyVoter, state }: OpenedLog): Promise<void> {
    if (this.#run.number > 0) return;
    const { disk, runFile, random, electionTimeoutMs, logger } = this.#options;
    this.#storeId = storeId;
    const last = await readRunFile(disk, runFile, storeId);
    // A log that was repaired or set aside may go on differently.
    this.terms =
      last?.terms.filter(({ index }) => index <= Math.min(state.hardState.commitIndex, state.lastIndex)) ?? [];
    this.#previousId = last?.run.id ?? "";
    // Nobody can refill an only voter, so it asks again. It leads if the learners that know better are stopped or were removed.
    this.#outdated = last?.outdated === true && !isOnlyVoter;
    this.#run = { number: (last?.run.number ?? 0) + 1, id: random.bytes(16).toHex() };
    this.#register = new RunRegister(electionTimeoutMs, last?.others);
    try {
      await this.#save();
    } catch (error) {
      logger.warn("failed to record this replica's start", { path: runFile, error });
      // Announcing a run that the directory lacks would make the next start look like an old copy.
      this.#run = last?.run ?? this.#run;
      this.#previousId = "";
    }
  }

  /** Registers the protocol and requests admission. */
  start(): void {
    const { transport, clock } = this.#options;
    this.#state = "asking";
    this.#sinceMs = clock.monotonicMs();
    this.#withdraw = [
      transport.handle(runsProtocol, { onRequest: (payload, context) => this.#answer(payload, context) }),
      transport.onEvent((event) => {
        if (event.type === "disconnected" && event.reason === "closed" && event.channel === "consensus")
          this.#register.closed(event.peer);
      }),
    ];
    this.#ask();
  }

  stop(): void {
    this.#state = this.#state === "duplicate" ? "duplicate" : "stopped";
    this.#cancel?.();
    this.#cancelRetry?.();
    for (const withdraw of this.#withdraw.splice(0)) withdraw();
    if (this.#cancelProgressSave !== undefined) this.#save().catch(ignore("a failed save is logged and retried"));
  }

  /** Resolves once the run file is no longer being written. */
  idle(): Promise<void> {
    return this.#saving;
  }

  /** Returns false for messages from a duplicate process. */
  hears(context: PeerContext, storeId: StoreId): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    this.#noteCandidate(context.peer);
    this.#announceTo(context.peer, nowMs);
    return this.#register.hear(context.peer, storeId, context.session, nowMs);
  }

  /**
   * Sends the claim to a peer that the last round missed. If that peer remembers an earlier run, it drops this replica's responses. As a leader it
   * could then never send the configuration that includes itself.
   */
  #announceTo(peer: NodeId, nowMs: number): void {
    if (!this.isAdmitted || nowMs < (this.#askAgainMs.get(peer) ?? nowMs)) return;
    if (this.#options.mayLead?.(peer) !== false) void this.#askOne(peer, this.#claim());
  }

  /** A leader has refilled the log. */
  refilled(): void {
    if (!this.#outdated) return;
    this.#outdated = false;
    this.#options.logger.info("the old copy of this replica's directory was refilled; it votes again");
    void this.#save().catch(ignore("a failed save is logged and retried"));
  }

  #save(): Promise<void> {
    const { disk, runFile, clock, electionTimeoutMs } = this.#options;
    this.#cancelProgressSave?.();
    this.#cancelProgressSave = undefined;
    if (this.#nextSave !== undefined) return this.#nextSave;
    const save = async (): Promise<void> => {
      this.#nextSave = undefined;
      const startedMs = clock.monotonicMs();
      this.#nextProgressSaveMs = startedMs + progressSaveTimeouts * electionTimeoutMs;
      const record: RunRecord = {
        ...{ storeId: this.#storeId, run: this.#run, outdated: this.#outdated },
        others: this.#register.remembered(),
        terms: this.terms,
      };
      await writeRunFile(disk, runFile, record);
      const nowMs = clock.monotonicMs();
      this.#nextProgressSaveMs = Math.max(this.#nextProgressSaveMs, nowMs + progressSavePause * (nowMs - startedMs));
    };
    const saved = this.#saving.then(save);
    this.#nextSave = saved;
    this.#saving = saved.then(
      () => this.#saveFailures.clear(),
      (error: unknown) => {
        this.#saveFailures.record(error);
        this.#retrySave();
      },
    );
    return saved;
  }

  /** A copy that was taken while a peer ran has the same run, and is recognized only by its shorter log. */
  #saveProgress(): void {
    const { clock } = this.#options;
    const delayMs = Math.max(0, this.#nextProgressSaveMs - clock.monotonicMs());
    this.#cancelProgressSave ??= clock.schedule(
      delayMs,
      () => void this.#save().catch(ignore("a failed save is logged and retried")),
    );
  }

  /** Waits for the disk for one election timeout at most, because the peer takes no part until it has the answer. */
  async #saveRunOf(peer: NodeId): Promise<void> {
    const { clock, electionTimeoutMs, logger } = this.#options;
    const saved = this.#save().catch((error: unknown) =>
      logger.warn("failed to record a peer's start", { peer: shortId(peer), error }),
    );
    await waitAtMost(electionTimeoutMs, saved, { clock });
  }

  /** Retries a failed save, so that the peers' runs and the outdated flag survive a restart. */
  #retrySave(): void {
    if (this.#state === "stopped" || this.#state === "duplicate") return;
    const { clock, electionTimeoutMs } = this.#options;
    this.#cancelRetry ??= clock.schedule(electionTimeoutMs, () => {
      this.#cancelRetry = undefined;
      this.#save().catch(ignore("a failed save is logged and retried"));
    });
  }

  #claim(): RunClaim {
    const stage = this.#state === "admitted" ? "admitted" : this.#outdated ? "refilling" : "asking";
    const { lastIndex, heldIndex } = this.#replica.position();
    return { storeId: this.#storeId, run: this.#run, previousId: this.#previousId, lastIndex, heldIndex, stage };
  }

  /** Asks all peers, and repeats that: every election timeout until it is admitted, every twenty afterwards. */
  #ask(): void {
    if (this.#state !== "asking" && this.#state !== "admitted") return;
    const { id, clock, random, electionTimeoutMs } = this.#options;
    const configuration = this.#replica.configuration();
    const others =
      configuration === undefined ? [] : [...replicasOf(configuration).keys()].filter((peer) => peer !== id);
    // A single voter without learners, or a replica without a configuration, has no peer to ask.
    if (others.length === 0) this.#admit();
    const peers = new Set([...others, ...this.#candidates]);
    peers.delete(id);
    this.#candidates.clear();
    this.#askAgainMs.clear();
    const round: Round = { answers: new Map(), pending: peers.size };
    const claim = this.#claim();
    for (const peer of peers) void this.#askOne(peer, claim, round);
    const pauses = this.#state === "admitted" ? renewTimeouts : 1;
    this.#cancel?.();
    this.#cancel = clock.schedule(pauses * electionTimeoutMs * (0.5 + random.float() / 2), () => this.#ask());
  }

  async #askOne(peer: NodeId, claim: RunClaim, round?: Round): Promise<void> {
    const { clock, electionTimeoutMs } = this.#options;
    this.#askAgainMs.set(peer, Number.POSITIVE_INFINITY);
    const answer = await this.#request(peer, claim);
    if (round !== undefined) round.pending -= 1;
    if (!this.#isCurrent(claim)) return;
    if (answer === undefined) this.#askAgainMs.set(peer, clock.monotonicMs() + electionTimeoutMs);
    else {
      round?.answers.set(peer, answer);
      this.#consider(peer, answer);
    }
    if (round !== undefined && this.#isEnough(round)) this.#admit();
  }

  /** Resolves with undefined if the peer does not answer. */
  async #request(peer: NodeId, claim: RunClaim): Promise<RunAnswer | undefined> {
    const { groupId, electionTimeoutMs } = this.#options;
    try {
      const timeoutMs = 4 * electionTimeoutMs;
      const encode = (identity?: string): Uint8Array => encodeClaim(groupId, claim, identity);
      const payload = await this.#replica.request(peer, runsProtocol, encode, { timeoutMs });
      return decodeRunAnswer(payload, groupId);
    } catch {
      // The peer is down or still opening its log, and is asked again.
      return undefined;
    }
  }

  /** False for a claim of an earlier run or stage. */
  #isCurrent(claim: RunClaim): boolean {
    return claim.run === this.#run && (claim.stage === "admitted") === this.isAdmitted;
  }

  #noteCandidate(peer: NodeId): void {
    if (this.#state === "asking" && this.#options.mayLead?.(peer) !== false) this.#candidates.add(peer);
  }

  #consider(peer: NodeId, answer: RunAnswer): void {
    if (this.#state !== "asking" && this.#state !== "admitted") return;
    switch (answer.verdict) {
      case "duplicate":
        return this.#standDown(peer);
      case "outdated":
        return this.#distrust(peer, answer.newestRun);
      case "ask":
        this.#noteCandidate(answer.leader);
        return this.#noteObjection(peer);
      case "wait":
        return this.#noteObjection(peer);
      case "granted":
        this.#objectors.delete(peer);
        if (answer.byLeader) this.#admit(peer);
    }
  }

  /** An objection holds for {@link patienceTimeouts}, even if the next claims to that peer are lost. */
  #noteObjection(peer: NodeId): void {
    this.#objectors.add(peer);
    this.#sinceMs = this.#options.clock.monotonicMs();
  }

  /**
   * Decides without a leader, once every request of the round has been answered or has failed. A peer that has just restarted grants
   * any copy. While a request times out, later rounds give the peers that hear the original more chances to object.
   */
  #isEnough({ answers, pending }: Round): boolean {
    const { clock, electionTimeoutMs, id } = this.#options;
    if (pending > 0) return false;
    if (answers.values().some(({ verdict }) => verdict !== "granted")) return false;
    const hasWaited = clock.monotonicMs() - this.#sinceMs > patienceTimeouts * electionTimeoutMs;
    if (this.#objectors.size > 0 && !hasWaited) return false;
    const configuration = this.#replica.configuration();
    const isQuorum =
      configuration === undefined ||
      voteResult(configuration, (voter) => voter.id === id || answers.has(voter.id) || undefined) === "won";
    // A single voter is a quorum without any answer, but first gives its learners time to object.
    return answers.size === 0 ? isQuorum && hasWaited : isQuorum || hasWaited;
  }

  #admit(leader?: NodeId): void {
    if (this.#state !== "asking") return;
    this.#state = "admitted";
    const configuration = this.#replica.configuration();
    const storeId = leader && configuration && replicasOf(configuration).get(leader);
    this.#replica.admitted(leader && storeId && { id: leader, storeId });
    // Tells this run to the peers that did not decide.
    this.#cancel?.();
    this.#cancel = this.#options.clock.schedule(0, () => this.#ask());
  }

  #distrust(peer: NodeId, newestRun: number): void {
    const { logger, metrics } = this.#options;
    this.#run = { number: Math.max(this.#run.number, newestRun) + 1, id: this.#run.id };
    if (!this.#outdated) {
      logger.error(
        "this replica's directory is an old copy: it lacks what the replica had acknowledged. It does not vote until a leader has refilled it",
        { knownBy: shortId(peer), newestRun },
      );
      metrics.count("revoada_raft_outdated_directories_total");
    }
    this.#outdated = true;
    this.#replica.outdated();
    void this.#save()
      .catch(ignore("a failed save is logged and retried"))
      .then(() => this.#ask());
  }

  #standDown(peer: NodeId): void {
    const { id, logger, metrics } = this.#options;
    this.#state = "duplicate";
    this.#cancel?.();
    logger.error(
      "another process runs with this node's key and directory; this one has stopped participating. " +
        "Stop one of the two. To keep this machine, add it as a new member with a key and a log of its own",
      { node: shortId(id), metBy: shortId(peer) },
    );
    metrics.count("revoada_raft_duplicates_total");
    this.#replica.duplicate();
  }

  async #answer(payload: Uint8Array, { peer, session }: PeerContext): Promise<Uint8Array> {
    const { groupId, clock, logger } = this.#options;
    const claim = decodeClaim(payload, groupId);
    this.#replica.checkIdentity(peer, claim.identity);
    const before = this.#register.remembered().find((each) => each.id === peer && each.storeId === claim.storeId);
    const witness = { nowMs: clock.monotonicMs(), ...this.#replica.witness(peer, claim.storeId) };
    const answer = this.#register.answer(peer, session, claim, witness);
    if (answer.verdict === "duplicate" || answer.verdict === "outdated")
      logger.warn("refused to admit a replica", { peer: shortId(peer), verdict: answer.verdict });
    // Persisted, so that an old copy is still detected after this replica restarts. Run 1 has no older copy, but may replace a clone's.
    const isNews = before === undefined ? claim.run.number > 1 : before.run.id !== claim.run.id;
    if (answer.verdict === "granted" && isNews) await this.#saveRunOf(peer);
    else if (answer.verdict === "granted" && claim.heldIndex > (before?.heldIndex ?? 0)) this.#saveProgress();
    return encodeRunAnswer(groupId, answer);
  }
}
