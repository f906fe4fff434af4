/** Says whether rounds of paired measurements show a difference. */
import { studentQuantile } from "../student.ts";

/** The chance that a table calls any row of two equal builds slower or faster. */
const falseAlarmShare = 0.05;

/** With two, Student's interval spans orders of magnitude. */
export const fewestRounds = 3;

/** What two builds needed for the same work in one round. */
export interface Pair {
  readonly measured: number;
  readonly other: number;
}

/** Ratios are of the measured build to the other. */
export interface Judgement {
  /** The geometric mean of the rounds. */
  readonly ratio: number;
  readonly low: number;
  readonly high: number;
  readonly verdict: "slower" | "faster" | "no difference shown";
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/**
 * Student's interval for the mean of the logarithms of the ratios, which treats half and double alike. It is widened for the number of `rows` that are
 * judged together (Bonferroni): of ten plain 95 % intervals, one would miss in four runs of ten.
 */
export function judge(rounds: readonly Pair[], rows: number): Judgement {
  const logarithms = rounds.map(({ measured, other }) => Math.log(measured / other));
  const centre = mean(logarithms);
  const freedom = rounds.length - 1;
  const standardError = Math.sqrt(mean(logarithms.map((value) => (value - centre) ** 2)) / freedom);
  const half = studentQuantile(1 - falseAlarmShare / (2 * rows), freedom) * standardError;
  const low = Math.exp(centre - half);
  const high = Math.exp(centre + half);
  const verdict = low > 1 ? "slower" : high < 1 ? "faster" : "no difference shown";
  return { ratio: Math.exp(centre), low, high, verdict };
}
