/** Stays within https://letsencrypt.org/docs/rate-limits/. The periods shrink only for lifetimes far below any of Let's Encrypt. */
import { isFromFuture } from "@revoada/utils";
import type { History } from "./facts.ts";
import { hourMs, lifetimeMsOf } from "./history.ts";
import { identifierOf } from "./hosts.ts";

/** The authority allows 5 an hour. */
const maxFailuresPerName = 4;
const maxDuplicates = 5;
const duplicateRefillMs = 34 * hourMs;
/** The authority allows 300. The rest is for renewals. */
const maxNewOrders = 200;
const ordersPeriodMs = 3 * hourMs;

export interface Wait {
  readonly untilMs: number;
  /** Absent for the back-off. */
  readonly reason?: string;
}

/** When fewer than `count` of the sorted times will be within the last `periodMs`. */
function freeAtMs(timesMs: readonly number[], count: number, periodMs: number): number {
  return (timesMs.at(-count) ?? -Infinity) + periodMs;
}

/** The limits of one authority, at one time. */
export class Limits {
  readonly #nowMs: number;
  readonly #failedMsByName = new Map<string, readonly number[]>();
  readonly #orderedMs: readonly number[];

  constructor(histories: readonly History[], nowMs: number) {
    this.#nowMs = nowMs;
    for (const { names, failedMs } of histories)
      for (const name of new Set(names.map(identifierOf)))
        this.#failedMsByName.set(name, this.#past([...(this.#failedMsByName.get(name) ?? []), ...failedMs]));
    this.#orderedMs = this.#past(histories.flatMap((one) => [...one.failedMs, ...one.issued.map(({ atMs }) => atMs)]));
  }

  /** The longest wait that is not over. */
  waitOf(history: History): Wait | undefined {
    return [
      ...this.#backOff(history),
      ...this.#failures(history),
      ...this.#duplicates(history),
      ...this.#orders(history),
    ]
      .filter(({ untilMs }) => untilMs > this.#nowMs)
      .toSorted((one, other) => other.untilMs - one.untilMs)[0];
  }

  #backOff({ attemptedMs, waitMs, retryAfterMs = 0 }: History): readonly Wait[] {
    return this.#past([attemptedMs]).map((atMs) => ({ untilMs: atMs + Math.max(waitMs, retryAfterMs) }));
  }

  #failures(history: History): readonly Wait[] {
    const periodMs = Math.min(hourMs, lifetimeMsOf(history) / 8);
    return history.names.map(identifierOf).map((name) => ({
      untilMs: freeAtMs(this.#failedMsByName.get(name) ?? [], maxFailuresPerName, periodMs),
      reason: `${name} has had ${maxFailuresPerName} orders without a certificate within an hour`,
    }));
  }

  #duplicates(history: History): readonly Wait[] {
    const refillMs = Math.min(duplicateRefillMs, lifetimeMsOf(history) / 4);
    const issuedMs = this.#past(history.issued.map(({ atMs }) => atMs));
    const untilMs = Math.min(
      freeAtMs(issuedMs, maxDuplicates, maxDuplicates * refillMs),
      freeAtMs(issuedMs, 1, refillMs),
    );
    return [{ untilMs, reason: `${maxDuplicates} certificates for these hosts were issued within a week` }];
  }

  #orders({ issued }: History): readonly Wait[] {
    if (issued.length > 0) return [];
    const untilMs = freeAtMs(this.#orderedMs, maxNewOrders, ordersPeriodMs);
    return [{ untilMs, reason: `the cluster has made ${maxNewOrders} orders within three hours` }];
  }

  #past(timesMs: readonly number[]): readonly number[] {
    return timesMs.filter((atMs) => !isFromFuture(atMs, this.#nowMs)).toSorted((one, other) => one - other);
  }
}
