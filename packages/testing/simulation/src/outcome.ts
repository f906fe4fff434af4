import type { Counts } from "./totals.ts";
import { InvariantViolation } from "./violation.ts";

/** What ended a run, and the latest events before it. */
export interface Violation {
  readonly invariant: string;
  readonly message: string;
  readonly latest: readonly string[];
}

/** The part of a result that all simulators report. */
export interface Outcome<Totals = Counts<string>> {
  readonly seed: number;
  readonly totals: Totals;
  readonly traceHash: string;
  readonly virtualMs: number;
  readonly violation?: Violation | undefined;
}

export function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/** An error that names no invariant violates `no-crash`. */
export function violationOf(error: unknown, latest: readonly string[]): Violation {
  if (error instanceof InvariantViolation) return { invariant: error.invariant, message: error.message, latest };
  return { invariant: "no-crash", message: stackOf(error), latest };
}
