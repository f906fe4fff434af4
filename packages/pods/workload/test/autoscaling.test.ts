import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { autoscale, type AutoscalerMemory } from "../src/core/autoscaling/autoscale.ts";
import type { MetricReading } from "../src/core/autoscaling/custom-metrics.ts";
import type { PodLoad } from "../src/core/autoscaling/metric-replicas.ts";
import type { HorizontalPodAutoscalerSpec, MetricSpec } from "../src/types/autoscaling.ts";

const nothing: AutoscalerMemory = { recommendations: [], changes: [] };

/** A pod that requests one CPU and uses a part of it; `undefined` where nobody has measured it. */
function load(cpu: number | undefined, { isReady = true, request = "1" } = {}): PodLoad {
  const requests = request === "" ? {} : { requests: { cpu: request } };
  const pod: Pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "web" },
    spec: { containers: [{ name: "main", resources: requests }] },
    status: { phase: "Running", conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] },
  };
  return cpu === undefined ? { pod } : { pod, usage: { main: { cpu } } };
}

const target = { kind: "Deployment", name: "web" };
const half: HorizontalPodAutoscalerSpec = {
  scaleTargetRef: target,
  maxReplicas: 10,
  metrics: [{ type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } } }],
};

function sizeOf(loads: readonly PodLoad[], spec: Partial<HorizontalPodAutoscalerSpec> = {}): number {
  return autoscale({ spec: { ...half, ...spec }, replicas: loads.length, loads, memory: nothing, wallMs: 0 }).replicas;
}

describe("pods that are to use half of what they request", () => {
  test.each([
    ["twice as much as they should", [load(1), load(1)], 4],
    ["a little more, which is tolerated", [load(0.54), load(0.54)], 2],
    ["nothing: one is left", [load(0), load(0), load(0)], 1],
    ["far too much: no further than the maximum", Array.from({ length: 8 }, () => load(1)), 10],
    ["too much, one not measured: it counts as idle", [load(1), load(1), load(undefined)], 4],
    ["too little, one not measured: it counts as busy", [load(0.1), load(0.1), load(undefined)], 2],
    ["too much, one not ready: it helps soon", [load(0.7), load(0.7), load(0.1, { isReady: false })], 3],
  ])("use %s", (_title, loads, expected) => {
    expect(sizeOf(loads)).toBe(expected);
  });

  test("and request nothing are left alone, with the reason", () => {
    const loads = [load(1, { request: "" })];
    const decision = autoscale({ spec: half, replicas: 1, loads, memory: nothing, wallMs: 0 });
    expect(decision.replicas).toBe(1);
    expect(decision.conditions).toContainEqual({
      type: "ScalingActive",
      status: "False",
      reason: "FailedGetResourceMetric",
      message: "missing request for cpu in a container",
    });
  });
});

test("a size shrinks only once nothing larger was asked for within five minutes", () => {
  let memory = nothing;
  const sizes: number[] = [];
  for (const [wallMs, cpu] of [
    [0, 0.5],
    [60_000, 0.1],
    [290_000, 0.1],
    [310_000, 0.1],
  ] as const) {
    const replicas = sizes.at(-1) ?? 4;
    const loads = Array.from({ length: replicas }, () => load(cpu));
    const decision = autoscale({ spec: half, replicas, loads, memory, wallMs });
    sizes.push(decision.replicas);
    ({ memory } = decision);
  }
  expect(sizes).toEqual([4, 4, 4, 1]);
});

test("a policy bounds how many pods are added within its period", () => {
  const behavior = { scaleUp: { policies: [{ type: "Pods" as const, value: 2, periodSeconds: 60 }] } };
  let memory = nothing;
  let replicas = 2;
  const sizes = [0, 30_000, 61_000].map((wallMs) => {
    const loads = Array.from({ length: replicas }, () => load(1));
    const decision = autoscale({ spec: { ...half, behavior }, replicas, loads, memory, wallMs });
    ({ memory, replicas } = decision);
    return replicas;
  });
  expect(sizes).toEqual([4, 4, 6]);
});

test("a target of size 0 is left alone", () => {
  const decision = autoscale({ spec: half, replicas: 0, loads: [], memory: nothing, wallMs: 0 });
  expect(decision).toMatchObject({
    replicas: 0,
    conditions: [{ type: "AbleToScale" }, { type: "ScalingActive", reason: "ScalingDisabled" }],
  });
});

test("the request of a sidecar counts like its usage", () => {
  const { pod } = load(0.5);
  const initContainers = [{ name: "proxy", restartPolicy: "Always", resources: { requests: { cpu: "1" } } }] as const;
  const usage = { main: { cpu: 0.5 }, proxy: { cpu: 0.5 } };
  expect(sizeOf([{ pod: { ...pod, spec: { ...pod.spec, initContainers } }, usage }])).toBe(1);
});

describe("two pods that are scaled by a custom metric", () => {
  const loads = ["a", "b"].map((name) => ({ pod: { ...load(0).pod, metadata: { name } } }));
  const metric = { name: "requests" };
  const each = { metric, target: { type: "AverageValue", averageValue: "10" } } as const;
  const total = { metric, target: { type: "Value", value: "10" } } as const;
  const perPod = { type: "Pods", pods: each };
  const byPod = (values: Record<string, number>) => ({ byPod: new Map(Object.entries(values)) });

  test.each<[string, MetricSpec, MetricReading, number]>([
    ["twice the target in each pod", perPod, byPod({ a: 20, b: 20, other: 900 }), 4],
    ["little in one pod, and none for the other", perPod, byPod({ a: 2 }), 2],
    ["one and a half times an object's target", { type: "Object", object: total }, { value: 15 }, 3],
    ["a little above the target", { type: "Object", object: total }, { value: 10.5 }, 2],
    ["work for five pods", { type: "External", external: each }, { value: 41 }, 5],
    ["no work", { type: "External", external: each }, { value: 0 }, 1],
    ["an adapter that fails", { type: "External", external: each }, { problem: "down" }, 2],
  ])("%s", (_title, spec, reading, expected) => {
    const view = { spec: { ...half, metrics: [spec] }, replicas: 2, loads, memory: nothing, wallMs: 0 };
    expect(autoscale({ ...view, readings: [reading] }).replicas).toBe(expected);
  });
});
