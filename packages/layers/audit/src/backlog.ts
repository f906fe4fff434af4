import type { Clock, Metrics } from "@revoada/fabric";
import { gapEntry, isUnauthenticated } from "./record.ts";

/** About 50,000 calls. */
const maxLength = 8 * 2 ** 20;
/** Without this limit, a stranger could push all other records out of the log within a minute. */
const strangers = { burst: 1000, intervalMs: 1000 };

type Cause = "overflow" | "unauthenticated-flood";

/** The entries that wait for the sink, and the count of those that found no room. */
export class Backlog {
  readonly #clock: Clock;
  readonly #metrics: Metrics | undefined;
  readonly #gaps = new Map<Cause, { readonly time: string; count: number }>();
  #entries: string[] = [];
  #length = 0;
  /** When the whole burst is available again. */
  #refilledMs = -Infinity;
  lost = 0;

  constructor(clock: Clock, metrics: Metrics | undefined) {
    this.#clock = clock;
    this.#metrics = metrics;
    for (const cause of ["overflow", "unauthenticated-flood"] satisfies Cause[])
      metrics?.count("revoada_audit_lost_records_total", 0, { cause });
  }

  add(entry: string): void {
    if (this.#length >= maxLength) return this.#drop("overflow");
    if (isUnauthenticated(entry) && !this.#admitStranger()) return this.#drop("unauthenticated-flood");
    this.#entries.push(entry);
    this.#length += entry.length;
  }

  /** Empties it. A flood is summed up only before a seal, or its gaps would be a flood too. */
  take(isSealing: boolean): string[] {
    const entries = this.#entries;
    [this.#entries, this.#length] = [[], 0];
    for (const [cause, { time, count }] of this.#gaps) {
      if (cause !== "overflow" && !isSealing) continue;
      entries.push(gapEntry(time, cause, count));
      this.#gaps.delete(cause);
    }
    return entries;
  }

  #admitStranger(): boolean {
    const nowMs = this.#clock.monotonicMs();
    const refilledMs = Math.max(this.#refilledMs, nowMs) + strangers.intervalMs;
    if (refilledMs - nowMs > strangers.burst * strangers.intervalMs) return false;
    this.#refilledMs = refilledMs;
    return true;
  }

  #drop(cause: Cause): void {
    const gap = this.#gaps.getOrInsertComputed(cause, () => ({
      time: new Date(this.#clock.wallMs()).toISOString(),
      count: 0,
    }));
    gap.count += 1;
    this.lost += 1;
    this.#metrics?.count("revoada_audit_lost_records_total", 1, { cause });
  }
}
