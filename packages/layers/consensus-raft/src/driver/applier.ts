import type { Clock, LogEntry, LogIndex, LogStore } from "@revoada/fabric";
import type { RaftCore } from "../core/raft-core.ts";
import type { Effect } from "../core/types.ts";
import type { MachineRunner } from "./machine-runner.ts";
import type { RaftLimits } from "./options.ts";

type Apply = Extract<Effect, { readonly type: "apply" }>;

/** Dependencies of an {@link Applier}. */
export interface ApplierOptions<Command, Result> {
  readonly core: RaftCore;
  readonly store: LogStore;
  readonly runner: MachineRunner<Command, Result>;
  readonly clock: Clock;
  readonly limits: RaftLimits;
  /** False once the log was reopened with another core. */
  isCurrent(): boolean;
  /** True while local proposals or reads wait. */
  hasCallers(): boolean;
  onResults(entries: readonly LogEntry[], results: readonly (Result | undefined)[]): void;
  onApplied(index: number): void;
  readFailed(error: unknown): void;
}

/** After a local proposal or read, a follower applies without pauses for this long, because the caller is likely to read again. */
const hurryMs = 250;

/** Feeds the committed entries of one core to the machine in bounded batches, from memory or from the log. */
export class Applier<Command, Result> {
  readonly #options: ApplierOptions<Command, Result>;
  /** Present while a follower lets committed entries accumulate. */
  #pause: { readonly report: () => void; readonly cancel: () => void } | undefined;
  #hurriedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: ApplierOptions<Command, Result>) {
    this.#options = options;
  }

  apply(effect: Apply): void {
    const { entries } = effect;
    if (entries === undefined) {
      this.#options.runner.applyRead(
        () => this.#readToApply(effect),
        (read, results) => this.#onApplied(read, results),
      );
      return;
    }
    const batch = this.#options.runner.pace.batchOf(entries);
    const isWhole = batch.length === entries.length;
    this.#options.runner.apply(batch, (results) => this.#onApplied(batch, results, isWhole));
  }

  /** Ends a follower's pause, and prevents others for a while. */
  hurry(): void {
    if (this.#options.core.isLeader && this.#pause === undefined) return;
    this.#hurriedAtMs = this.#options.clock.monotonicMs();
    // Deferred, so that the machine does not run inside a caller's `propose`.
    if (this.#pause !== undefined) this.#options.clock.nextTurn(() => this.#resume());
  }

  /** Cancels the timer of a pause. */
  stop(): void {
    this.#pause?.cancel();
    this.#pause = undefined;
  }

  #resume(): void {
    const report = this.#pause?.report;
    this.stop();
    report?.();
  }

  /** Undefined if reading failed, which is handled like a failed write, or where the core was replaced. */
  async #readToApply({ from, to }: Apply): Promise<readonly LogEntry[] | undefined> {
    const { limits, runner, store } = this.#options;
    // Entries beyond the next batch would be read, checked and discarded again for every batch.
    const next = runner.pace.limits;
    const end = Math.min(to + 1, from + Math.min(next.entries, limits.maxApplyEntries));
    try {
      const entries = await store.read(from as LogIndex, end as LogIndex, Math.min(next.bytes, limits.maxApplyBytes));
      return this.#options.isCurrent() && this.#options.core.storage !== "failed"
        ? runner.pace.batchOf(entries)
        : undefined;
    } catch (error) {
      this.#options.readFailed(error);
      return undefined;
    }
  }

  /** Reporting to the core triggers the next batch. After a partial or overdue batch that waits for the next turn, and on a follower it may wait longer. */
  #onApplied(batch: readonly LogEntry[], results: readonly (Result | undefined)[], isWhole = true): void {
    const { wasOverdue } = this.#options.runner.pace;
    const entries = wasOverdue ? batch.slice(0, results.length) : batch;
    this.#options.onResults(entries, results);
    const index = entries.at(-1)?.index ?? 0;
    const report = (): void => {
      if (this.#options.isCurrent() && index > 0) this.#options.onApplied(index);
    };
    const pauseMs = this.#pauseMsAfter(index);
    const { clock } = this.#options;
    // After input, the first `nextTurn` comes before any timer, and so before the heartbeats that are due.
    if (wasOverdue) clock.nextTurn(() => clock.nextTurn(report));
    else if (!isWhole) clock.nextTurn(report);
    else if (pauseMs === 0) report();
    else this.#pause = { report, cancel: clock.schedule(pauseMs, () => this.#resume()) };
  }

  /** Only a follower that has caught up and has no callers of its own pauses. */
  #pauseMsAfter(index: number): number {
    const { core, limits, clock } = this.#options;
    if (core.isLeader || index < core.commitIndex || this.#options.hasCallers()) return 0;
    return clock.monotonicMs() - this.#hurriedAtMs < hurryMs ? 0 : (limits.followerApplyIntervalMs ?? 0);
  }
}
