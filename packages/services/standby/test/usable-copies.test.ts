import type { Node } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { VolumeHistory } from "../src/controller/volume-history.ts";
import { decide, type Decision } from "../src/core/decide.ts";
import { obstaclesOf } from "../src/core/obstacles.ts";
import { noPool } from "../src/core/report.ts";
import { unsupported } from "../src/peers.ts";
import { primary, recordWith, situation, snapshot, standby } from "./situations.ts";

const fenced = { attachedTo: undefined, hasSessionEnded: true };
const reports = { a: primary(5), b: standby(5), c: noPool };
const full = (isLasting: boolean) => ({ obstacle: { reason: "Insufficient memory", isLasting } });
const standbysOf = ({ record }: Decision) => record.standbys.map(({ node }) => node);
const faultsOf = ({ record }: Decision) =>
  record.problems.flatMap((one) => (one.failsHealth ? [one.message] : [])).join();

test("a standby that stays full fails health until another has a copy", () => {
  const added = decide(recordWith(), situation(reports, {}, { b: full(true) }));
  expect(faultsOf(added)).toContain("its pods do not fit there (Insufficient memory)");
  const filled = decide(added.record, situation({ ...reports, c: standby(5) }, {}, { b: full(true) }));
  expect(filled).toMatchObject({ nodes: ["a", "c"], record: { retired: ["b"], problems: [] } });
});

test.for([
  ["is full for a moment", { b: full(false) }],
  ["is as full as the others", { b: full(true), c: full(false) }],
] as const)("a standby that %s is kept", ([, members]) => {
  expect(standbysOf(decide(recordWith(), situation(reports, {}, members)))).toEqual(["b"]);
});

test.for([
  ["is of unknown age", standby(5, { ageMs: undefined, lagMs: 0 })],
  ["is still being made", noPool],
] as const)("a copy that %s fails health at once", ([fault, b]) => {
  expect(faultsOf(decide(recordWith(), situation({ ...reports, b })))).toContain(fault);
});

test("a standby whose daemon is stopping or starting is kept, and one that stays without the service is replaced", () => {
  const decideWith = (lagging: string) =>
    decide(recordWith(), situation({ ...reports, b: unsupported }, { lagging: new Set(lagging) }));
  expect([standbysOf(decideWith("")), standbysOf(decideWith("b"))]).toEqual([["b"], ["b", "c"]]);
});

test("a standby that has long lagged gets one replacement, and no more if that lags too", () => {
  const stale = standby(5, { ageMs: 200_000 });
  const added = decide(recordWith(), situation({ ...reports, b: stale }, { lagging: new Set("b") }));
  expect(standbysOf(added)).toEqual(["b", "c"]);
  const both = situation({ ...reports, b: stale, c: stale, d: noPool }, { lagging: new Set("bc") });
  expect(standbysOf(decide(added.record, both))).toEqual(["b", "c"]);
});

test("a replacement whose first copy keeps failing stays until another copy is current", () => {
  const record = recordWith({ standbys: [{ node: "b", snapshot: snapshot(5) }, { node: "c" }] });
  const c = { ...noPool, hasPool: true, failure: "the copy has stalled" };
  const both = situation({ ...reports, b: standby(5, { ageMs: 200_000 }), c }, { lagging: new Set("bc") });
  expect(standbysOf(decide(record, both))).toEqual(["b", "c"]);
  expect(standbysOf(decide(record, situation({ ...reports, c }, { lagging: new Set("c") })))).toEqual(["b"]);
});

test("a standby is not replaced for lagging behind a primary that cannot read a file", () => {
  const lagging = [undefined, { reason: "1 file cannot be read", files: ["photo"] }].map((damage) => {
    const history = new VolumeHistory(1, 0);
    const now = situation({ a: primary(6, { damage }), b: standby(5, { failure: "Input/output error" }) });
    history.lag.update(recordWith(), now, 0);
    return [...history.lag.update(recordWith(), now, 120_000).lagging];
  });
  expect(lagging).toEqual([["b"], []]);
});

test("a failover copies onward at once, and a reboot only if the pod does not fit", () => {
  const others = { b: standby(5), c: noPool };
  expect(standbysOf(decide(recordWith(), situation(others, fenced)))).toEqual(["a", "c"]);
  const closed = recordWith({ final: snapshot(5) });
  expect(standbysOf(decide(closed, situation(others, { attachedTo: "b" })))).toEqual(["a"]);
  const onward = decide(closed, situation(others, fenced, { b: full(true) }));
  expect([onward.record.primary, onward.lostMs, standbysOf(onward)]).toEqual(["b", undefined, ["a", "c"]]);
});

describe("a damaged copy", () => {
  const b = standby(6, { damage: { reason: "1 file cannot be read", files: ["photo"] } });

  test("ends a move whose pods have stopped, so that they start on the primary again", () => {
    const moving = recordWith({ final: snapshot(6), move: { to: "b", isReady: true, untilMs: 130_000 } });
    const { record, nodes } = decide(moving, situation({ a: primary(6), b }, { attachedTo: "b" }));
    expect([record.primary, record.move, nodes]).toEqual(["a", undefined, ["a"]]);
  });

  test("is named before an operator gives it up for a much older one", () => {
    const record = recordWith({ standbys: [{ node: "b" }, { node: "c" }] });
    const { wait } = decide(record, situation({ b, c: standby(5, { ageMs: 3_600_000 }) }, fenced));
    expect(wait).toMatch(/deletes the later, damaged copy on node b.*--accept-loss$/);
  });

  test("gives way to an older one that is sound", () => {
    const record = recordWith({ standbys: [{ node: "b" }, { node: "c" }] });
    expect(decide(record, situation({ b, c: standby(5) }, fenced)).record.primary).toBe("c");
  });

  test.for([undefined, snapshot(6)])("is promoted only with consent (final snapshot: %s)", (final) => {
    const now = situation({ b }, { ...fenced, attachedTo: "b" });
    const { record, wait } = decide(recordWith({ final }), now);
    expect(wait).toMatch(/is damaged.*photo.*--accept-loss$/);
    expect(decide({ ...record, isLossAccepted: true }, now).record.primary).toBe("b");
  });
});

describe("the pod of a volume on node a", () => {
  const status = { allocatable: { memory: "8Gi" }, runtimeHandlers: [{ name: "process" }] };
  const node = (name: string) => ({ metadata: { name, labels: { host: name } }, status }) as unknown as Node;
  function pod(nodeName: string, memory: string, spec = {}): Pod {
    const containers = [{ name: "main", command: ["true"], resources: { requests: { memory } } }];
    return {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "p", namespace: "shop" },
      spec: { nodeName, containers, ...spec },
    };
  }
  /** The keys that begin with `pvc` are volumes with a standby on b. */
  function obstacles(pods: Record<string, Pod>): string {
    const ids = ["pvc-0", "pvc-1", "pvc-2"];
    const all: Record<string, Pod> = { "pvc-1": pod("a", "5Gi"), ...pods };
    const found = obstaclesOf(recordWith(), {
      nodes: ["a", "b", "c"].map(node),
      index: { get: () => undefined },
      neighbours: ids.map((id) => recordWith({ id })),
      podsOn: (name) => Object.values(all).filter(({ spec }) => spec.nodeName === name),
      podsOf: (id) => [all[id] ?? []].flat(),
    });
    return [...found.keys()].join();
  }

  test("waits less for a standby whose pod network fails than for one with another taint", () => {
    const graceMsWith = (key: string) =>
      obstaclesOf(recordWith(), {
        nodes: [node("a"), { ...node("b"), spec: { taints: [{ key, effect: "NoSchedule" }] } }],
        index: { get: () => undefined },
        neighbours: [],
        podsOn: () => [],
        podsOf: () => [pod("a", "1Gi")],
      }).get("b")?.graceMs;
    expect(graceMsWith("node.kubernetes.io/network-unavailable")).toBe(30_000);
    expect(graceMsWith("node.kubernetes.io/not-ready")).toBe(120_000);
  });

  const apart = { requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector: {}, topologyKey: "host" }] };

  test.for([
    ["a small pod", { other: pod("b", "3Gi") }],
    ["a pod that it would preempt", { other: pod("b", "5Gi", { priority: -1 }) }],
    ["the pod of a later volume, which gives way", { "pvc-2": pod("a", "4Gi") }],
  ] as const)("fits on b despite %s", ([, pods]) => expect(obstacles(pods)).toBe(""));

  test.for([
    ["a large pod", { other: pod("b", "4Gi") }],
    ["a pod that excludes it", { other: pod("b", "1Gi", { affinity: { podAntiAffinity: apart } }) }],
    ["the pod of an earlier volume, which fails over with it", { "pvc-0": pod("a", "4Gi") }],
  ] as const)("is kept off b by %s", ([, pods]) => expect(obstacles(pods)).toBe("b"));
});
