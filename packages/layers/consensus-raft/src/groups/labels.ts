import { silentMetrics, type Metrics } from "@revoada/fabric";

/** Adds the group's label to every metric. */
export function labelled(metrics: Metrics, own: Readonly<Record<string, string>>): Metrics {
  // No sink: callers that check for the silent one to save work must still find it.
  if (metrics === silentMetrics) return metrics;
  return {
    count: (name, value, labels) => metrics.count(name, value, { ...own, ...labels }),
    gauge: (name, value, labels) => metrics.gauge(name, value, { ...own, ...labels }),
    observe: (name, value, labels) => metrics.observe(name, value, { ...own, ...labels }),
  };
}
