import { monitorEventLoopDelay } from "node:perf_hooks";
import type { MetricsRegistry } from "./metrics.ts";

/** Each sample wakes an idle daemon. Node's histogram holds the time between samples, which includes this interval. */
const delaySampleMs = 50;

function delayMs(betweenSamplesNs: number): number {
  return Math.max(0, betweenSamplesNs / 1e6 - delaySampleMs);
}

/** Registers process metrics. Returns a function that stops collecting. */
export function measureProcess(
  metrics: MetricsRegistry,
  facts: { readonly version: string; readonly startedMs: number },
): () => void {
  const delay = monitorEventLoopDelay({ resolution: delaySampleMs });
  delay.enable();
  let countedSeconds = 0;
  metrics.collect((page) => {
    const { rss, heapUsed, external } = process.memoryUsage();
    const { user, system } = process.cpuUsage();
    page.gauge("revoada_build_info", 1, { version: facts.version, node: process.version });
    page.gauge("process_start_time_seconds", facts.startedMs / 1000);
    page.gauge("process_resident_memory_bytes", rss);
    const cpuSeconds = (user + system) / 1e6;
    page.count("process_cpu_seconds_total", cpuSeconds - countedSeconds);
    countedSeconds = cpuSeconds;
    page.gauge("nodejs_heap_used_bytes", heapUsed);
    page.gauge("nodejs_external_memory_bytes", external);
    page.gauge("nodejs_event_loop_delay_p99_ms", delayMs(delay.percentile(99)));
    page.gauge("nodejs_event_loop_delay_max_ms", delayMs(delay.max));
    delay.reset();
  });
  return () => delay.disable();
}
