/**
 * The transport's figures as tables.
 */
import { type Aim, atLeast, atMost } from "../aim.ts";
import type { Figures } from "../figures.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, mebibytes, milliseconds, payloadName, ratio, ratioOfRounds, words } from "../table.ts";
import type { Comparison } from "../turns.ts";
import type { BulkFigures } from "./bulk.ts";
import type { DisturbedFigures, HostileFigures } from "./disturbed.ts";

/** Per-round ratios, or the ratio of medians for older results without them. */
function p99Ratios({ standings: { bare, transport } }: Comparison): readonly number[] {
  return transport?.p99Ratios?.["bare"] ?? [(transport?.p99Ms ?? Number.NaN) / (bare?.p99Ms ?? Number.NaN)];
}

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
      ratioOfRounds(p99Ratios(comparison)),
      cpu.join(" / "),
    ];
  });
  const columns = ["payload", "callers", "bare", "transport", "ratio", "bare p50 / p99 ms", "transport p50 / p99 ms"];
  return markdownTable([...columns, "p99 ratio", "CPU µs per request, bare / transport"], rows);
}

export function bulkTable(bulk: readonly BulkFigures[]): string {
  const rows = bulk.map(({ messageBytes, bare, transport, ratios }) => [
    payloadName(messageBytes),
    ...[bare, transport].map(({ bytesPerSecond }) => `${figure(bytesPerSecond / 1e6)} MB/s`),
    ratioOfRounds(ratios),
    [bare, transport].map(({ cpuSecondsPerGiB }) => figure(cpuSecondsPerGiB, 2)).join(" / "),
  ]);
  return markdownTable(["messages of", "bare", "transport", "ratio", "CPU s per GiB, bare / transport"], rows);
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

/** The transport's targets and results. */
export function transportAims({ requests = [], bulk = [], channels = [], hostile = [] }: Figures): readonly Aim[] {
  const toBare = requests.map(({ standings }) => standings["transport"]?.ratios["bare"] ?? Number.NaN);
  const p99ToBare = requests.map((each) => median(p99Ratios(each)));
  const beside = channels[0] && median(channels[0].p99Ratios);
  const attacked = hostile.map((each) => median(each.p99Ratios));
  const grown = hostile.map(({ grownBytes }) => Math.max(0, grownBytes));
  return [
    atLeast(0.7, "requests/s over one connection, every load: at least 0.7 of bare TLS", Math.min(...toBare)),
    atMost(1.5, "p99 of a request, every load: at most 1.5 times that of bare TLS", Math.max(...p99ToBare)),
    atLeast(0.8, "bulk: at least 0.8 of bare TLS", Math.min(...bulk.map(({ ratios }) => median(ratios)))),
    atMost(3, "p99 on the consensus channel during a bulk transfer: at most 3 times idle", beside),
    atMost(2, "p99 of a good peer during an attack: at most 2 times idle", Math.max(...attacked)),
    atMost(64 * 2 ** 20, "growth of a listener's RSS through an attack: at most 64 MiB", Math.max(...grown), mebibytes),
  ];
}
