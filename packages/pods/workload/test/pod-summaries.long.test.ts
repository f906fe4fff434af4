import { seededRandom } from "@revoada/fabric/memory";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { reconcileJob } from "../src/core/controllers/job/job.ts";
import type { Moment, Plan } from "../src/core/controllers/plan.ts";
import { ClusterState } from "../src/core/engine/cluster-state.ts";
import type { ClusterMember } from "../src/core/engine/cluster-view.ts";
import { controllers } from "../src/core/engine/controllers.ts";
import { refOf } from "../src/helpers/objects.ts";
import { timestamp } from "../src/helpers/time.ts";
import type { Job } from "../src/types/batch.ts";
import type { Endpoints, EndpointSlice } from "../src/types/service.ts";

const labels = { app: "web" };
const selector = { matchLabels: labels };
const template = { metadata: { labels }, spec: { containers: [{ name: "main", command: ["serve"] }] } };
const counted = { "revoada.dev/counted": "true" };
const types = {
  deployment: { apiVersion: "apps/v1", kind: "Deployment" },
  "replica-set": { apiVersion: "apps/v1", kind: "ReplicaSet" },
  job: { apiVersion: "batch/v1", kind: "Job" },
  "disruption-budget": { apiVersion: "policy/v1", kind: "PodDisruptionBudget" },
  endpoints: { apiVersion: "v1", kind: "Service" },
};

type Name = keyof typeof types;
type Pick = <Item>(...items: Item[]) => Item;

const ownedBy = (uid: Name) => [{ ...types[uid], name: "web", uid, controller: true }];
const readiness = (status: string, atMs = 0) => ({
  conditions: [{ type: "Ready", status, lastTransitionTime: timestamp(atMs) }],
});

function holder(name: Name, spec: object = {}): KubernetesObject & { readonly spec: object } {
  const metadata = { name: "web", namespace: "default", uid: name, labels };
  const usual =
    name === "endpoints" ? { selector: labels, ports: [{ port: 80 }] } : { selector, template, manualSelector: true };
  return { ...types[name], metadata, spec: { ...usual, ...spec } };
}

function pod(id: number, metadata: object = {}, status: object = {}): Pod {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: `pod-${id}`, namespace: "default", uid: `pod-${id}`, labels, ...metadata },
    spec: { ...template.spec, nodeName: "a" },
    status: { phase: "Running", podIP: `10.0.${id >> 8}.${id & 255}`, ...readiness("True"), ...status },
  } as Pod;
}

function put({ index }: ClusterState, object: KubernetesObject): void {
  index.set({ ref: refOf(object), object, revision: 0 });
}

function momentAt(wallMs: number): Moment {
  let count = 0;
  const unique = (): string => `${wallMs}-${count++}`;
  return { wallMs, uid: unique, suffix: unique, nextTime: () => undefined, sha256: String };
}

function planOf(view: ClusterState, name: Name, wallMs = 0): Plan {
  return controllers.get(name)!.reconcile(view, refOf(holder(name)), momentAt(wallMs)) as Plan;
}

/** Returns the kinds that were written. */
function commit(view: ClusterState, { writes }: Plan): readonly string[] {
  for (const { object, isGone } of writes) {
    if (isGone) view.index.delete(refOf(object));
    else put(view, object);
  }
  return writes.map(({ object }) => object.kind);
}

/** The plan of a controller that reads all pods. */
function recomputed(view: ClusterState, name: Name, wallMs: number): Plan {
  if (name === "job") {
    const job = view.index.withUid(name)!.object as Job;
    return reconcileJob(job, view.index.candidates(job, "/Pod", job.spec.selector), () => false, momentAt(wallMs));
  }
  const copy = Object.assign(new ClusterState(), { members: view.members });
  for (const item of view.index.inNamespace("default")) copy.index.set(structuredClone(item));
  return planOf(copy, name, wallMs);
}

function changeSomething(view: ClusterState, name: Name, wallMs: number, pick: Pick): void {
  const id = pick(0, 1, 2, 3, 4, 5, 6, 7);
  const metadata = {
    labels: pick<object>(labels, labels, { ...labels, tier: "front" }, {}),
    ownerReferences: pick([], ownedBy(name), ownedBy(name), ownedBy("deployment")),
    annotations: pick<object>({}, counted),
    creationTimestamp: timestamp(wallMs - pick(0, 5_000)),
    ...pick({}, {}, {}, { deletionTimestamp: timestamp(wallMs) }),
  };
  const next = pod(id, metadata, {
    phase: pick("Running", "Running", "Succeeded", "Failed"),
    ...readiness(pick("True", "False"), wallMs),
    ...pick({}, {}, { podIP: "" }, { podIP: `2001:db8::${id}` }),
  });
  const matchLabels = pick<object>(labels, labels, { tier: "front" });
  const spec = {
    selector: name === "endpoints" ? matchLabels : { matchLabels },
    ports: [{ port: pick(80, 81) }],
    minReadySeconds: pick(0, 3),
    maxUnavailable: 1,
    ...roomy,
  };
  const some = pick(
    undefined,
    ...view.index.inNamespace("default").filter(({ object }) => object.metadata.uid !== name),
  );
  const rare = pick<() => unknown>(
    () => put(view, holder(name, spec)),
    () => view.index.set({ ref: refOf(next), object: next, revision: 0, ignored: "invalid" }),
    () => (view.members = new Map([["a", { zone: pick("east", "west") } as ClusterMember]])),
  );
  const replace = (): void => put(view, next);
  pick<() => unknown>(replace, replace, replace, rare, () => some && view.index.delete(some.ref))();
}

/** No pod is surplus, because the choice among equal pods depends on their order. */
const roomy = { replicas: 9, parallelism: 9, completions: 1_000, backoffLimit: 1_000 };

const cases = (["replica-set", "job", "disruption-budget", "endpoints"] as const).flatMap((name) =>
  [0, 1, 2].map((seed) => [name, seed] as const),
);

test.each(cases)("after random changes and lost writes, %s plans as if it read all pods (seed %i)", (name, seed) => {
  const random = seededRandom(seed);
  const pick: Pick = (...items) => items[random.uint32() % items.length] as never;
  const outcomeOf = ({ writes, againAtMs }: Plan) => ({
    againAtMs,
    writes: Object.fromEntries(writes.map((write) => [write.object.metadata.name, write])),
  });
  const view = new ClusterState();
  put(view, holder(name, roomy));
  let writes = 0;
  for (let wallMs = 10_000; wallMs < 310_000; wallMs += 1_000) {
    for (let count = pick(1, 1, 4); count > 0; count--) changeSomething(view, name, wallMs, pick);
    const plan = planOf(view, name, wallMs);
    expect(outcomeOf(plan), `at ${wallMs}`).toEqual(outcomeOf(recomputed(view, name, wallMs)));
    if (pick(true, true, false)) writes += commit(view, plan).length;
    for (const { ref } of view.index.podsOnNode("")) view.index.delete(ref);
  }
  expect(writes).toBeGreaterThan(50);
});

test.each([20, 200])(
  "a change of one of %i pods updates their owners, budget and Service without reading another",
  (replicas) => {
    const view = new ClusterState();
    const names = ["deployment", "replica-set", "disruption-budget", "endpoints"] as const;
    const settle = () => names.flatMap((name) => commit(view, planOf(view, name)));
    const read = new Set<Pod>();
    const get = (target: Pod, field: keyof Pod): unknown => read.add(target) && target[field];
    const metadata = { ownerReferences: ownedBy("replica-set") };
    for (const name of names) put(view, holder(name, { replicas }));
    for (let id = 0; id < replicas; id++) put(view, new Proxy(pod(id, metadata), { get }));
    settle();
    read.clear();
    put(view, pod(0, metadata, readiness("False")));
    expect(settle()).toEqual(["Deployment", "ReplicaSet", "PodDisruptionBudget", "Endpoints", "EndpointSlice"]);
    expect(read.size).toBe(1);
  },
);

test.each([20, 200])("a Job reads one of its %i counted successes", (count) => {
  const view = new ClusterState();
  const read = new Set<Pod>();
  const get = (target: Pod, field: keyof Pod): unknown => read.add(target) && target[field];
  const metadata = { ownerReferences: ownedBy("job"), annotations: counted };
  put(view, holder("job", roomy));
  for (let id = 0; id < count; id++) put(view, new Proxy(pod(id, metadata, { phase: "Succeeded" }), { get }));
  commit(view, planOf(view, "job"));
  read.clear();
  planOf(view, "job");
  expect(read.size).toBe(1);
});

function serviceWith(count: number) {
  const view = new ClusterState();
  const publish = (wallMs: number) => commit(view, planOf(view, "endpoints", wallMs));
  const slices = () =>
    Array.from(
      view.index.ofKind<EndpointSlice>("EndpointSlice", "discovery.k8s.io"),
      ({ object }) => object.endpoints ?? [],
    );
  put(view, holder("endpoints"));
  for (let id = 1; id <= count; id++) put(view, pod(id));
  publish(0);
  return { view, publish, slices };
}

test.each([
  [100, 0],
  [250, 1_000],
  [2_500, 1_000],
])("a Service with %i pods adds another to one slice, %i ms after its last write", (count, pauseMs) => {
  const { view, publish } = serviceWith(count);
  put(view, pod(0));
  expect(planOf(view, "endpoints", 0).againAtMs).toBe(pauseMs || Infinity);
  expect(publish(pauseMs)).toEqual(["Endpoints", "EndpointSlice"]);
});

test("a large Service withdraws a pod at once together with waiting additions, and again if that write is lost", () => {
  const { view, publish, slices } = serviceWith(250);
  put(view, pod(0));
  expect(publish(1)).toEqual([]);
  view.index.delete(refOf(pod(1)));
  expect(planOf(view, "endpoints", 2).writeCount).toBe(2);
  expect(publish(3)).toEqual(["Endpoints", "EndpointSlice"]);
  expect(slices()[0]?.slice(0, 2)).toMatchObject([{ addresses: ["10.0.0.0"] }, { addresses: ["10.0.0.10"] }]);
});

test("while a Service grows and shrinks, each pod is in one of few slices, which a new controller leaves alone", () => {
  const random = seededRandom(1);
  const { view, publish, slices } = serviceWith(0);
  for (let step = 1; step <= 20; step++) {
    const share = random.float() ** 2;
    for (let id = 0; id < 600; id++) {
      if (random.float() > share) view.index.delete(refOf(pod(id)));
      else put(view, pod(id, {}, step % 3 === 0 && id % 2 === 0 ? { podIP: `2001:db8::${id}` } : {}));
    }
    publish(step * 1_000);
    const names = Array.from(view.index.ofKind("Pod"), ({ ref }) => ref.name);
    expect(
      slices()
        .flat()
        .map(({ targetRef }) => targetRef?.name ?? "")
        .toSorted(),
    ).toEqual(names.toSorted());
    expect(Math.max(...slices().map(({ length }) => length))).toBeLessThanOrEqual(100);
    expect(slices().length).toBeLessThanOrEqual(2 + names.length / 50);
    expect(recomputed(view, "endpoints", 0).writes).toEqual([]);
  }
});

test("above 1,000 pods, Endpoints are marked and keep the ready ones, and the slices have all", () => {
  const { view, publish, slices } = serviceWith(1_100);
  const summary = () => {
    const { metadata, subsets } = [...view.index.ofKind<Endpoints>("Endpoints")][0]!.object;
    const mark = metadata.annotations?.["endpoints.kubernetes.io/over-capacity"];
    return [subsets?.[0]?.addresses?.length, subsets?.[0]?.notReadyAddresses?.length, mark];
  };
  expect(summary()).toEqual([1_000, undefined, "truncated"]);
  expect(slices().flat()).toHaveLength(1_100);
  for (let id = 100; id < 300; id++) put(view, pod(id, {}, readiness("False")));
  publish(5_000);
  expect(summary()).toEqual([900, 100, "truncated"]);
  for (let id = 300; id < 400; id++) view.index.delete(refOf(pod(id)));
  publish(10_000);
  expect(summary()).toEqual([800, 200, undefined]);
});
