/**
 * The transport's figures as tables.
 */
import { figure, markdownTable, mebibytes, milliseconds, payloadName, ratio, ratioOfRounds, words } from "../table.ts";
import type { Comparison } from "../turns.ts";
import type { DisturbedFigures, HostileFigures } from "./disturbed.ts";

export function requestsTable(requests: readonly Comparison[]): string {
  const rows = requests.map((comparison) => {
    const { bare, transport } = comparison.standings;
    const cpu = [bare, transport].map((each) =>
      figure(((each?.leaderCpuSeconds ?? Number.NaN) + (each?.callerCpuSeconds ?? 0)) * 10, 1),
    );
    return [
      payloadName(comparison.payloadBytes),
      figure(comparison.callers),
      figure(bare?.perSecond),
      figure(transport?.perSecond),
      ratio(transport?.ratios["bare"]),
      ...[bare, transport].map((each) => [each?.p50Ms, each?.p99Ms].map((ms) => figure(ms, 2)).join(" / ")),
      ratioOfRounds(transport?.p99Ratios?.["bare"]),
      cpu.join(" / "),
    ];
  });
  const columns = ["payload", "callers", "bare", "transport", "ratio", "bare p50 / p99 ms", "transport p50 / p99 ms"];
  return markdownTable([...columns, "p99 ratio", "CPU µs per request, bare / transport"], rows);
}

function disturbedRow({ what, beside, idle, during, p99Ratios: toIdle }: DisturbedFigures): readonly string[] {
  const times = [idle.p50Ms, during.p50Ms, idle.p99Ms, during.p99Ms].map(milliseconds);
  return [what, beside, ...times, ratioOfRounds(toIdle)];
}

const disturbedColumns = [
  words("beside"),
  "at",
  "p50 idle",
  "p50 during",
  "p99 idle",
  "p99 during",
  "p99 ratio",
] as const;

export function channelsTable(channels: readonly DisturbedFigures[]): string {
  return markdownTable(disturbedColumns, channels.map(disturbedRow));
}

export function hostileTable(hostile: readonly HostileFigures[]): string {
  const rows = hostile.map((each) => [
    ...disturbedRow(each),
    figure(each.attempts.frames),
    figure(each.during.failed),
    mebibytes(Math.max(0, each.grownBytes)),
  ]);
  return markdownTable([...disturbedColumns, "frames sent", "good requests failed", "RSS growth"], rows);
}
