import type { Metrics } from "@revoada/fabric";

type Labels = Readonly<Record<string, string>>;

/** Metrics with a page that Prometheus can read (text exposition format 0.0.4). */
export interface MetricsRegistry extends Required<Metrics> {
  /** Registers a collector that runs at each scrape. */
  collect(source: (metrics: Metrics) => void): void;
  /** Drops all series of a metric, for one whose labels change. */
  forget(name: string): void;
  render(): string;
}

interface Scalar {
  readonly type: "counter" | "gauge";
  readonly series: Map<string, number>;
}
interface HistogramSeries {
  readonly counts: number[];
  sum: number;
  count: number;
}
interface Histogram {
  readonly type: "histogram";
  readonly bounds: readonly number[];
  readonly series: Map<string, HistogramSeries>;
  /** The series without labels. */
  plain: HistogramSeries | undefined;
}

/** More label combinations of one metric than this are a mistake, and must not fill the memory. */
const maxSeries = 1000;
const namePattern = /^[a-zA-Z_:][a-zA-Z0-9_:]*$/;

const boundsByUnit: readonly (readonly [RegExp, readonly number[]])[] = [
  [/_ms$/, [0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000]],
  [/_bytes$/, [256, 1024, 4096, 16_384, 65_536, 262_144, 1_048_576, 4_194_304, 16_777_216]],
  [/^kubelet_.*_seconds$/, [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 600]],
  [/_seconds$/, [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]],
];
const countBounds: readonly number[] = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096];

export function createMetrics(): MetricsRegistry {
  return new Registry();
}

class Registry implements MetricsRegistry {
  readonly #metrics = new Map<string, Scalar | Histogram>();
  readonly #sources = new Set<(metrics: Metrics) => void>();
  #dropped = 0;

  count(name: string, value = 1, labels?: Labels): void {
    const metric = this.#metric(name, "counter");
    if (metric?.type !== "counter" || !(value >= 0)) return;
    const key = this.#key(metric.series, labels);
    if (key !== undefined) metric.series.set(key, (metric.series.get(key) ?? 0) + value);
  }

  gauge(name: string, value: number, labels?: Labels): void {
    const metric = this.#metric(name, "gauge");
    if (metric?.type !== "gauge") return;
    const key = this.#key(metric.series, labels);
    if (key !== undefined) metric.series.set(key, value);
  }

  observe(name: string, value: number, labels?: Labels): void {
    const metric = this.#metric(name, "histogram");
    if (metric?.type !== "histogram" || Number.isNaN(value)) return;
    const series = labels === undefined ? (metric.plain ??= this.#seriesOf(metric)) : this.#seriesOf(metric, labels);
    if (series === undefined) return;
    const { bounds } = metric;
    let bucket = 0;
    while (bucket < bounds.length && value > (bounds[bucket] as number)) bucket += 1;
    if (bucket < bounds.length) series.counts[bucket] = (series.counts[bucket] ?? 0) + 1;
    series.sum += value;
    series.count += 1;
  }

  collect(source: (metrics: Metrics) => void): void {
    this.#sources.add(source);
  }

  forget(name: string): void {
    this.#metrics.delete(name);
  }

  beforeRead(update: () => void): () => void {
    this.#sources.add(update);
    return () => this.#sources.delete(update);
  }

  render(): string {
    for (const source of this.#sources) source(this);
    if (this.#dropped > 0) this.gauge("revoada_metrics_dropped_series", this.#dropped);
    const lines: string[] = [];
    for (const [name, metric] of [...this.#metrics].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
      if (metric.series.size === 0) continue;
      lines.push(`# TYPE ${name} ${metric.type}`);
      if (metric.type === "histogram")
        for (const [key, series] of metric.series) lines.push(...histogramLines(name, metric.bounds, key, series));
      else for (const [key, value] of metric.series) lines.push(`${name}${braced(key)} ${numberText(value)}`);
    }
    return `${lines.join("\n")}\n`;
  }

  /** The metric of a name; undefined where the name is unfit or already of another type. */
  #metric(name: string, type: "counter" | "gauge" | "histogram"): Scalar | Histogram | undefined {
    const known = this.#metrics.get(name);
    if (known !== undefined) return known.type === type ? known : undefined;
    if (!namePattern.test(name)) return undefined;
    const made: Scalar | Histogram =
      type === "histogram"
        ? { type, bounds: boundsOf(name), series: new Map(), plain: undefined }
        : { type, series: new Map() };
    this.#metrics.set(name, made);
    return made;
  }

  #seriesOf(histogram: Histogram, labels?: Labels): HistogramSeries | undefined {
    const key = this.#key(histogram.series, labels);
    if (key === undefined) return undefined;
    if (!histogram.series.has(key))
      histogram.series.set(key, { counts: histogram.bounds.map(() => 0), sum: 0, count: 0 });
    return histogram.series.get(key);
  }

  #key(series: ReadonlyMap<string, unknown>, labels: Labels | undefined): string | undefined {
    const key = labels === undefined ? "" : labelText(labels);
    if (series.size < maxSeries || series.has(key)) return key;
    this.#dropped += 1;
    return undefined;
  }
}

function boundsOf(name: string): readonly number[] {
  return boundsByUnit.find(([unit]) => unit.test(name))?.[1] ?? countBounds;
}

/** The labels that were rendered last: the writes of a batch all count under the same ones. */
let rendered = { labels: {} as Labels, count: 0, text: "" };

function labelText(labels: Labels): string {
  const names = Object.keys(labels);
  if (names.length !== rendered.count || names.some((name) => labels[name] !== rendered.labels[name])) {
    const pairs = names.toSorted().map((name) => `${name}="${escapeLabel(labels[name] as string)}"`);
    rendered = { labels: { ...labels }, count: names.length, text: pairs.join(",") };
  }
  return rendered.text;
}

function escapeLabel(value: string): string {
  return value.replaceAll(/["\\\n]/g, (character) => (character === "\n" ? "\\n" : `\\${character}`));
}

function braced(...parts: readonly string[]): string {
  const labels = parts.filter((part) => part !== "").join(",");
  return labels === "" ? "" : `{${labels}}`;
}

function numberText(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return "+Inf";
  return value === Number.NEGATIVE_INFINITY ? "-Inf" : String(value);
}

function histogramLines(
  name: string,
  bounds: readonly number[],
  key: string,
  series: HistogramSeries,
): readonly string[] {
  let total = 0;
  const buckets = bounds.map((bound, index) => {
    total += series.counts[index] ?? 0;
    return `${name}_bucket${braced(key, `le="${bound}"`)} ${total}`;
  });
  return [
    ...buckets,
    `${name}_bucket${braced(key, 'le="+Inf"')} ${series.count}`,
    `${name}_sum${braced(key)} ${numberText(series.sum)}`,
    `${name}_count${braced(key)} ${series.count}`,
  ];
}
