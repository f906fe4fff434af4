import { controllerReference, type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { controllers } from "../src/core/engine/controllers.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { Node } from "../src/types/core.ts";
import { deployment, startedCluster, type TestCluster } from "./support.ts";

/** Far more than the few objects of a run need in one step. */
const maxReconciles = 5_000;

const choices = fc.record({
  name: fc.constantFrom("a", "b"),
  app: fc.constantFrom("a", "b"),
  count: fc.nat(3),
  flag: fc.boolean(),
  first: fc.nat(),
  second: fc.nat(),
  placement: fc.constantFrom(
    {},
    { nodeName: "one" },
    { nodeName: "absent" },
    { volumes: [{ name: "v", persistentVolumeClaim: { claimName: "a" } }] },
  ),
});
type Choices = typeof choices extends fc.Arbitrary<infer Value> ? Value : never;

function newObject({ name, app, count, flag, first, second, placement }: Choices): KubernetesObject {
  const labels = { app };
  const annotations = second % 4 === 0 ? { "revoada.dev/singleton": "true" } : {};
  const template = {
    metadata: { labels, annotations },
    spec: { containers: [{ name: "main", command: ["run"] }], ...placement },
  };
  const set = { selector: { matchLabels: labels }, template, revisionHistoryLimit: count };
  const claims = {
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: {} }],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: "Delete", whenScaled: "Delete" },
  };
  const kinds = [
    ["apps/v1", "Deployment", { ...set, replicas: count, ...(flag && { strategy: { type: "Recreate" } }) }],
    ["apps/v1", "ReplicaSet", { ...set, replicas: count }],
    ["apps/v1", "StatefulSet", { ...set, replicas: count, ...(flag && claims) }],
    ["apps/v1", "DaemonSet", { ...set, ...(flag && { updateStrategy: { rollingUpdate: { maxSurge: 1 } } }) }],
    ["batch/v1", "Job", { template, parallelism: count, suspend: flag }],
    ["policy/v1", "PodDisruptionBudget", { selector: set.selector, maxUnavailable: count }],
    [
      "v1",
      "Service",
      { ports: [{ port: 80 }], type: count === 0 ? "LoadBalancer" : "ClusterIP", ...(flag && { selector: labels }) },
    ],
    ["v1", "PersistentVolumeClaim", { accessModes: [flag ? "ReadWriteOncePod" : "ReadWriteOnce"] }],
    ["v1", "Pod", template.spec],
    ["v1", "ReplicationController", { template, replicas: count }],
    ["apps/v1", "Deployment", { ...set, replicas: count, paused: flag, minReadySeconds: second % 3 }],
    [
      "apps/v1",
      "StatefulSet",
      {
        ...set,
        replicas: count,
        podManagementPolicy: "Parallel",
        updateStrategy: { rollingUpdate: { partition: second % 3 } },
      },
    ],
    ["batch/v1", "Job", { template, completions: count, completionMode: "Indexed", ttlSecondsAfterFinished: 0 }],
    [
      "batch/v1",
      "CronJob",
      { schedule: "* * * * *", concurrencyPolicy: flag ? "Replace" : "Forbid", jobTemplate: { spec: { template } } },
    ],
  ] as const;
  const [apiVersion, kind, spec] = kinds[first % kinds.length]!;
  const metadata = { name: kind === "Pod" ? `${name}-0` : name, namespace: "team", labels };
  return { apiVersion, kind, metadata, ...{ spec } };
}

const actions = [
  "apply",
  "apply",
  "apply",
  "delete",
  "orphan",
  "foregroundDeletion",
  "hold",
  "label",
  "own",
  "node",
  "taint",
  "finish",
  "wait",
] as const;

async function act(cluster: TestCluster, action: (typeof actions)[number], chosen: Choices): Promise<unknown> {
  if (action === "apply") return cluster.apply(newObject(chosen));
  if (action === "node") return cluster.nodes.set("one", { isAlive: chosen.flag });
  if (action === "wait") return cluster.clock.advanceAsync(60_000);
  if (action === "taint") {
    const taints = chosen.flag ? [{ key: "full", effect: "NoExecute" }] : [];
    return cluster.change<Node>(
      { kind: "Node", name: "one" },
      (node) => ({ ...node, spec: { ...node.spec, taints } }) as Node,
    );
  }
  const items = (await cluster.objects.list({})).items.filter(({ ref }) => ref.kind !== "Event");
  const pick = (number: number) => objectOf<KubernetesObject>(items[number % items.length]!);
  const object = pick(chosen.first);
  const other = pick(chosen.second);
  const edited = (fields: object) => ({ ...object, metadata: { ...object.metadata, ...fields } });
  return cluster.change(refOf(object), () => {
    if (action === "label") return edited({ labels: { ...(chosen.flag && object.metadata.labels), app: chosen.app } });
    if (action === "finish")
      return object.kind === "Pod" ? { ...object, status: { phase: chosen.flag ? "Failed" : "Succeeded" } } : object;
    if (action === "hold") return edited({ finalizers: ["example.com/hold"] });
    if (action === "own")
      return other.metadata.uid ? edited({ ownerReferences: [controllerReference(other)] }) : object;
    const finalizers = [...(object.metadata.finalizers ?? []), ...(action === "delete" ? [] : [action])];
    return afterDeletion(edited({ finalizers }), cluster.clock.wallMs());
  });
}

test("controllers settle after any changes to objects with overlapping names, selectors and owners", async () => {
  let reconciles = 0;
  const busy = new Set<string>();
  for (const controller of controllers.values()) {
    const reconcile = controller.reconcile.bind(controller);
    vi.spyOn(controller, "reconcile").mockImplementation((...given) => {
      // Breaks a loop, which would otherwise stop the virtual clock.
      if (++reconciles > maxReconciles + 100) return undefined;
      if (reconciles > maxReconciles) busy.add(controller.name);
      return reconcile(...given);
    });
  }
  const steps = fc.array(fc.tuple(fc.constantFrom(...actions), choices), { maxLength: 30, size: "max" });
  const settles = fc.property(steps, async (sequence) => {
    reconciles = 0;
    busy.clear();
    vi.clearAllMocks();
    await using cluster = await startedCluster({
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: "team", uid: "team" },
    });
    for (const [action, chosen] of sequence) {
      reconciles = 0;
      await act(cluster, action, chosen);
      await cluster.clock.advanceAsync(1_000);
      expect([...busy, ...cluster.errors]).toEqual([]);
    }
  });
  await fc.assert(settles, { numRuns: 100 }).finally(() => vi.restoreAllMocks());
});

test.each(["dies", "is removed"])("other pods fail over when the node that a template names %s", async (fate) => {
  await using cluster = await startedCluster(
    deployment("pinned", 1, { pod: { nodeName: "one" } }),
    deployment("web", 2),
  );
  if (fate === "dies") cluster.nodes.set("one", { isAlive: false });
  else cluster.nodes.remove("one");
  await cluster.clock.advanceAsync(500);
  expect((await cluster.list<Pod>("Pod")).map(({ spec }) => spec.nodeName ?? "").toSorted()).toEqual([
    "one",
    "two",
    "two",
  ]);
});

test("a singleton that owns itself is scheduled", async () => {
  const metadata = { name: "own", namespace: "default", uid: "own", annotations: { "revoada.dev/singleton": "true" } };
  const pod = { apiVersion: "v1", kind: "Pod", metadata, spec: deployment("own", 1).spec.template.spec };
  await using cluster = await startedCluster({
    ...pod,
    metadata: { ...metadata, ownerReferences: [controllerReference(pod)] },
  });
  expect(await cluster.get(refOf(pod))).toHaveProperty("spec.nodeName");
});

test("a Recreate rollout does not wait for a ConfigMap that the old ReplicaSet owns", async () => {
  const strategy = { type: "Recreate" } as const;
  await using cluster = await startedCluster(deployment("web", 1, { strategy }));
  const ownerReferences = (await cluster.list("ReplicaSet")).map(controllerReference);
  await cluster.apply({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "web", namespace: "default", ownerReferences },
  });
  await cluster.apply(deployment("web", 1, { strategy, command: "next" }));
  await cluster.clock.advanceAsync(500);
  expect(await cluster.list("Pod")).toMatchObject([{ spec: { containers: [{ command: ["next"] }] } }]);
});

test("pods of an old ReplicaSet stay available when the Deployment raises minReadySeconds", async () => {
  await using cluster = await startedCluster(deployment("web", 2));
  await cluster.apply(deployment("web", 2, { command: "next", paused: true, minReadySeconds: 5 }));
  await cluster.clock.advanceAsync(10_000);
  expect(await cluster.list("Deployment")).toMatchObject([{ status: { availableReplicas: 2 } }]);
});
