import { dayMs, type Validity } from "./signing-record.ts";

/** Renewals begin months earlier, so a certificate comes this close to its end only if they fail. */
const warningMs = 30 * dayMs;

/** Why a certificate needs attention; undefined if it does not. */
export function expiryProblem(what: string, { fromMs, untilMs }: Validity, nowMs: number): string | undefined {
  const end = new Date(untilMs).toISOString();
  if (nowMs >= untilMs) return `${what} expired at ${end}`;
  if (nowMs < fromMs) return `${what} is not valid before ${new Date(fromMs).toISOString()}; check the clock`;
  return nowMs > untilMs - warningMs ? `${what} expires at ${end} and has not been renewed` : undefined;
}
