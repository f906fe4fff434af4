import type { LocalHealth } from "@revoada/fabric";

export const tickMs = 100;
const stallThresholdMs = 500;
const holdMaxMs = 15_000;
const receiveFreeTurns = 2;
/** Bounds the draining on a host that always has pending input. */
const drainTurnsMax = 1_000;
const scoreMax = 7;
/** At this score a node stops raising suspicions. */
const unfitScore = 4;
/** Bounds that pause, so that a permanently slow node still detects failures. */
const unfitMaxMs = 60_000;
/** The score drops by one after this long without an incident. */
const forgivenessMs = 1_000;

/**
 * Tracks whether this node is healthy enough to judge others.
 *
 * After a stall, timers fire before buffered input is read, so every peer looks silent. Verdicts are frozen until the
 * input is drained, and then for the length of the stall.
 */
export class LocalHealthMonitor {
  readonly #heartbeatMs: number;
  #lastTickMs: number;
  #lagMs = 0;
  #lastStallMs = 0;
  #holdMs = 0;
  #draining = false;
  #quietTurns = 0;
  #turns = 0;
  #frozenUntilMs = Number.NEGATIVE_INFINITY;
  #score = 0;
  #scoreChangedMs: number;
  #unfitSinceMs: number | undefined;

  constructor(nowMs: number, heartbeatMs: number) {
    this.#lastTickMs = nowMs;
    this.#scoreChangedMs = nowMs;
    this.#heartbeatMs = heartbeatMs;
  }

  /** Resets the baseline, so that time before the first tick does not count as lag. */
  restart(nowMs: number): void {
    this.#lastTickMs = nowMs;
    this.#scoreChangedMs = nowMs;
  }

  /** Cumulative local lag. It is subtracted from observed silences. */
  lagMs(nowMs: number): number {
    return this.#lagMs + Math.max(0, nowMs - this.#lastTickMs - tickMs);
  }

  /**
   * Records the time. Call before judging and at least every {@link tickMs}; `tick` marks the periodic call. Returns
   * true after a stall; the driver must then call {@link turn}.
   */
  observe(nowMs: number, tick: boolean): boolean {
    const driftMs = nowMs - this.#lastTickMs - tickMs;
    const stalled = driftMs > stallThresholdMs;
    if (stalled) this.#stall(nowMs, driftMs);
    if (stalled || tick) {
      this.#lagMs += Math.max(0, driftMs);
      this.#lastTickMs = nowMs;
    }
    this.#forgive(nowMs);
    return stalled;
  }

  #stall(nowMs: number, driftMs: number): void {
    this.#lastStallMs = driftMs;
    this.#holdMs = Math.min(holdMaxMs, Math.max(2 * this.#heartbeatMs, driftMs, this.#holdMs));
    this.#draining = true;
    this.#quietTurns = 0;
    this.#turns = 0;
    this.blame(nowMs, 1 + Math.min(2, Math.floor(driftMs / 2_000)));
  }

  /** One turn of the event loop has passed. True while more are needed. */
  turn(nowMs: number, received: boolean): boolean {
    if (!this.#draining) return false;
    this.#quietTurns = received ? 0 : this.#quietTurns + 1;
    this.#turns += 1;
    if (this.#quietTurns < receiveFreeTurns && this.#turns < drainTurnsMax) return true;
    this.#draining = false;
    this.#frozenUntilMs = nowMs + this.#holdMs;
    this.#holdMs = 0;
    return false;
  }

  /** Raises the score after a stall or a refuted suspicion. */
  blame(nowMs: number, points: number): void {
    this.#score = Math.min(scoreMax, this.#score + points);
    this.#scoreChangedMs = nowMs;
    if (this.#score >= unfitScore) this.#unfitSinceMs ??= nowMs;
  }

  #forgive(nowMs: number): void {
    if (this.#score === 0 || nowMs - this.#scoreChangedMs < forgivenessMs) return;
    this.#score -= 1;
    this.#scoreChangedMs = nowMs;
    if (this.#score < unfitScore) this.#unfitSinceMs = undefined;
  }

  /** True while no verdict may be given. */
  frozen(nowMs: number): boolean {
    return this.#draining || nowMs < this.#frozenUntilMs;
  }

  /** Whether this node may raise suspicions. */
  maySuspect(nowMs: number): boolean {
    if (this.frozen(nowMs)) return false;
    return this.#unfitSinceMs === undefined || nowMs - this.#unfitSinceMs >= unfitMaxMs;
  }

  /** Own timeouts are stretched by this much: Lifeguard's local health multiplier. */
  get stretch(): number {
    return 1 + this.#score;
  }

  report(nowMs: number): LocalHealth {
    return Object.freeze({ score: this.#score, lastStallMs: this.#lastStallMs, frozen: this.frozen(nowMs) });
  }
}
