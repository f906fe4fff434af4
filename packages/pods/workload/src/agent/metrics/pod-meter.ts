import type { Clock, Metrics } from "@revoada/fabric";
import type { ProbeKind } from "../../core/agent/probe.ts";

interface ProbeCount {
  readonly labels: Readonly<Record<string, string>>;
  readonly count: number;
}

const probeTypes = { startup: "Startup", liveness: "Liveness", readiness: "Readiness" } as const;

/** Counts and times the work on one pod, under kubelet's names. Series that name the pod stay here, so that they end with it. */
export class PodMeter {
  readonly #clock: Clock;
  readonly #metrics: Metrics;
  readonly #probes = new Map<string, ProbeCount>();
  /** Undefined once the pod has started. */
  #arrivedMs: number | undefined;

  constructor({ clock, metrics }: { readonly clock: Clock; readonly metrics: Metrics }, isNew: boolean) {
    this.#clock = clock;
    this.#metrics = metrics;
    this.#arrivedMs = isNew ? clock.monotonicMs() : undefined;
  }

  /** Times a call of a runtime, and returns it. */
  operation<Result>(type: string, call: Promise<Result>): Promise<Result> {
    const startedMs = this.#clock.monotonicMs();
    const labels = { operation_type: type };
    const count = (errors: number): void => {
      this.#metrics.count("kubelet_runtime_operations_total", 1, labels);
      this.#metrics.count("kubelet_runtime_operations_errors_total", errors, labels);
      this.#metrics.observe("kubelet_runtime_operations_duration_seconds", this.#secondsSince(startedMs), labels);
    };
    call.then(
      () => count(0),
      () => count(1),
    );
    return call;
  }

  /** Called after each sync. `hasStarted`: all containers of the pod have. */
  synced(startedMs: number, hasStarted: () => boolean): void {
    const labels = { operation_type: this.#arrivedMs === undefined ? "sync" : "create" };
    this.#metrics.observe("kubelet_pod_worker_duration_seconds", this.#secondsSince(startedMs), labels);
    if (this.#arrivedMs === undefined || !hasStarted()) return;
    this.#metrics.observe("kubelet_pod_start_duration_seconds", this.#secondsSince(this.#arrivedMs));
    this.#arrivedMs = undefined;
  }

  probed(container: string, kind: ProbeKind, result: "successful" | "failed" | "unknown"): void {
    const key = `${container}/${kind}/${result}`;
    const count = (this.#probes.get(key)?.count ?? 0) + 1;
    this.#probes.set(key, { labels: { container, probe_type: probeTypes[kind], result }, count });
  }

  probes(): Iterable<ProbeCount> {
    return this.#probes.values();
  }

  #secondsSince(startedMs: number): number {
    return (this.#clock.monotonicMs() - startedMs) / 1000;
  }
}
