import { isFabricError, type LogIndex, type NodeId } from "@revoada/fabric";
import { onAbort, SerialMap } from "@revoada/utils";
import type { Effect } from "../core/types.ts";
import { RaftBackpressureError, RaftNoQuorumError, type RaftStoppedError } from "../errors.ts";
import type { LeaderCallDependencies } from "./proposals.ts";

interface Reader {
  readonly resolve: (index: LogIndex) => void;
  readonly reject: (error: unknown) => void;
  readonly deadlineMs: number;
  /** The deadline while there is no leader. */
  readonly leaderlessMs: number;
  readonly sinceMs: number;
  /** Asked by another replica: only the read index is needed, and it is not forwarded further. */
  readonly indexOnly: boolean;
  settled: boolean;
  release: (() => void) | undefined;
}

/** Dependencies of {@link Reads}. */
export interface ReadDependencies extends LeaderCallDependencies {
  /** How long a read may take while a leader is followed, unless its caller says otherwise. */
  readonly readTimeoutMs: number;
  readonly maxPendingReads: number;
  /** True if this replica leads or follows a leader; a hint does not count. */
  hasLeader(): boolean;
  appliedIndex(): number;
  /** Checks for clock jumps before a lease is used. */
  checkClocks(): void;
  forwardRead(to: NodeId, timeoutMs: number): Promise<number>;
}

/** Disjoint from the ids of proposals. */
const firstReadId: number = 2 ** 40;
/** Bounds how long a request to a lost leader holds up the reads behind it. */
const longestRepeatMs = 2_000;

/**
 * Linearizable reads (read index, dissertation §6.4). Reads of one turn share one request to the leader, and waiting requests share one
 * heartbeat round. A request has no effects, so it is repeated at the next leader until the deadline.
 */
export class Reads {
  readonly #dependencies: ReadDependencies;
  #waiting: Reader[] = [];
  readonly #asked = new SerialMap<readonly Reader[]>();
  /** Reads that wait for the machine to reach their index, in index order. */
  #behind: { readonly index: number; readonly readers: readonly Reader[] }[] = [];
  /** May be ahead of the core's applied index. */
  #appliedIndex = 0;
  #nextId = firstReadId;
  #count = 0;
  #forwarding = false;
  #flushScheduled = false;
  #retryAtMs = 0;
  #stopped: RaftStoppedError | undefined;

  constructor(dependencies: ReadDependencies) {
    this.#dependencies = dependencies;
  }

  get needsSweep(): boolean {
    return this.#count > 0;
  }

  wait(options: {
    readonly signal?: AbortSignal;
    readonly timeoutMs?: number;
    readonly indexOnly?: boolean;
  }): Promise<LogIndex> {
    const { clock, leaderWaitMs, readTimeoutMs, maxPendingReads } = this.#dependencies;
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped);
    if (options.signal?.aborted === true) return Promise.reject(options.signal.reason as Error);
    if (this.#count >= maxPendingReads) return Promise.reject(new RaftBackpressureError(`${this.#count} reads`));
    return new Promise((resolve, reject) => {
      const nowMs = clock.monotonicMs();
      const reader: Reader = {
        resolve,
        reject,
        deadlineMs: nowMs + (options.timeoutMs ?? readTimeoutMs),
        leaderlessMs: nowMs + (options.timeoutMs ?? leaderWaitMs),
        sinceMs: nowMs,
        indexOnly: options.indexOnly === true,
        settled: false,
        release: undefined,
      };
      const { signal } = options;
      if (signal !== undefined) reader.release = onAbort(signal, () => this.#fail(reader, signal.reason));
      this.#count += 1;
      this.#waiting.push(reader);
      this.#scheduleFlush();
    });
  }

  #scheduleFlush(): void {
    this.#dependencies.watch();
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    this.#dependencies.clock.nextTurn(() => {
      this.#flushScheduled = false;
      this.flush();
    });
  }

  flush(): void {
    this.#waiting = this.#waiting.filter((reader) => !reader.settled);
    if (this.#waiting.length === 0 || this.#stopped !== undefined) return;
    if (this.#dependencies.isLeader()) {
      const id = this.#nextId;
      this.#nextId += 1;
      this.#asked.set(id, this.#waiting);
      this.#waiting = [];
      this.#dependencies.checkClocks();
      return this.#dependencies.dispatch({ type: "read", id });
    }
    for (const reader of this.#waiting) if (reader.indexOnly) this.#fail(reader, this.#dependencies.notLeader());
    this.#waiting = this.#waiting.filter((reader) => !reader.settled);
    const leader = this.#dependencies.leader();
    const tooSoon = this.#dependencies.clock.monotonicMs() < this.#retryAtMs;
    // One request at a time: a read that arrives meanwhile needs a later index anyway.
    if (leader === undefined || this.#forwarding || this.#waiting.length === 0 || tooSoon) return;
    this.#forward(leader);
  }

  #forward(leader: NodeId): void {
    const readers = this.#waiting;
    this.#waiting = [];
    this.#forwarding = true;
    const nowMs = this.#dependencies.clock.monotonicMs();
    let lastMs = nowMs;
    let waitedMs = 0;
    for (const reader of readers) {
      lastMs = Math.max(lastMs, reader.deadlineMs);
      waitedMs = Math.max(waitedMs, nowMs - reader.sinceMs);
    }
    // A request has no effects, so it is soon repeated, perhaps at another leader. Repeats get longer, or every answer of a slow leader would be late.
    const attemptMs = Math.max(
      this.#dependencies.electionTimeoutMs,
      Math.min(Math.floor(waitedMs / 4), longestRepeatMs),
    );
    const timeoutMs = Math.max(1, Math.min(lastMs - nowMs, attemptMs));
    this.#dependencies.forwardRead(leader, timeoutMs).then(
      (index) => {
        this.#forwarding = false;
        this.#known(index, readers);
        this.flush();
      },
      (error: unknown) => {
        this.#forwarding = false;
        this.#again(readers);
        if (isFabricError(error, "RAFT_STOPPED")) return;
        this.sweep();
      },
    );
  }

  #again(readers: readonly Reader[]): void {
    this.#retryAtMs = this.#dependencies.clock.monotonicMs() + this.#dependencies.electionTimeoutMs / 5;
    this.#waiting = [...readers.filter((reader) => !reader.settled), ...this.#waiting];
  }

  onReady(effect: Extract<Effect, { readonly type: "read-ready" }>): void {
    for (const id of effect.ids) {
      const readers = this.#asked.get(id);
      if (readers === undefined) continue;
      this.#asked.delete(id);
      this.#known(effect.index, readers);
    }
  }

  onRejected(effect: Extract<Effect, { readonly type: "reject" }>): boolean {
    const readers = this.#asked.get(effect.id);
    if (readers === undefined) return false;
    this.#asked.delete(effect.id);
    if (effect.reason === "backpressure") {
      for (const reader of readers) this.#fail(reader, new RaftBackpressureError("reads"));
    } else {
      this.#again(readers);
    }
    return true;
  }

  #known(index: number, readers: readonly Reader[]): void {
    const here: Reader[] = [];
    const appliedIndex = Math.max(this.#appliedIndex, this.#dependencies.appliedIndex());
    for (const reader of readers) {
      if (reader.indexOnly || index <= appliedIndex) this.#succeed(reader, index);
      else here.push(reader);
    }
    if (here.length === 0) return;
    const at = this.#behind.findIndex((group) => group.index > index);
    this.#behind.splice(at < 0 ? this.#behind.length : at, 0, { index, readers: here });
  }

  /** The machine holds everything up to `index`. */
  onApplied(index: number): void {
    this.#appliedIndex = Math.max(this.#appliedIndex, index);
    while (this.#behind.length > 0 && (this.#behind[0] as { readonly index: number }).index <= index) {
      const group = this.#behind.shift() as { readonly index: number; readonly readers: readonly Reader[] };
      for (const reader of group.readers) this.#succeed(reader, group.index);
    }
  }

  onRoleChanged(): void {
    this.#retryAtMs = 0;
    if (this.#waiting.length > 0) this.#scheduleFlush();
  }

  sweep(): void {
    // An installed snapshot advances the applied index without `onApplied`.
    this.onApplied(this.#dependencies.appliedIndex());
    const nowMs = this.#dependencies.clock.monotonicMs();
    const hasLeader = this.#dependencies.hasLeader();
    const expire = (reader: Reader, awaitedIndex?: number): void => {
      if (nowMs >= (hasLeader ? reader.deadlineMs : reader.leaderlessMs))
        this.#fail(
          reader,
          new RaftNoQuorumError("read", nowMs - reader.sinceMs, awaitedIndex, this.#dependencies.slowSyncMs()),
        );
    };
    for (const reader of this.#waiting) expire(reader);
    this.#asked.forEach((readers) => readers.forEach((reader) => expire(reader)));
    for (const group of this.#behind) for (const reader of group.readers) expire(reader, group.index);
    this.#behind = this.#behind.filter((group) => group.readers.some((reader) => !reader.settled));
    this.flush();
  }

  /** Requeues the reads of a core that was replaced. */
  restart(): void {
    this.#asked.forEach((readers, id) => {
      this.#asked.delete(id);
      this.#again(readers);
    });
  }

  stop(error: RaftStoppedError): void {
    this.#stopped = error;
    this.restart();
    for (const reader of this.#waiting) this.#fail(reader, error);
    for (const group of this.#behind) for (const reader of group.readers) this.#fail(reader, error);
    this.#waiting = [];
    this.#behind = [];
  }

  #succeed(reader: Reader, index: number): void {
    if (!this.#settle(reader)) return;
    reader.resolve(index as LogIndex);
  }

  #fail(reader: Reader, error: unknown): void {
    if (this.#settle(reader)) reader.reject(error);
  }

  #settle(reader: Reader): boolean {
    if (reader.settled) return false;
    reader.settled = true;
    reader.release?.();
    this.#count -= 1;
    return true;
  }
}
