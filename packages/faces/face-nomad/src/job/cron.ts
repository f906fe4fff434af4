import { Cron } from "croner";
import type { Periodic } from "./types.ts";

/** Parses a cron expression. In Nomad a sixth field is the year, and only seven fields include seconds. */
export function parseCron(expression: string, timezone = "UTC"): Cron {
  const fields = expression.trim().replaceAll("?", "*").split(/\s+/);
  if (fields.length < 5 && !expression.startsWith("@")) throw new Error("missing field(s)");
  return new Cron((fields.length === 6 ? ["0", ...fields] : fields).join(" "), {
    paused: true,
    timezone,
    sloppyRanges: true,
  });
}

export function expressionsOf({ Spec, Specs }: Periodic): readonly string[] {
  return Spec === "" ? Specs : [Spec];
}

/** The first launch after `afterMs`, or infinity if there is none. */
export function nextLaunchMs(periodic: Periodic, afterMs: number): number {
  if (!periodic.Enabled) return Infinity;
  const next = (expression: string): number =>
    parseCron(expression, periodic.TimeZone).nextRun(new Date(afterMs))?.getTime() ?? Infinity;
  return Math.min(...expressionsOf(periodic).map(next));
}
