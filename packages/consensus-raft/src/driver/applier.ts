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
  onResults(entries: readonly LogEntry[], results: readonly (Result | undefined)[]): void;
  onApplied(index: number): void;
  readFailed(error: unknown): void;
}

/** Feeds the committed entries of one core to the machine in bounded batches, from memory or from the log. */
export class Applier<Command, Result> {
  readonly #options: ApplierOptions<Command, Result>;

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

  /** Undefined if reading failed, which is handled like a failed write, or where the core was replaced. */
  async #readToApply({ from, to }: Apply): Promise<readonly LogEntry[] | undefined> {
    const { limits } = this.#options;
    // No more than is applied at once: small entries would be read, checked and thrown away many times over.
    const end = Math.min(to + 1, from + limits.maxApplyEntries);
    try {
      const entries = await this.#options.store.read(from as LogIndex, end as LogIndex, limits.maxApplyBytes);
      return this.#options.isCurrent() && this.#options.core.storage !== "failed"
        ? this.#options.runner.pace.batchOf(entries)
        : undefined;
    } catch (error) {
      this.#options.readFailed(error);
      return undefined;
    }
  }

  /** Reporting to the core triggers the next batch. After a partial batch that waits for the next turn. */
  #onApplied(entries: readonly LogEntry[], results: readonly (Result | undefined)[], isWhole = true): void {
    this.#options.onResults(entries, results);
    const index = entries.at(-1)?.index ?? 0;
    const report = (): void => {
      if (this.#options.isCurrent() && index > 0) this.#options.onApplied(index);
    };
    if (isWhole) report();
    else this.#options.clock.nextTurn(report);
  }
}
