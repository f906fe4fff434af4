import { InvalidValueError } from "@revoada/fabric";
import { ignore, sleep, waitAtMost } from "@revoada/utils";
import type { MachineUsage } from "../../contract/pod-usage.ts";
import { addMachineSeries, addPodSeries } from "../../core/metrics/cadvisor-page.ts";
import { MetricsText } from "../../core/metrics/metrics-text.ts";
import { resourcePage } from "../../core/metrics/resource-page.ts";
import type { NodeSample } from "../../core/metrics/samples.ts";
import { summaryPage } from "../../core/metrics/summary-page.ts";
import { TimeSlice } from "../../faces/time-slice.ts";
import { machineUsage } from "./machine.ts";
import { type MetricsContext, NodeSampler, runtimeWaitMs } from "./node-sampler.ts";
import { SpaceSampler } from "./space-sampler.ts";

/** The bounds of the time over which the summary's CPU rates are taken. */
const minWindowMs = 1_000;
const maxWindowMs = 90_000;

/** Answers the agent calls `machine` and `metrics`. It measures only when it is asked. */
export class NodeMetrics {
  readonly #context: MetricsContext;
  readonly #counters: NodeSampler;
  readonly #space: SpaceSampler;
  #summarized: NodeSample | undefined;

  constructor(context: MetricsContext) {
    this.#context = context;
    this.#counters = new NodeSampler(context);
    this.#space = new SpaceSampler(context);
  }

  async machine(): Promise<MachineUsage> {
    const { capacityBytes, usedBytes, availableBytes } = (await this.#space.disk())?.space ?? {};
    return {
      ...machineUsage(),
      diskBytes: capacityBytes,
      usedDiskBytes: usedBytes,
      availableDiskBytes: availableBytes,
    };
  }

  async page(path: string): Promise<string> {
    switch (path) {
      case "/metrics":
        return this.#kubelet();
      case "/metrics/cadvisor":
        return this.#cadvisor();
      case "/metrics/probes":
        return this.#probes();
      case "/metrics/resource":
        return resourcePage(await this.#counters.sample());
      case "/stats/summary":
        return this.#summary();
      default:
        throw new InvalidValueError("call.path", path, "a path of a node's metrics");
    }
  }

  async #kubelet(): Promise<string> {
    const { runtimes, nodeName } = this.#context;
    const asked = waitAtMost(runtimeWaitMs, Promise.all(runtimes.map((runtime) => runtime.pods())), this.#context);
    const [held, claims] = await Promise.all([
      asked.catch(ignore("an unreachable runtime is reported by the node's status")),
      this.#space.claims(),
    ]);
    const page = new MetricsText();
    page.with({ node: nodeName })("kubelet_node_name", 1);
    if (held !== undefined) {
      const { running = [], exited = [] } = Object.groupBy(
        held.flat().flatMap(({ runs }) => runs),
        ({ state }) => state,
      );
      page.with()("kubelet_running_pods", new Set(running.map(({ pod }) => pod)).size);
      page.with({ container_state: "running" })("kubelet_running_containers", running.length);
      page.with({ container_state: "exited" })("kubelet_running_containers", exited.length);
    }
    for (const { namespace, name, space } of new Map(
      claims.map((one) => [`${one.namespace}/${one.name}`, one]),
    ).values()) {
      const add = page.with({ namespace, persistentvolumeclaim: name });
      add("kubelet_volume_stats_capacity_bytes", space.capacityBytes);
      add("kubelet_volume_stats_available_bytes", space.availableBytes);
      add("kubelet_volume_stats_used_bytes", space.usedBytes);
      add("kubelet_volume_stats_inodes", space.inodes);
      add("kubelet_volume_stats_inodes_free", space.inodesFree);
      add("kubelet_volume_stats_inodes_used", space.inodesUsed);
    }
    return page.render();
  }

  async #cadvisor(): Promise<string> {
    const [sample, space] = await Promise.all([this.#counters.sample(), this.#space.sample()]);
    const page = new MetricsText();
    const slice = new TimeSlice(this.#context.clock);
    addMachineSeries(page, sample, space);
    for (const pod of sample.pods) {
      await slice.pause();
      addPodSeries(page, pod, space, sample.timeMs);
    }
    return page.render();
  }

  #probes(): string {
    const page = new MetricsText();
    for (const {
      uid,
      pod: { metadata },
      meter,
    } of this.#context.workers.all())
      for (const { labels, count } of meter.probes())
        page.with({ ...labels, namespace: metadata.namespace ?? "default", pod: metadata.name, pod_uid: uid })(
          "prober_probe_total",
          count,
        );
    return page.render();
  }

  async #summary(): Promise<string> {
    const [counters, space, claims] = await Promise.all([
      this.#twoSamples(),
      this.#space.sample(),
      this.#space.claims(),
    ]);
    return summaryPage({ ...counters, space, claims, nodeName: this.#context.nodeName });
  }

  async #twoSamples(): Promise<Readonly<Record<"before" | "now", NodeSample>>> {
    const ageMs = ({ monotonicMs }: NodeSample): number => this.#context.clock.monotonicMs() - monotonicMs;
    const last = this.#summarized;
    const before = last !== undefined && ageMs(last) < maxWindowMs ? last : await this.#counters.sample();
    await sleep(Math.max(0, minWindowMs - ageMs(before)), this.#context);
    this.#summarized = await this.#counters.sample();
    return { before, now: this.#summarized };
  }
}
