import { isPodReady, type Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import type { ControllerWrite, WriteOutcome } from "../src/contract/controller-writes.ts";
import { conditionOf } from "../src/helpers/conditions.ts";
import type { ReplicaSet } from "../src/types/apps.ts";
import type { Event } from "../src/types/core.ts";
import { deployment, statefulSet, TestCluster } from "./support.ts";

const everything = { operations: ["*"], apiGroups: ["*"], resources: ["*/*"] };
const onPods = (operation: string, resource = "pods") => ({
  operations: [operation],
  apiGroups: [""],
  resources: [resource],
});
const webhook = (rule: object, selectors = {}) => ({
  apiVersion: "admissionregistration.k8s.io/v1",
  kind: "ValidatingWebhookConfiguration",
  metadata: { name: "hook" },
  webhooks: [{ rules: [rule], ...selectors }],
});

const describeWrite = ({ account, steps, object }: ControllerWrite): string =>
  `${account} ${steps.map(({ operation, subresource }) => `${operation} ${object.kind}/${subresource}`).join(" ")}`;

/** Two nodes whose controllers get each verdict after `delayMs`. */
async function reviewedCluster(hook: ReturnType<typeof webhook>, delayMs = 20) {
  const cluster = Object.assign(new TestCluster([{ name: "one" }, { name: "two" }]), {
    asked: [] as ControllerWrite[],
    answer: (_write: ControllerWrite): WriteOutcome | undefined => ({}),
    pods: () => cluster.list<Pod>("Pod"),
    ready: (count: number) => cluster.until(async () => (await cluster.pods()).filter(isPodReady).length === count),
    warnings: async () =>
      (await cluster.list<Event>("Event")).flatMap(({ type, reason, message }) =>
        type === "Warning" ? `${reason}: ${message}` : [],
      ),
  });
  cluster.reviewer = {
    review: (write) =>
      new Promise((resolve) => {
        cluster.asked.push(write);
        const outcome = cluster.answer(write);
        if (outcome !== undefined) cluster.clock.schedule(delayMs, () => resolve(outcome));
      }),
  };
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  cluster.runAgents();
  await cluster.apply(hook);
  await cluster.clock.advanceAsync(50);
  return cluster;
}

test("with a webhook on everything that takes seconds, a rollout completes without a warning", async () => {
  await using cluster = await reviewedCluster(webhook(everything), 1_500);
  await cluster.apply(deployment("web", 3));
  await cluster.apply(statefulSet(1));
  await cluster.ready(4);
  await cluster.apply(deployment("web", 3, { command: "next", strategy: { type: "Recreate" } }));
  const isNew = (pod: Pod): boolean => isPodReady(pod) && pod.spec.containers[0]?.command?.[0] === "next";
  await cluster.until(async () => (await cluster.pods()).filter(isNew).length === 3);
  expect(cluster.asked.map(describeWrite)).toEqual(
    expect.arrayContaining([
      "deployment-controller CREATE ReplicaSet/",
      "deployment-controller UPDATE ReplicaSet/",
      "deployment-controller UPDATE Deployment/status",
      "replicaset-controller CREATE Pod/",
      "replicaset-controller DELETE Pod/",
      "replicaset-controller CREATE Event/",
      "statefulset-controller CREATE ControllerRevision/",
      "system:kube-scheduler CREATE Pod/binding",
    ]),
  );
  expect(await cluster.warnings()).toEqual([]);
  expect(cluster.errors).toEqual([]);
});

test("each new pod is reviewed once, under the name that it gets", async () => {
  await using cluster = await reviewedCluster(webhook(onPods("CREATE")));
  await cluster.apply(deployment("web", 120));
  await cluster.ready(120);
  const names = (objects: readonly Pick<Pod, "metadata">[]) => objects.map(({ metadata }) => metadata.name).toSorted();
  expect(names(cluster.asked.map(({ object }) => object))).toEqual(names(await cluster.pods()));
});

test("writes that no rule or selector matches are not reviewed, and commit together", async () => {
  await using cluster = await reviewedCluster(webhook(everything, { objectSelector: { matchLabels: { app: "db" } } }));
  const applied = await cluster.apply(deployment("web", 2));
  await cluster.clock.advanceAsync(10);
  const { items } = await cluster.objects.list({ kind: "Pod" });
  expect(items.map(({ revision }) => revision)).toEqual([applied + 1, applied + 1]);
  expect(cluster.asked).toEqual([]);
});

test("a refused pod is tried again with back-off, and created once it is admitted", async () => {
  await using cluster = await reviewedCluster(webhook(onPods("CREATE")));
  cluster.answer = ({ object }) => ({ refusal: `pods "${object.metadata.name}" is forbidden: no` });
  await cluster.apply(deployment("web", 2));
  await cluster.clock.advanceAsync(60_000);
  expect(await cluster.pods()).toEqual([]);
  expect(cluster.asked.length).toBeLessThan(10);
  expect(await cluster.warnings()).toEqual([
    expect.stringMatching(/^FailedCreate: Error creating: pods "web-\w+-" is/),
  ]);
  cluster.answer = () => ({});
  await cluster.ready(2);
});

test("a refused scale-down keeps the pod, and the status says why", async () => {
  await using cluster = await reviewedCluster(webhook(onPods("DELETE")));
  cluster.answer = () => ({ refusal: "kept" });
  await cluster.apply(deployment("web", 2));
  await cluster.ready(2);
  await cluster.apply(deployment("web", 1));
  await cluster.clock.advanceAsync(500);
  const [set] = await cluster.list<ReplicaSet>("ReplicaSet");
  expect(set?.status?.readyReplicas).toBe(2);
  expect(conditionOf(set?.status?.conditions, "ReplicaFailure")).toMatchObject({ reason: "FailedDelete" });
  expect(await cluster.warnings()).toEqual(["FailedDelete: Error deleting: kept"]);
});

test("a binding that is refused or never answered holds up no other pod", async () => {
  await using cluster = await reviewedCluster(webhook(onPods("CREATE", "pods/binding")));
  const answers = new Map<string | undefined, WriteOutcome>([
    ["refused", { refusal: "not here" }],
    ["web", {}],
  ]);
  cluster.answer = ({ object: { metadata } }) => answers.get(metadata.labels?.["app"]);
  for (const name of ["hanging", "refused", "web"]) await cluster.apply(deployment(name, 1));
  await cluster.ready(1);
  await cluster.clock.advanceAsync(500);
  expect(await cluster.warnings()).toEqual(["FailedScheduling: Binding rejected: not here"]);
  cluster.answer = () => ({});
  await cluster.ready(2);
});

test("the pods of a lost node are replaced, except one whose deletion is refused, which is no longer ready", async () => {
  await using cluster = await reviewedCluster(webhook(everything));
  cluster.answer = (write): WriteOutcome =>
    describeWrite(write) === "node-controller DELETE Pod/" && write.object.metadata.labels?.["app"] === "kept"
      ? { refusal: "kept" }
      : {};
  cluster.nodes.set("two", { isCordoned: true });
  await cluster.clock.advanceAsync(500);
  for (const name of ["kept", "web"]) await cluster.apply(deployment(name, 1));
  await cluster.ready(2);
  cluster.nodes.set("two", { isCordoned: false });
  cluster.nodes.set("one", { isAlive: false });
  await cluster.clock.advanceAsync(2_000);
  expect((await cluster.pods()).map((pod) => [pod.spec.nodeName, isPodReady(pod)])).toEqual([
    ["one", false],
    ["two", true],
  ]);
  expect(await cluster.warnings()).toContain("NodeLost: node one was lost, and the pod stays: kept");
});

test("an outage that holds up a write for 30 s is reported each time, and a denial is not", async () => {
  await using cluster = await reviewedCluster(webhook(onPods("CREATE")));
  cluster.answer = () => ({ refusal: "denied" });
  await cluster.apply(deployment("web", 1));
  await cluster.clock.advanceAsync(70_000);
  expect(cluster.errors).toEqual([]);
  cluster.answer = () => ({ refusal: "down", isOutage: true });
  // A second report shows that the first has ended with the write that it was about.
  for (const replicas of [1, 0, 1]) {
    await cluster.apply(deployment("web", replicas));
    await cluster.clock.advanceAsync(70_000);
  }
  const report = expect.stringContaining("admission blocks the controllers");
  expect(cluster.errors).toEqual([report, report]);
});

test("without a reviewer, the garbage collector deletes nothing that a rule matches", async () => {
  await using cluster = new TestCluster([{ name: "one" }]);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.apply(webhook(onPods("DELETE", "secrets")));
  const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name: "gone", uid: "1" }];
  for (const kind of ["Secret", "ConfigMap"])
    await cluster.apply({ apiVersion: "v1", kind, metadata: { name: "owned", namespace: "default", ownerReferences } });
  await cluster.clock.advanceAsync(500);
  expect(await cluster.list("ConfigMap")).toEqual([]);
  expect(await cluster.list("Secret")).toHaveLength(1);
  expect(JSON.stringify(await cluster.list("Event"))).toContain("lacks the Kubernetes face");
});
