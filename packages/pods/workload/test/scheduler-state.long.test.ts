import type { NodeId, NodeRecord, PlacementStrategy, Random } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import type { Moment, Plan } from "../src/core/controllers/plan.ts";
import { ClusterState } from "../src/core/engine/cluster-state.ts";
import { controllers } from "../src/core/engine/controllers.ts";
import { ObjectIndex } from "../src/core/engine/object-index.ts";
import { scheduling } from "../src/core/engine/triggers.ts";
import { matchesPod, podsOnNode } from "../src/core/scheduler/affinity.ts";
import { Census } from "../src/core/scheduler/census.ts";
import { NodeState } from "../src/core/scheduler/node-state.ts";
import { antiAffinityOf, labelKeys } from "../src/core/scheduler/pod-search.ts";
import { schedule } from "../src/core/scheduler/schedule.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { Node } from "../src/types/core.ts";
import type { PodAffinityTerm } from "../src/types/pod.ts";

const moment: Moment = { wallMs: 0, uid: () => "uid", suffix: () => "x", nextTime: () => undefined, sha256: String };
const names = ["a", "b", "c", "d", "e", "f"];
const zoneLabel = "topology.kubernetes.io/zone";

type Pick = <Item>(...items: Item[]) => Item;

function picker(random: Random): Pick {
  return (...items) => items[random.uint32() % items.length] as never;
}

function put({ index }: ClusterState, object: KubernetesObject): void {
  index.set({ ref: refOf(object), object, revision: 0 });
}

function setMember(view: ClusterState, name: string, isAlive: boolean, role: string): void {
  const member = { id: name as NodeId, name, isAlive, addresses: [], zone: "", version: "" };
  view.members = new Map(view.members).set(name, { ...member, record: { role } as NodeRecord });
}

function node(name: string, cpu: string, labels = {}): Node {
  const status = { allocatable: { cpu }, runtimeHandlers: [{ name: "process" }] };
  return { apiVersion: "v1", kind: "Node", metadata: { name, labels }, status };
}

function pod(name: string, cpu: string, spec: object = {}, metadata: object = {}): Pod {
  const containers = [{ name: "main", command: ["serve"], resources: { requests: { cpu } } }];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default", uid: name, ...metadata },
    spec: { containers, ...spec },
    status: { phase: "Pending" },
  };
}

function randomPod(name: string, pick: Pick): Pod {
  const app = pick("x", "y", "z");
  const labelSelector = { matchLabels: { app: pick(app, "x") } };
  const term = { labelSelector, topologyKey: pick(zoneLabel, "kubernetes.io/hostname") };
  const terms = pick<object>(
    { requiredDuringSchedulingIgnoredDuringExecution: [term] },
    { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: term }] },
  );
  const spec = pick<object>(
    {},
    { priority: pick(1, 2) },
    { nodeName: pick(...names) },
    { nodeName: pick("", ...names), volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] },
    { affinity: { [pick("podAffinity", "podAntiAffinity")]: terms }, priority: pick(0, 1) },
    {
      topologySpreadConstraints: [{ ...term, maxSkew: 1, whenUnsatisfiable: pick("DoNotSchedule", "ScheduleAnyway") }],
    },
  );
  return pod(name, pick("100m", "200m", "700m"), spec, {
    labels: { app },
    annotations: pick({}, {}, {}, { "revoada.dev/singleton": "true" }),
    ownerReferences: pick([], [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: app, uid: app, controller: true }]),
  });
}

function changeSomething(view: ClusterState, step: number, pick: Pick): void {
  const name = pick(...names);
  const some = pick(undefined, ...view.index.ofKind<Pod>("Pod"));
  const labels = pick({}, { [zoneLabel]: "east" }, { [zoneLabel]: pick("east", "west"), "revoada.dev/rack": "1" });
  const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data", namespace: "default" } };
  pick<() => unknown>(
    () => put(view, randomPod(`pod-${step}`, pick)),
    () => put(view, randomPod(`pod-${step}`, pick)),
    () => some && view.index.delete(some.ref),
    () => some && put(view, { ...some.object, status: { phase: pick("Running", "Succeeded") } } as Pod),
    () => put(view, node(name, pick("1", "3"), labels)),
    () => (pick(true, false, false) ? view.index.delete({ kind: "Node", name }) : put(view, claim)),
    () => setMember(view, name, pick(true, true, true, false), pick("master", "worker")),
  )();
}

function pass(view: ClusterState): Plan {
  return (controllers.get("scheduler")!.reconcile(view, scheduling.ref, moment) as { plan: Plan }).plan;
}

/** A pass over all pods, on copies of which nothing can be remembered. */
function recomputed(view: ClusterState): Plan {
  const copy = Object.assign(new ClusterState(), view, { index: new ObjectIndex() });
  const pods = [...view.index.ofKind<Pod>("Pod")];
  // Keeps the order of all pods, and then that on each node: both break ties.
  for (const { object } of pods) put(copy, pod(object.metadata.name, "0"));
  const placed = ["", ...names].flatMap((name) => [...view.index.podsOnNode(name)]);
  for (const { object } of [...placed, ...view.index.ofKind("Node"), ...view.index.ofKind("PersistentVolumeClaim")])
    put(copy, structuredClone(object));
  return schedule(copy, copy.index.ofKind<Pod>("Pod"), moment).plan;
}

test.each(Array.from({ length: 8 }, (_, seed) => seed))(
  "after random changes and rollbacks, a pass decides as one that reads everything afresh (seed %i)",
  (seed) => {
    const pick = picker(seededRandom(seed));
    const view = new ClusterState();
    view.placement = { policy: ["none", "spread", "zone-aware", "rack-aware"][seed % 4] } as PlacementStrategy;
    let bindings = 0;
    for (let step = 0; step < 250; step++) {
      changeSomething(view, step, pick);
      const plan = pass(view);
      const expected = recomputed(view);
      expect([plan.writes, plan.claims], `step ${step}`).toEqual([expected.writes, expected.claims]);
      bindings += plan.events.filter(({ reason }) => reason === "Scheduled").length;
      const outcome = pick("dropped", "rolled back", "committed");
      if (outcome === "dropped") continue;
      const before = plan.writes.flatMap(({ object }) => view.index.get(refOf(object)) ?? []);
      for (const { object } of plan.writes) put(view, object);
      if (outcome === "rolled back") for (const item of before) view.index.set(item);
      else for (const [uid, value] of plan.claims) if (value) view.claims.set(uid, { value, revision: 0 });
    }
    expect(bindings).toBeGreaterThan(20);
  },
);

test("a pass reads no pod of a node that has not changed", () => {
  const view = new ClusterState();
  const read = new Set<string>();
  for (const name of names) {
    setMember(view, name, true, "worker");
    put(view, node(name, "8"));
    const get = (target: Pod, field: keyof Pod): unknown => read.add(name) && target[field];
    put(view, new Proxy(pod(`on-${name}`, "1", { nodeName: name }), { get }));
  }
  put(view, pod("first", "1"));
  for (const { object } of pass(view).writes) put(view, object);
  read.clear();
  put(view, pod("second", "1"));
  expect(pass(view).writes).toMatchObject([{ object: { spec: { nodeName: "b" } } }]);
  expect([...read]).toEqual(["a"]);
});

const ofWeb = { labelSelector: { matchLabels: { app: "web" } }, topologyKey: zoneLabel };
const required = (term: object) => ({ requiredDuringSchedulingIgnoredDuringExecution: [term] });
const avoiding = (app: string) => ({
  affinity: { podAntiAffinity: required({ ...ofWeb, labelSelector: { matchLabels: { app } } }) },
});

test.each([
  ["a spread constraint", { topologySpreadConstraints: [{ ...ofWeb, maxSkew: 1 }] }],
  ["affinity", { affinity: { podAffinity: required(ofWeb) } }],
  ["anti-affinity", avoiding("db")],
])("placing a pod with %s reads as many pods among 50 nodes as among 5", (_, spec) => {
  const readsAmong = (nodes: number): number => {
    const view = new ClusterState();
    const read = new Set<Pod>();
    const get = (target: Pod, field: keyof Pod): unknown => read.add(target) && target[field];
    const labels = { app: "web" };
    for (let at = 0; at < nodes; at++) {
      const nodeName = `node-${at}`;
      setMember(view, nodeName, true, "worker");
      put(view, node(nodeName, "8", { [zoneLabel]: "east" }));
      put(view, new Proxy(pod(`on-${at}`, "1", { nodeName, ...avoiding("cache") }, { labels }), { get }));
    }
    for (const name of ["first", "second"]) {
      read.clear();
      put(view, pod(name, "1", structuredClone(spec), { labels }));
      const { writes, events } = pass(view);
      expect(events).toMatchObject([{ reason: "Scheduled" }]);
      for (const { object } of writes) put(view, object);
    }
    return read.size;
  };
  expect([5, 50].map(readsAmong)).toEqual([1, 1]);
});

test.each([0, 1, 2])("a node finds the same pods and terms as a scan of its pods (seed %i)", (seed) => {
  const pick = picker(seededRandom(seed));
  const view = new ClusterState();
  const state = new NodeState(node("a", "1"), true, false, view.index);
  const labels = () => pick<Record<string, string>>({}, { app: pick("x", "y") }, { app: "x", tier: pick("x", "y") });
  for (let step = 0; step < 600; step++) {
    const expression = { key: "app", operator: pick("In", "NotIn"), values: pick(["x"], ["x", "y"]) };
    const term = {
      topologyKey: zoneLabel,
      labelSelector: pick<unknown>(undefined, { matchLabels: labels() }, { matchExpressions: [expression] }),
      ...pick<object>({}, { matchLabelKeys: ["app"] }, { mismatchLabelKeys: ["app"] }),
      ...pick<object>({}, { namespaces: ["shop"] }, { namespaceSelector: { matchLabels: labels() } }),
    } as PodAffinityTerm;
    const metadata = { namespace: pick("shop", "bank"), labels: labels() };
    const next = pod(`pod-${step}`, "0", { affinity: { podAntiAffinity: required(term) } }, metadata);
    put(view, { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop", labels: labels() } });
    const matching = state.pods.filter((other) => matchesPod(term, next, other, state));
    expect(podsOnNode(term, next, state, new Census([state]))).toBe(matching.length);
    const barring = state.pods.filter((other) =>
      antiAffinityOf(other).some((one) => matchesPod(one, other, next, state)),
    );
    const found = state.search.exclusions(labelKeys(metadata.labels)).map((one) => one.pod);
    expect(barring.filter((one) => !found.includes(one))).toEqual([]);
    if (step % 20 === 0) state.add(next);
  }
});
