import { controllerReference, type Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { judgeEviction } from "../src/core/controllers/disruption-budget.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { PodDisruptionBudget } from "../src/types/policy.ts";
import { deployment, startedCluster } from "./support.ts";

const ref = { group: "policy", kind: "PodDisruptionBudget", namespace: "default", name: "web" };

function budget(spec: PodDisruptionBudget["spec"]): PodDisruptionBudget {
  const selector = { matchLabels: { app: "web" } };
  return {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: { name: "web", namespace: "default" },
    spec: { selector, ...spec },
  };
}

const running = (spec: PodDisruptionBudget["spec"]) => startedCluster(deployment("web", 4), budget(spec));

test.each([
  [{ maxUnavailable: 1 }, 3, 1],
  [{ maxUnavailable: "50%" }, 2, 2],
  [{ minAvailable: 3 }, 3, 1],
  [{ minAvailable: "60%" }, 3, 1],
  [{ minAvailable: 5 }, 5, 0],
] as const)("of four pods, %j keeps %i and lets %i go", async (spec, desiredHealthy, disruptionsAllowed) => {
  await using cluster = await running(spec);
  const { status } = (await cluster.get<PodDisruptionBudget>(ref)) as PodDisruptionBudget;
  expect(status).toMatchObject({ currentHealthy: 4, expectedPods: 4, desiredHealthy, disruptionsAllowed });
  expect(cluster.errors).toEqual([]);
});

test("a granted eviction counts until its pod has gone, or two minutes have", async () => {
  await using cluster = await running({ maxUnavailable: 1 });
  const [pod, other] = (await cluster.list<Pod>("Pod")) as readonly [Pod, Pod];
  const verdict = judgeEviction(
    (await cluster.get<PodDisruptionBudget>(ref)) as PodDisruptionBudget,
    pod,
    cluster.clock.wallMs(),
  );
  if (!verdict.isGranted) throw new Error(verdict.message);
  const second = judgeEviction(verdict.budget, other, cluster.clock.wallMs());
  expect(second).toEqual({
    isGranted: false,
    message: "The disruption budget web needs 3 healthy pods and has 4 currently",
  });
  await cluster.change(refOf(verdict.budget), () => verdict.budget);
  await cluster.clock.advanceAsync(60_000);
  expect((await cluster.get<PodDisruptionBudget>(ref))?.status).toMatchObject({
    currentHealthy: 3,
    disruptionsAllowed: 0,
  });
  await cluster.clock.advanceAsync(70_000);
  expect((await cluster.get<PodDisruptionBudget>(ref))?.status).toMatchObject({
    currentHealthy: 4,
    disruptionsAllowed: 1,
  });
});

test("a pod that is not ready may be evicted while the others suffice", async () => {
  await using cluster = await running({ maxUnavailable: 0 });
  const [pod] = (await cluster.list<Pod>("Pod")) as readonly [Pod];
  const found = (await cluster.get<PodDisruptionBudget>(ref)) as PodDisruptionBudget;
  const unready: Pod = { ...pod, status: { ...pod.status, conditions: [] } };
  expect(judgeEviction(found, pod, 0).isGranted).toBe(false);
  expect(judgeEviction(found, unready, 0).isGranted).toBe(true);
  const changed = { ...found, metadata: { ...found.metadata, generation: 9 } };
  expect(judgeEviction(changed, unready, 0)).toMatchObject({
    message: expect.stringContaining("still being processed"),
  });
});

test("pods of a custom resource count by its scale subresource, or else one each", async () => {
  const metadata = { name: "db", namespace: "default" };
  const owner = (size: number) => ({
    apiVersion: "example.com/v1",
    kind: "Database",
    metadata: { ...metadata, uid: "uid-db" },
    spec: { size },
  });
  const pods = ["a", "b", "c"].map((name) => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...metadata, name, labels: { app: "web" }, ownerReferences: [controllerReference(owner(4))] },
    spec: deployment("web", 1).spec.template.spec,
  }));
  const versions = [{ storage: true, subresources: { scale: { specReplicasPath: ".spec.size" } } }];
  const definition = {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "databases.example.com" },
    spec: { group: "example.com", names: { kind: "Database" }, versions },
  };
  await using cluster = await startedCluster(owner(4), ...pods);
  for (const [object, expectedPods, disruptionsAllowed] of [
    [budget({ maxUnavailable: 1 }), 3, 1],
    [definition, 4, 0],
    [owner(2), 2, 2],
  ] as const) {
    await cluster.apply(object);
    await cluster.clock.advanceAsync(100);
    expect(await cluster.get(ref)).toMatchObject({ status: { expectedPods, disruptionsAllowed } });
  }
});
