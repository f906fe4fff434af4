/** The last results of one URL, and when to ask it again. */
import type { AppFault } from "@revoada/fabric";
import type { Outcome } from "../visit/visit.ts";

/** With two timeouts and their explanations, an app that hangs is known to be down within 90 s. */
export const periodMs = 45_000;
const retryMs = 5_000;
const downMs = 15_000;
const kept = 24;
/** After a failure, it is asked often until so many requests in a row had an answer. */
const calmCount = 8;
const erraticFailures = 3;

/** One visit. */
export interface Sample {
  readonly outcome: Outcome;
  readonly address: string;
  /** What the visit has left out. */
  readonly notes: readonly string[];
  /** Why some visitors fail, although this one had an answer. */
  readonly partial?: AppFault | undefined;
}

export interface UrlResult extends Sample {
  /** True if the visit before it has failed too. */
  readonly isRepeated: boolean;
  /** False if the app has changed since. */
  readonly isCurrent: boolean;
  readonly answeredMs: number | undefined;
  /** The last fault, if failures and answers keep alternating while the app's pods stay the same. */
  readonly erratic: AppFault | undefined;
}

export class UrlLog {
  /** For each of the last visits, its fault. */
  #faults: readonly (AppFault | undefined)[] = [];
  #last: Sample | undefined;
  #answeredMs: number | undefined;
  #visitsSinceUpdate = 0;

  resultOf(isCurrent: boolean): UrlResult | undefined {
    const faults = this.#faults.slice(-this.#visitsSinceUpdate - 1);
    const onsets = faults.filter((fault, index) => index > 0 && fault !== undefined && faults[index - 1] === undefined);
    const erratic = onsets.length >= erraticFailures ? faults.slice(-calmCount).findLast(Boolean) : undefined;
    const isRepeated = this.#faults.at(-2) !== undefined;
    return this.#last && { ...this.#last, isRepeated, isCurrent, answeredMs: this.#answeredMs, erratic };
  }

  /** From the start of one visit to the next. Undefined for the usual period. */
  get soonerMs(): number | undefined {
    if (this.#faults.length === kept && this.#faults.every(Boolean)) return downMs;
    return this.#last?.partial !== undefined || this.#faults.slice(-calmCount).some(Boolean) ? retryMs : undefined;
  }

  add(sample: Sample, nowMs: number): void {
    const { outcome } = sample;
    this.#last = sample;
    this.#visitsSinceUpdate += 1;
    this.#faults = [...this.#faults, outcome.type === "fails" ? outcome.fault : undefined].slice(-kept);
    if (outcome.type === "answers") this.#answeredMs = nowMs;
  }

  /** Each update may cause an outage, so earlier failures say nothing about the new pods. */
  noteUpdate(): void {
    this.#visitsSinceUpdate = 0;
  }
}
