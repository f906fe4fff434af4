/** Renders the figures as plots. */
import type { Figures } from "./figures.ts";
import type { DetectionFigures } from "./gossip/detection.ts";
import type { SimulatedSize } from "./gossip/spread.ts";
import type { MasterFigures } from "./losses.ts";
import type { FailoverFigures } from "./raft/failover.ts";
import type { Growth } from "./raft/growth.ts";
import { lineChart, stripChart, type Panel, type Series } from "./svg/chart.ts";
import { payloadName } from "./table.ts";
import type { Comparison } from "./turns.ts";

const callersAxis = { label: "callers, each with one operation out", kind: "log" } as const;
type Legend = readonly { readonly key: string; readonly name: string; readonly kind: number }[];

/** Each program's name and mark, consistent across plots. */
const raftLegend: Legend = [
  { key: "leader", name: "callers on the leader", kind: 0 },
  { key: "follower", name: "callers on a follower", kind: 1 },
  { key: "bare", name: "bare program", kind: 2 },
  { key: "etcd", name: "etcd", kind: 3 },
  // Marks can be reused, because no plot shows both the bare baseline and leases.
  { key: "leader, lease", name: "leader, lease", kind: 2 },
  { key: "follower, lease", name: "follower, lease", kind: 4 },
];
const transportLegend: Legend = [
  { key: "transport", name: "this package", kind: 0 },
  { key: "bare", name: "bare TLS", kind: 2 },
];

type Plotted = "perSecond" | "p50Ms" | "p99Ms" | "p999Ms";

function seriesOf(comparisons: readonly Comparison[], plotted: Plotted, legend = raftLegend): readonly Series[] {
  const present = legend.filter(({ key }) => comparisons.some(({ standings }) => key in standings));
  return present.map(({ key, name, kind }) => ({
    name,
    kind,
    points: comparisons.flatMap(({ callers, standings }) => {
      const standing = standings[key];
      return standing === undefined ? [] : [[callers, standing[plotted]] as const];
    }),
  }));
}

/** Operations per second, with a panel for each size of payload. */
function ratesChart(title: string, comparisons: readonly Comparison[], label: string, legend: Legend): string {
  const panels = [...Map.groupBy(comparisons, (each) => each.payloadBytes)].map(([payloadBytes, ofSize]) => ({
    title: payloadName(payloadBytes),
    series: seriesOf(ofSize, "perSecond", legend),
  }));
  return lineChart({ title, x: callersAxis, y: { label, kind: "log" }, panels });
}

function latencyChart(title: string, comparisons: readonly Comparison[]): string {
  const panel = (name: string, plotted: Plotted): Panel => ({ title: name, series: seriesOf(comparisons, plotted) });
  return lineChart({
    title,
    x: callersAxis,
    y: { label: "milliseconds", kind: "log" },
    panels: [panel("p50", "p50Ms"), panel("p99", "p99Ms"), panel("p99.9", "p999Ms")],
  });
}

function readsChart(reads: readonly Comparison[]): string {
  return lineChart({
    title: "Linearizable reads",
    x: callersAxis,
    y: { label: "reads per second", kind: "log" },
    panels: [{ title: "", series: seriesOf(reads, "perSecond") }],
  });
}

function failoverChart({ killedMs, transferGapMs, etcdKilledMs }: FailoverFigures): string {
  return stripChart({
    title: "Time without writes, one mark for each loss, a line at the median",
    x: { label: "milliseconds", kind: "log" },
    rows: [
      { name: "planned transfer", kind: 1, samples: transferGapMs },
      { name: "leader killed", kind: 0, samples: killedMs },
      { name: "etcd: leader killed", kind: 3, samples: etcdKilledMs ?? [] },
    ],
  });
}

function growthSeries(growth: readonly Growth[], value: (growth: Growth) => number): readonly Series[] {
  return [true, false].map((compacted) => ({
    name: compacted ? "compacted every 10,000 entries" : "never compacted",
    kind: compacted ? 0 : 1,
    points: growth.filter((each) => each.compacted === compacted).map((each) => [each.entries, value(each)] as const),
  }));
}

function growthChart(growth: readonly Growth[]): string {
  return lineChart({
    title: "Restart of a member, until everything is applied",
    x: { label: "entries of 256 B", kind: "log" },
    y: { label: "milliseconds", kind: "log" },
    panels: [{ title: "", series: growthSeries(growth, ({ restart }) => restart.appliedMs) }],
  });
}

function memoryChart(growth: readonly Growth[]): string {
  const largest = (of: "steadyBytes" | "peakBytes"): readonly Series[] =>
    growthSeries(growth, ({ leader, follower }) => Math.max(leader[of], follower[of]) / 2 ** 20);
  return lineChart({
    title: "Resident memory of the largest member",
    x: { label: "entries of 256 B", kind: "log" },
    y: { label: "MiB", kind: "linear" },
    panels: [
      { title: "after collections", series: largest("steadyBytes") },
      { title: "peak", series: largest("peakBytes") },
    ],
  });
}

function detectionChart({ killedMs, silentMs, newsMs, serf }: DetectionFigures): string {
  return stripChart({
    title: "Until the last of the others knows, one mark for each time, a line at the median",
    x: { label: "milliseconds", kind: "log" },
    rows: [
      { name: "a value is set", kind: 2, samples: newsMs },
      { name: "killed", kind: 0, samples: killedMs },
      { name: "stopped", kind: 1, samples: silentMs },
      { name: "serf: killed", kind: 3, samples: serf?.killedMs ?? [] },
    ],
  });
}

function mastersChart(masters: readonly MasterFigures[]): string {
  const samples = (loss: MasterFigures["loss"], led: boolean): readonly number[] =>
    masters
      .filter((each) => each.loss === loss)
      .flatMap((each) => each.samples.filter((sample) => sample.led === led).map(({ replacedMs }) => replacedMs));
  return stripChart({
    title: "Time until a master is replaced, one mark for each loss, a line at the median",
    x: { label: "milliseconds", kind: "log" },
    rows: [
      { name: "killed: a follower", kind: 1, samples: samples("kill", false) },
      { name: "killed: the leader", kind: 0, samples: samples("kill", true) },
      { name: "stopped: a follower", kind: 2, samples: samples("pause", false) },
      { name: "stopped: the leader", kind: 3, samples: samples("pause", true) },
    ],
  });
}

function spreadChart(sizes: readonly SimulatedSize[]): string {
  const losses = sizes[0]?.spreads.map(({ loss }) => loss) ?? [];
  const largest = sizes.at(-1);
  return lineChart({
    title: "Who knows of a new value, simulated",
    x: { label: "rounds of gossip", kind: "linear" },
    y: { label: "% of the nodes", kind: "linear" },
    panels: losses.map((loss, at) => {
      const ours: Series[] = sizes.map(({ nodes, spreads }, kind) => ({
        name: `${nodes.toLocaleString("en-US")} nodes`,
        kind,
        points: [
          [0, 100 / nodes],
          ...(spreads[at]?.curve ?? []).map((share, step) => [(step + 1) / 10, share * 100] as const),
        ],
      }));
      const ideal: Series = {
        name: `ideal, ${largest?.nodes.toLocaleString("en-US")}`,
        kind: 4,
        points: [
          [0, 0],
          ...(largest?.spreads[at]?.idealCurve ?? []).map((share, step) => [step + 1, share * 100] as const),
        ],
      };
      return { title: `${Math.round(loss * 100)} % of frames lost`, series: [...ours, ideal] };
    }),
  });
}

/** The alternative text of each plot, by file name. */
export const plotTexts = {
  "commits.svg": "Commits per second by callers, for three sizes of payload",
  "latency.svg": "Latency of a commit by callers",
  "reads.svg": "Linearizable reads per second by callers",
  "failover.svg": "Times without writes",
  "restart.svg": "Restart of a member by entries",
  "memory.svg": "Resident memory by entries",
  "masters.svg": "Times until a lost master was replaced",
  "requests.svg": "Requests per second by callers, for three sizes of payload",
  "detection.svg": "Times until a death is known, and until news is everywhere",
  "spread.svg": "Share of the nodes that know, by rounds, for three shares of lost frames",
};

export type PlotName = keyof typeof plotTexts;

/** All plots by file name. Undefined for those without data. */
export function plotsOf(figures: Figures): Readonly<Record<PlotName, string | undefined>> {
  const { commits, reads, failover, growth, masters, requests, detection, spread } = figures;
  const commitsTitle = "Commits per second, three processes, every write synced";
  const requestsTitle = "Requests per second over one connection between two processes";
  const middle = commits?.filter(({ payloadBytes }) => payloadBytes === 256);
  return {
    "commits.svg": commits && ratesChart(commitsTitle, commits, "commits per second", raftLegend),
    "latency.svg": middle && latencyChart("Latency of a commit of 256 B", middle),
    "reads.svg": reads && readsChart(reads),
    "failover.svg": failover && failoverChart(failover),
    "masters.svg": masters && mastersChart(masters),
    "restart.svg": growth && growthChart(growth),
    "memory.svg": growth && memoryChart(growth),
    "requests.svg": requests && ratesChart(requestsTitle, requests, "requests per second", transportLegend),
    "detection.svg": detection && detectionChart(detection),
    "spread.svg": spread && spreadChart(spread),
  };
}
