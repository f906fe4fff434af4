import type { CatalogObject, ObjectWrite } from "@revoada/fabric";
import { changedRef, type FaceControllerContext, Informer, WorkQueue } from "@revoada/workload/controller";
import {
  autoscale,
  type AutoscalerMemory,
  isDecodable,
  type MetricReading,
  type PodLoad,
  storedFault,
} from "@revoada/workload/internal/controller";
import {
  type Condition,
  groupOf,
  type HorizontalPodAutoscaler,
  timestamp,
  valueOf,
  withCondition,
} from "@revoada/workload/internal/objects";
import { counterOf, objectOf, type Pod } from "@revoada/workload/objects";
import { parseLabelSelector } from "../api/label-selector.ts";
import { at, equal, numberAt, textAt, typed, untyped } from "../api/object.ts";
import { StatusError } from "../api/status.ts";
import { builtinKinds } from "../kinds/builtin.ts";
import { inStoredVersion } from "../kinds/conversion.ts";
import { customKinds } from "../kinds/custom-kinds.ts";
import { hasSubresource, type Kind, refOf } from "../kinds/kind.ts";
import { scaled, scaleOf } from "../kinds/scale.ts";
import { UsageSampler } from "../stream/usage-sampler.ts";
import { recordEvent } from "./events.ts";
import type { MetricsAdapters } from "./metrics-adapters.ts";
import type { ReviewedWrites } from "./reviewed-writes.ts";

const selector = { group: "autoscaling", kind: "HorizontalPodAutoscaler" };
const component = "horizontal-pod-autoscaler";
/** Kubernetes' default sync period. */
const syncMs = 15_000;
const conflictRetryMs = 500;

type Status = NonNullable<HorizontalPodAutoscaler["status"]>;

/** Scales the targets of HorizontalPodAutoscalers by the usage that agents report, and by the values of metrics adapters. */
export function runAutoscalers(context: FaceControllerContext, writes: ReviewedWrites): void {
  const controller = new Autoscalers(context, writes);
  const queue = new WorkQueue(context, (key) => controller.reconcile(key));
  new Informer(context, [selector], undefined, isDecodable).onChange((changes) => {
    for (const change of changes) {
      const { namespace, name } = changedRef(change);
      const isStatusOnly = change.type === "put" && equal(change.object.value["spec"], change.previous?.value["spec"]);
      if (!isStatusOnly) queue.add(`${namespace}/${name}`);
    }
  });
}

function labelsOf({ value }: CatalogObject): Pod["metadata"]["labels"] {
  return (value as Partial<Pod>).metadata?.labels;
}

class Autoscalers {
  readonly #context: FaceControllerContext;
  readonly #writes: ReviewedWrites;
  readonly #sampler: UsageSampler;
  readonly #memories = new Map<string, AutoscalerMemory>();
  /** Started by the first autoscaler that has a target. */
  #pods: Informer | undefined;
  /** Loaded by the first autoscaler that needs it, because it brings much of the API server with it. */
  #adapters: Promise<MetricsAdapters> | undefined;

  constructor(context: FaceControllerContext, writes: ReviewedWrites) {
    this.#writes = writes;
    this.#context = context;
    this.#sampler = new UsageSampler(context);
  }

  async reconcile(key: string): Promise<number | void> {
    const { objects, clock, signal } = this.#context;
    const [namespace = "", name = ""] = key.split("/");
    const stored = await objects.get({ ...selector, namespace, name }, { signal });
    if (stored === undefined) return void this.#memories.delete(key);
    const autoscaler = autoscalerOf(stored);
    const { spec } = autoscaler;
    const kind = await this.#kindOf(spec.scaleTargetRef, (candidate) => hasSubresource(candidate, "scale"));
    const target = kind && (await objects.get(refOf(kind, namespace, spec.scaleTargetRef.name), { signal }));
    if (kind === undefined || target === undefined) {
      const message = `the HPA controller was unable to get the target's current scale: ${spec.scaleTargetRef.kind} "${spec.scaleTargetRef.name}" not found or not scalable`;
      await this.#write(stored, {
        desiredReplicas: 0,
        conditions: [{ type: "AbleToScale", status: "False", reason: "FailedGetScale", message }],
      });
      return syncMs;
    }
    const scale = scaleOf(kind, untyped(objectOf(target)));
    const replicas = numberAt(scale, ["spec", "replicas"]);
    const podSelector = textAt(scale, "status", "selector");
    const fault = selectorFault(podSelector);
    if (fault !== undefined) {
      await this.#write(stored, {
        currentReplicas: replicas,
        desiredReplicas: replicas,
        conditions: [{ type: "ScalingActive", status: "False", reason: "InvalidSelector", message: fault }],
      });
      return syncMs;
    }
    const [loads, readings] = await Promise.all([
      this.#loads(namespace, podSelector),
      this.#readings(spec, namespace, podSelector),
    ]);
    // The windows are kept in memory only, so they need no wall clock.
    const nowMs = clock.monotonicMs();
    // The current size counts as a recommendation, so that a new master does not scale down before the stabilization window has passed.
    // It lies just in the past, or it would also hold back scaling up, whose window is empty by default.
    const memory = this.#memories.get(key) ?? { recommendations: [{ atMs: nowMs - 1, replicas }], changes: [] };
    const decision = autoscale({ spec, replicas, loads, readings, memory, wallMs: nowMs });
    const isRescaled = decision.replicas !== replicas;
    const outcome = isRescaled ? await this.#rescale(kind, target, decision.replicas) : true;
    if (outcome === false) return conflictRetryMs;
    if (typeof outcome === "string") {
      await this.#reportRefusal(stored, replicas, decision.replicas, outcome);
      return syncMs;
    }
    this.#memories.set(key, decision.memory);
    await this.#write(stored, {
      currentReplicas: replicas,
      desiredReplicas: decision.replicas,
      currentMetrics: decision.currentMetrics,
      conditions: decision.conditions,
      ...(isRescaled ? { lastScaleTime: timestamp(clock.wallMs()) } : {}),
    });
    if (isRescaled)
      await recordEvent(this.#context, {
        about: autoscaler,
        type: "Normal",
        reason: "SuccessfulRescale",
        message: `New size: ${decision.replicas}`,
        component,
      });
    return syncMs;
  }

  async #reportRefusal(stored: CatalogObject, replicas: number, wanted: number, refusal: string): Promise<void> {
    const message = `the HPA controller was unable to update the target scale: ${refusal}`;
    await this.#write(stored, {
      currentReplicas: replicas,
      desiredReplicas: replicas,
      conditions: [{ type: "AbleToScale", status: "False", reason: "FailedUpdateScale", message }],
    });
    await recordEvent(this.#context, {
      about: autoscalerOf(stored),
      type: "Warning",
      reason: "FailedRescale",
      message: `New size: ${wanted}; error: ${refusal}`,
      component,
    });
  }

  async #readings(
    { metrics = [] }: HorizontalPodAutoscaler["spec"],
    namespace: string,
    podSelector: string,
  ): Promise<readonly (MetricReading | undefined)[]> {
    const readings = metrics.map(async (metric) => {
      if (!["Pods", "Object", "External"].includes(metric.type)) return undefined;
      this.#adapters ??= import("./metrics-adapters.ts").then(
        (module) => new module.MetricsAdapters(this.#context, (reference) => this.#kindOf(reference)),
      );
      return (await this.#adapters).read(metric, namespace, podSelector);
    });
    return Promise.all(readings);
  }

  async #kindOf(
    { apiVersion = "v1", kind }: HorizontalPodAutoscaler["spec"]["scaleTargetRef"],
    isSuitable: (kind: Kind) => boolean = () => true,
  ): Promise<Kind | undefined> {
    const { objects, signal } = this.#context;
    const matches = (candidate: Kind): boolean =>
      candidate.group === (groupOf(apiVersion) ?? "") && candidate.kind === kind && isSuitable(candidate);
    const builtin = builtinKinds.find(matches);
    if (builtin !== undefined) return builtin;
    const { items } = await objects.list(
      { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition" },
      { signal },
    );
    return items
      .flatMap((item) => customKinds(untyped(objectOf(item))))
      .find((custom) => matches(custom) && custom.version === custom.custom?.storageVersion);
  }

  async #podsOf(namespace: string, podSelector: string): Promise<readonly Pod[]> {
    const labels = parseLabelSelector(podSelector);
    this.#pods ??= new Informer(
      this.#context,
      [{ group: "", kind: "Pod" }],
      undefined,
      (pod) => storedFault(pod) === undefined,
    );
    await this.#pods.synced();
    return this.#pods
      .list({ kind: "Pod", namespace })
      .filter((item) => labels.matches(labelsOf(item)))
      .map((item) => objectOf<Pod>(item));
  }

  async #loads(namespace: string, podSelector: string): Promise<readonly PodLoad[]> {
    const { nodes } = this.#context;
    if (podSelector === "") return [];
    const pods = await this.#podsOf(namespace, podSelector);
    const hosts = nodes.list().filter(({ name }) => pods.some(({ spec }) => spec.nodeName === name));
    const usages = new Map(
      (await this.#sampler.measure(hosts))
        .flatMap((node) => node.pods)
        .map(({ pod, containers }) => [pod.uid, containers]),
    );
    return pods.map((pod) => {
      const containers = usages.get(pod.metadata.uid ?? "") ?? [];
      return {
        pod,
        usage: Object.fromEntries(
          containers.map(({ name, cpu, memoryBytes }) => [name, { cpu: cpu / 1e9, memory: memoryBytes }]),
        ),
      };
    });
  }

  /** Sets the replicas, unless the target's spec changed while usage was measured. Resolves with the message if admission refuses it. */
  async #rescale(kind: Kind, measured: CatalogObject, replicas: number): Promise<boolean | string> {
    const { objects, signal } = this.#context;
    const current = await objects.get(measured.ref, { signal });
    if (current === undefined || !equal(at(current.value, "spec"), at(measured.value, "spec"))) return false;
    const next = scaled(kind, untyped(objectOf(current)), { spec: { replicas } });
    delete next.metadata.resourceVersion;
    next.metadata.generation = counterOf(next.metadata.generation ?? 0) + 1;
    const admitted = await this.#writes.admit({
      account: component,
      resource: [kind.plural, "scale"],
      stored: current,
      next: typed(next),
    });
    if (typeof admitted === "string") return admitted;
    const write: ObjectWrite = { type: "put", ref: current.ref, value: valueOf(admitted) };
    return (await objects.write({ expect: [current], writes: [write] }, { signal })).succeeded;
  }

  async #write(stored: CatalogObject, status: Status): Promise<void> {
    const { objects, clock, signal } = this.#context;
    const autoscaler = autoscalerOf(stored);
    let conditions: readonly Condition[] = autoscaler.status?.conditions ?? [];
    for (const condition of status.conditions ?? [])
      conditions = withCondition(conditions, condition, timestamp(clock.wallMs()));
    const next: HorizontalPodAutoscaler = { ...autoscaler, status: { ...autoscaler.status, ...status, conditions } };
    if (equal(next, autoscaler)) return;
    const admitted = await this.#writes.admit({
      account: component,
      resource: ["horizontalpodautoscalers", "status"],
      stored,
      next,
    });
    if (typeof admitted === "string") {
      const event = { type: "Warning", reason: "FailedUpdateStatus", message: admitted, component } as const;
      return recordEvent(this.#context, { ...event, about: autoscaler });
    }
    await objects.write(
      { expect: [stored], writes: [{ type: "put", ref: stored.ref, value: valueOf(admitted) }] },
      { signal },
    );
  }
}

/** `revoada apply` may have stored it as `autoscaling/v1`. */
function autoscalerOf(stored: CatalogObject): HorizontalPodAutoscaler {
  return typed(inStoredVersion(untyped(objectOf(stored))));
}

/** A custom resource may hold any text as its selector. */
function selectorFault(podSelector: string): string | undefined {
  try {
    parseLabelSelector(podSelector);
    return undefined;
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    return `the target's selector is invalid: ${error.message}`;
  }
}
