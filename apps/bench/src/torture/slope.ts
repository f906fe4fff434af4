/** One observation. */
import { studentQuantile } from "../student.ts";
export interface Point {
  readonly x: number;
  readonly y: number;
}

/** A straight line through observations, and how sure its slope is. */
export interface Fit {
  readonly slope: number;
  /** The 95 % interval of the slope. */
  readonly low: number;
  readonly high: number;
  readonly count: number;
  /** Of residuals with those before them; above 0 they tell less than as many independent ones would. */
  readonly autocorrelation: number;
}

/**
 * The least-squares slope b = Sxy / Sxx of at least three observations in the order in which they were made, with its 95 %
 * interval b ± t · s.
 *
 * s² = SSR / f / Sxx, and t is the 0.975 quantile of Student's distribution with f degrees of freedom. f = n − 2 where the residuals
 * are independent. Where those of successive observations correlate (ρ > 0), f = n (1 − ρ) / (1 + ρ) − 2: the series says as much
 * as so many independent observations.
 */
export function fitLine(points: readonly Point[]): Fit {
  const count = points.length;
  if (count < 3) throw new RangeError(`a slope with an interval takes at least 3 observations, not ${count}`);
  const meanX = points.reduce((sum, { x }) => sum + x, 0) / count;
  const meanY = points.reduce((sum, { y }) => sum + y, 0) / count;
  let sxx = 0;
  let sxy = 0;
  for (const { x, y } of points) {
    sxx += (x - meanX) ** 2;
    sxy += (x - meanX) * (y - meanY);
  }
  if (sxx === 0) throw new RangeError("all observations were made at the same place");
  const slope = sxy / sxx;
  const residuals = points.map(({ x, y }) => y - meanY - slope * (x - meanX));
  const squares = residuals.reduce((sum, residual) => sum + residual ** 2, 0);
  const products = residuals.reduce((sum, residual, at) => sum + residual * (residuals[at - 1] ?? 0), 0);
  const autocorrelation = squares === 0 ? 0 : products / squares;
  const positive = Math.min(Math.max(autocorrelation, 0), 0.99);
  const inflation = (1 + positive) / (1 - positive);
  const freedom = Math.max(1, count / inflation - 2);
  const half = studentQuantile(0.975, freedom) * Math.sqrt(squares / freedom / sxx);
  return { slope, low: slope - half, high: slope + half, count, autocorrelation };
}

/** What an interval says of an aim that must not be exceeded. `undecided`: too few or too restless observations. */
export function judgeSlope(fit: Fit, aim: number): "within" | "exceeded" | "undecided" {
  if (fit.high <= aim) return "within";
  return fit.low > aim ? "exceeded" : "undecided";
}
