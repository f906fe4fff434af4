import { createHistogram, type RecordableHistogram } from "node:perf_hooks";
import type { Clock } from "@revoada/fabric";
import { alignedDelayMs } from "@revoada/utils";
import type { MetricsRegistry } from "./metrics.ts";

const delaySampleMs = 100;

/** Records by how many microseconds a timer is late. Node's `monitorEventLoopDelay` cannot share its wake-ups with other timers. */
function sampleDelays(delays: RecordableHistogram, clock: Clock): () => void {
  let cancel = schedule();
  function schedule(): () => void {
    const delayMs = alignedDelayMs(delaySampleMs, clock);
    const dueMs = clock.monotonicMs() + delayMs;
    return clock.schedule(delayMs, () => {
      delays.record(Math.max(1, Math.round(1_000 * (clock.monotonicMs() - dueMs))));
      cancel = schedule();
    });
  }
  return () => cancel();
}

/** Registers process metrics. Returns a function that stops collecting. */
export function measureProcess(
  metrics: MetricsRegistry,
  facts: { readonly version: string; readonly startedMs: number },
  clock: Clock,
): () => void {
  const delay = createHistogram();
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
    page.gauge("nodejs_event_loop_delay_p99_ms", delay.percentile(99) / 1_000);
    page.gauge("nodejs_event_loop_delay_max_ms", delay.max / 1_000);
    delay.reset();
  });
  return sampleDelays(delay, clock);
}
