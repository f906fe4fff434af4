import type { ConsensusStatus, Generation, LogIndex, NodeId, StoreId, Term } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { RaftCore } from "../core/raft-core.ts";
import type { IdentityGuard } from "./identity-guard.ts";
import type { ResolvedOptions } from "./options.ts";
import type { RunGuard } from "./run-guard.ts";

/** Builds a replica's status, tracks since when it has a quorum, and logs changes of leadership. */
export class StatusReporter<Command, Result> {
  readonly #options: ResolvedOptions<Command, Result>;
  readonly #guard: RunGuard | undefined;
  readonly #identity: IdentityGuard | undefined;
  readonly #groupKey: string;
  #quorum = { value: false, sinceMs: 0 };
  #logged: { readonly leader: NodeId; readonly term: number } | undefined;

  constructor(
    options: ResolvedOptions<Command, Result>,
    guard: RunGuard | undefined,
    identity: IdentityGuard | undefined,
  ) {
    this.#identity = identity;
    this.#groupKey = options.groupId.toHex();
    this.#options = options;
    this.#guard = guard;
  }

  status(core: RaftCore, storeId: StoreId, stopped: boolean): ConsensusStatus {
    const nowMs = this.#options.clock.monotonicMs();
    this.noteQuorum(core, stopped);
    const leader = core.leader;
    const slowSyncMs = core.slowSyncMs(nowMs);
    const groupIdentity = this.#identity === undefined ? this.#groupKey : this.#identity.own.value;
    return {
      id: this.#options.id,
      storeId,
      role: stopped ? "stopped" : core.role,
      term: core.term as Term,
      firstIndex: core.firstIndex as LogIndex,
      lastIndex: core.lastIndex as LogIndex,
      durableIndex: core.durableIndex as LogIndex,
      commitIndex: core.commitIndex as LogIndex,
      appliedIndex: core.appliedIndex as LogIndex,
      configuration: core.configuration ?? { voters: [], learners: [], generation: 0 as Generation },
      configurationIndex: core.configurationIndex as LogIndex,
      quorum: this.#quorum.value,
      quorumSinceMs: Math.max(0, nowMs - this.#quorum.sinceMs),
      progress: this.#progress(core, nowMs),
      storage: core.storage,
      // Spreads come last, because V8 defines each property after one in a slow path.
      ...(leader === undefined || stopped ? {} : { leader }),
      ...(groupIdentity === undefined ? {} : { groupIdentity }),
      ...(slowSyncMs === undefined ? {} : { slowSyncMs }),
      ...(stopped ? {} : this.#withheld()),
      ...(core.isForked ? { withheld: "forked" } : {}),
    };
  }

  #progress(core: RaftCore, nowMs: number): ConsensusStatus["progress"] {
    const progress = core.progress(nowMs);
    const foreign = this.#identity?.foreignMembers() ?? [];
    if (foreign.length === 0) return progress;
    return new Map(
      progress.entries().map(([id, seen]) => [id, foreign.includes(id) ? { ...seen, foreign: true } : seen]),
    );
  }

  #withheld(): Pick<ConsensusStatus, "withheld"> {
    const guard = this.#guard;
    if (guard === undefined) return {};
    if (guard.isDuplicate) return { withheld: "duplicate" };
    if (guard.isOutdated) return { withheld: "outdated" };
    return guard.isAdmitted ? {} : { withheld: "starting" };
  }

  noteQuorum(core: RaftCore, stopped = false): void {
    const { clock, electionTimeoutMs, stallToleranceMs } = this.#options;
    const nowMs = clock.monotonicMs();
    const seenMs = core.quorumSeenMs(nowMs);
    // While there is a leader, the stall tolerance applies.
    const patienceMs = core.leader === undefined ? electionTimeoutMs : Math.max(electionTimeoutMs, stallToleranceMs);
    const value = !stopped && nowMs - seenMs <= patienceMs;
    if (value === this.#quorum.value) return;
    // Date the loss to the timeout, not to this call.
    const lostMs = Number.isFinite(seenMs) ? Math.min(nowMs, seenMs + patienceMs) : nowMs;
    this.#quorum = { value, sinceMs: value ? nowMs : Math.max(this.#quorum.sinceMs, lostMs) };
  }

  /** Logs changes of leadership. Hosts of many groups count them in metrics only. */
  logLeader(core: RaftCore): void {
    const { leader, term, leaderLossReason: reason } = core;
    const { id, host, logger } = this.#options;
    const last = this.#logged;
    if (host !== undefined || (leader === last?.leader && (last === undefined || term === last.term))) return;
    if (last?.leader === id) logger.info("stepped down as leader", { term: last.term, reason });
    else if (last !== undefined) logger.info("leader lost", { leader: shortId(last.leader), term: last.term, reason });
    if (leader !== undefined) logger.info("leader elected", { leader: shortId(leader), term });
    this.#logged = leader && { leader, term };
  }
}
