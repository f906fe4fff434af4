import type { Clock } from "@revoada/fabric";
import { waitAtMost } from "@revoada/utils";
import { MetricsText, metricsType } from "@revoada/workload/internal/controller";
import type { Exchange } from "../http/exchange.ts";
import type { HealthCheck } from "./health.ts";
import type { RequestMetrics } from "./request-metrics.ts";
import { versionDocument } from "./version.ts";

/** kube-prometheus gives `/metrics/slis` 5 s. */
const checkMs = 2_000;

export interface MetricsDependencies {
  readonly requests: RequestMetrics;
  readonly checks: readonly HealthCheck[];
  readonly nodeVersion: string;
  readonly clock: Clock;
}

/** The node's own metrics are on its own page only, or each alert would fire twice. */
function addServer(page: MetricsText, { requests, nodeVersion }: MetricsDependencies): void {
  const { major = "", minor = "", gitVersion = "", platform = "" } = versionDocument(nodeVersion);
  page.with({ major, minor, git_version: gitVersion, platform })("kubernetes_build_info", 1);
  const add = page.with();
  const { user, system } = process.cpuUsage();
  add("process_cpu_seconds_total", (user + system) / 1e6);
  add("process_resident_memory_bytes", process.memoryUsage.rss());
  add("process_start_time_seconds", performance.timeOrigin / 1000);
  requests.addTo(page);
}

async function addChecks(
  page: MetricsText,
  { checks, clock }: MetricsDependencies,
  signal: AbortSignal,
): Promise<void> {
  for (const check of checks) {
    const passes = await waitAtMost(
      checkMs,
      check.run(signal).then((fault) => fault === undefined),
      { clock },
    );
    for (const type of ["healthz", "readyz", ...(check.isForReadiness ? [] : ["livez"])])
      page.with({ name: check.name, type })("kubernetes_healthcheck", passes === true ? 1 : 0);
  }
}

/** Answers `/metrics` and `/metrics/slis`. Resolves with false for any other path. */
export async function serveMetrics(exchange: Exchange, parts: MetricsDependencies): Promise<boolean> {
  const page = new MetricsText();
  const path = exchange.segments.join("/");
  if (path === "metrics") addServer(page, parts);
  else if (path === "metrics/slis") await addChecks(page, parts, exchange.signal);
  else return false;
  exchange.sendText(200, page.render(), metricsType);
  return true;
}
