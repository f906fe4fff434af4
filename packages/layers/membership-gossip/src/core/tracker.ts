import type { MembershipStrategy } from "@revoada/fabric";
import { IntervalWindow } from "./phi.ts";

const backoffMaxMs = 60_000;
const beatsUntilHeard = 2;

/** The local host's health. */
export interface Circumstances {
  readonly nowMs: number;
  /** All the lag of this host so far; see `LocalHealthMonitor.lagMs`. */
  readonly lagMs: number;
  readonly stretch: number;
  readonly maySuspect: boolean;
  readonly frozen: boolean;
}

/** One observer's state for one subject. `silent` is a suspect past `suspicionMs`. */
export type Hearing = "heard" | "suspect" | "silent";

/** Tracks the heartbeats of one generation of a subject. */
export class BeatTracker {
  readonly #strategy: MembershipStrategy;
  #window: IntervalWindow;
  #hearing: Hearing = "heard";
  #lastBeatMs: number | undefined;
  #lagAtLastMs: number;
  #sequence = -1;
  #beatsInRow = 0;
  #silentSinceMs: number;
  #suspectSinceMs = 0;
  #refutations = 0;

  /** The first heartbeat gets extra time, because the nodes still have to connect. */
  constructor(strategy: MembershipStrategy, nowMs: number, lagMs: number) {
    this.#strategy = strategy;
    this.#window = new IntervalWindow(strategy.gossipCadenceMs);
    this.#silentSinceMs = nowMs + Math.max(1_000, 4 * strategy.failureDetectorTimeoutMs);
    this.#lagAtLastMs = lagMs;
  }

  get hearing(): Hearing {
    return this.#hearing;
  }

  /** When the last heartbeat came, undefined before the first. */
  get lastBeatMs(): number | undefined {
    return this.#lastBeatMs;
  }

  /** Whether enough consecutive heartbeats have arrived since the last silence. */
  get steady(): boolean {
    return this.#beatsInRow >= beatsUntilHeard;
  }

  #silenceMs(now: Circumstances, sinceMs: number): number {
    return Math.max(0, now.nowMs - sinceMs - (now.lagMs - this.#lagAtLastMs));
  }

  /** Suspicion, in phi. */
  phi(now: Circumstances): number {
    return this.#window.phi(this.#silenceMs(now, this.#silentSinceMs) / now.stretch);
  }

  /** Records a heartbeat. Returns false for a duplicate or reordered one. */
  beat(now: Circumstances, sequence: number): boolean {
    if (sequence <= this.#sequence) return false;
    this.#sequence = sequence;
    const intervalMs = this.#lastBeatMs === undefined ? undefined : now.nowMs - this.#lastBeatMs;
    const stalled = now.frozen || now.lagMs - this.#lagAtLastMs > this.#strategy.gossipCadenceMs / 2;
    if (intervalMs !== undefined && this.#hearing === "heard" && this.steady && !stalled) this.#window.add(intervalMs);
    const apart = intervalMs === undefined || this.quiet(now);
    this.#beatsInRow = apart ? 1 : this.#beatsInRow + 1;
    this.#lastBeatMs = now.nowMs;
    this.#silentSinceMs = now.nowMs;
    this.#suspectSinceMs = now.nowMs;
    this.#lagAtLastMs = now.lagMs;
    if (this.steady) {
      this.#hearing = "heard";
      this.#refutations = 0;
    }
    return true;
  }

  /** Whether a healthy host would suspect the subject by now. */
  quiet(now: Circumstances): boolean {
    const silenceMs = this.#silenceMs(now, this.#silentSinceMs) / now.stretch;
    return (
      silenceMs >= this.#strategy.failureDetectorTimeoutMs && this.#window.phi(silenceMs) >= this.#strategy.phiThreshold
    );
  }

  /** Judges the silence. */
  evaluate(now: Circumstances): Hearing {
    if (now.frozen) return this.#hearing;
    if (this.#hearing === "heard" && now.maySuspect && this.quiet(now)) {
      this.#hearing = "suspect";
      this.#suspectSinceMs = now.nowMs;
      this.#lagAtLastMs = now.lagMs;
      this.#beatsInRow = 0;
    } else if (this.#hearing === "suspect") {
      const suspicionMs = this.#strategy.suspicionMs * now.stretch;
      if (this.#silenceMs(now, this.#suspectSinceMs) >= suspicionMs) {
        this.#hearing = "silent";
        this.lose();
      }
    }
    return this.#hearing;
  }

  /** Resets the interval window after the subject's death. */
  lose(): void {
    this.#beatsInRow = 0;
    this.#window = new IntervalWindow(this.#strategy.gossipCadenceMs);
  }

  /**
   * Records that the subject refuted an accusation.
   *
   * If only this observer cannot hear it, they would loop forever. So the delay before the next accusation doubles,
   * unless another observer agrees.
   */
  refuted(now: Circumstances): void {
    if (this.#hearing === "heard" && this.steady) return;
    this.#hearing = "heard";
    const backoffMs = Math.min(backoffMaxMs, this.#strategy.suspicionMs * 2 ** Math.min(16, this.#refutations));
    this.#refutations += 1;
    this.#silentSinceMs = now.nowMs + backoffMs;
    this.#lagAtLastMs = now.lagMs;
  }

  /** Cancels the back-off because another observer accuses the subject. */
  seconded(now: Circumstances): void {
    if (this.#silentSinceMs > now.nowMs && this.#refutations > 0) this.#silentSinceMs = now.nowMs;
  }
}
