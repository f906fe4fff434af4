import { type Clock, isFabricError, type Logger } from "@revoada/fabric";
import { ignore, Mutex, sleepAligned, sleepOrThrow, waitAtMost } from "@revoada/utils";
import type { Assessment } from "./report.ts";

/** A copy of the cluster's state. */
export interface StateCopy {
  /** Equal for copies that have the same assessment. */
  readonly digest: string;
  assess(): Promise<Assessment>;
}

export interface StandingAnswerOptions {
  readonly clock: Clock;
  readonly logger: Pick<Logger, "warn">;
  readonly signal: AbortSignal;
  /** Changes with each write and each change of the nodes. Costs next to nothing. */
  readonly version: () => string;
  readonly copyState: () => Promise<StateCopy>;
}

/** Free memory and the ages of standby copies change without a write, so they are read again after this long. */
const measurementsValidMs = 30_000;
/** While the cluster keeps changing, checks take a tenth of the time. A few may follow each other at once. */
const restFactor = 10;
const burstMs = 60_000;
/** A check that took longer may have been waiting, as for a node that had just died, so the excess counts less. */
const fullyChargedMs = 3_000;
const excessFactor = 3;
const followEveryMs = 5_000;
/** Once nobody has asked for this long, it is also the least time between two checks. */
const unattendedMs = 10 * 60_000;

/** Keeps the last assessment for as long as it holds, and bounds the cost of new ones. */
export class StandingAnswer {
  readonly #options: StandingAnswerOptions;
  readonly #checks = new Mutex();
  #last:
    | { readonly version: string; readonly copiedMs: number; readonly digest: string; readonly assessment: Assessment }
    | undefined;
  /** A check that has not begun. One that has may have missed a change, so callers never share it. */
  #queued: Promise<Assessment> | undefined;
  #restUntilMs = Number.NEGATIVE_INFINITY;
  #askedMs = Number.NEGATIVE_INFINITY;
  #isFollowing = false;
  #isFailing = false;

  constructor(options: StandingAnswerOptions) {
    this.#options = options;
  }

  /** Covers all changes before the call. Undefined if that takes longer than `waitMs`; the check then goes on. */
  async get(waitMs: number): Promise<Assessment | undefined> {
    this.#askedMs = this.#options.clock.monotonicMs();
    const valid = this.#valid();
    if (valid !== undefined) return valid;
    return waitAtMost(this.#restMs() > waitMs ? 0 : waitMs, this.#enqueue(), this.#options);
  }

  /** While `isWanted`, checks again whenever changes have come to rest, so that the next question need not wait. */
  async follow(isWanted: () => boolean): Promise<void> {
    if (this.#isFollowing) return;
    const { clock, signal, version } = this.#options;
    this.#isFollowing = true;
    let checked = { version: version(), atMs: clock.monotonicMs() };
    for (let before = checked.version; ; before = version()) {
      await sleepAligned(followEveryMs, this.#options);
      if (signal.aborted || !isWanted()) break;
      if (before === checked.version || before !== version()) continue;
      const nowMs = clock.monotonicMs();
      if (nowMs - this.#askedMs > unattendedMs && nowMs - checked.atMs < unattendedMs) continue;
      checked = { version: before, atMs: nowMs };
      await this.#enqueue().catch(ignore("the check has logged it"));
    }
    this.#isFollowing = false;
  }

  #enqueue(): Promise<Assessment> {
    return (this.#queued ??= this.#checks.run(() => this.#checkAfterRest()));
  }

  #valid(): Assessment | undefined {
    const { clock, version } = this.#options;
    if (this.#last?.version !== version()) return undefined;
    return clock.monotonicMs() - this.#last.copiedMs < measurementsValidMs ? this.#last.assessment : undefined;
  }

  #restMs(): number {
    return Math.max(0, this.#restUntilMs - this.#options.clock.monotonicMs());
  }

  async #checkAfterRest(): Promise<Assessment> {
    await sleepOrThrow(this.#restMs(), this.#options);
    this.#queued = undefined;
    return this.#valid() ?? this.#check();
  }

  async #check(): Promise<Assessment> {
    const { clock, copyState, logger, signal } = this.#options;
    const copiedMs = clock.monotonicMs();
    const version = this.#options.version();
    try {
      const copy = await copyState();
      const assessment = copy.digest === this.#last?.digest ? this.#last.assessment : await copy.assess();
      this.#last = { version, copiedMs, digest: copy.digest, assessment };
      this.#isFailing = false;
      return assessment;
    } catch (error) {
      // Most callers have stopped waiting by now. It is no failing task, because that would fail `health`.
      if (!this.#isFailing && !signal.aborted && !(isFabricError(error) && error.retryable)) {
        logger.warn("cannot predict the loss of machines", { error });
        this.#isFailing = true;
      }
      throw error;
    } finally {
      const tookMs = clock.monotonicMs() - copiedMs;
      const excessMs = Math.max(0, tookMs - fullyChargedMs);
      const chargedMs = restFactor * (tookMs - excessMs) + excessFactor * excessMs;
      this.#restUntilMs = Math.max(this.#restUntilMs, copiedMs - burstMs) + chargedMs;
    }
  }
}
