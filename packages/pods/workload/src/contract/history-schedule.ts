/** The parameter `history` of a class of standby volumes. */
import { InvalidValueError } from "@revoada/fabric";
import { readSpanMs } from "./history-span.ts";

/** Each point is a line of the volume's record, which is written with every copy. */
const maxPoints = 100;
const maxTiers = 5;

/** One point in each period, for a span of time. */
export interface HistoryTier {
  readonly everyMs: number;
  readonly forMs: number;
}

/** Reads `off`, or tiers such as `1h for 1d, 1d for 7d`. The shortest period comes first. */
export function parseHistoryTiers(value: unknown, path: string): readonly HistoryTier[] {
  const refuse = (expected: string): never => {
    throw new InvalidValueError(path, value, expected);
  };
  const syntax = '"off", or periods and spans such as "1h for 1d, 1d for 7d"';
  if (value === "off") return [];
  const tiers = (typeof value === "string" ? value : refuse(syntax)).split(",").map((tier) => {
    const [, every = "", span = ""] = /^(\w+) for (\w+)$/.exec(tier.trim()) ?? [];
    return { everyMs: readSpanMs(every) ?? refuse(syntax), forMs: readSpanMs(span) ?? refuse(syntax) };
  });
  if (tiers.some(({ everyMs, forMs }) => everyMs === 0 || forMs < everyMs))
    refuse("periods of at least 1s, each with a span that is no shorter");
  const points = tiers.reduce((sum, { everyMs, forMs }) => sum + forMs / everyMs, 0);
  if (points > maxPoints || tiers.length > maxTiers) refuse(`at most ${maxPoints} points in ${maxTiers} periods`);
  return tiers.toSorted((one, other) => one.everyMs - other.everyMs);
}
