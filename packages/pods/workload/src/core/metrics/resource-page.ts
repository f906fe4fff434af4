import { MetricsText } from "./metrics-text.ts";
import type { NodeSample, Usage } from "./samples.ts";

/** `/metrics/resource`. metrics-server takes its rates from the timestamps, and expects the labels in this order. */
export function resourcePage({ usage, pods, timeMs, isPartial }: NodeSample): string {
  const page = new MetricsText();
  const addUsage = (level: string, labels: Readonly<Record<string, string>>, used: Usage): void => {
    const add = page.with(labels, timeMs);
    add(`${level}_cpu_usage_seconds_total`, used.cpuSeconds);
    add(`${level}_memory_working_set_bytes`, used.workingSet);
    add(`${level}_swap_usage_bytes`, used.swap);
  };
  addUsage("node", {}, usage);
  for (const { namespace, name: pod, containers, usage: total } of pods) {
    addUsage("pod", { namespace, pod }, total);
    for (const container of containers) {
      const labels = { container: container.name, namespace, pod };
      addUsage("container", labels, container.usage);
      page.with(labels)("container_start_time_seconds", container.startedMs / 1000);
    }
  }
  page.with()("resource_scrape_error", Number(isPartial));
  return page.render();
}
