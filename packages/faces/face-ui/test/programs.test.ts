import type { ObjectValue } from "@revoada/fabric";
import { expect, test } from "vitest";
import { TestPage } from "./support.ts";

const place = { namespace: "team", name: "app" };
const containers = ["proxy", "main"].map((name) => ({ name, command: ["true"] }));
const template = { metadata: { labels: { app: "app" } }, spec: { containers } };
const replicated = { selector: { matchLabels: { app: "app" } }, template };
const cron = { schedule: "@daily", jobTemplate: { spec: { template } } };
const earlier = "2026-01-01T00:00:00Z";
const later = "2026-01-02T00:00:00Z";
const ownedBy = (kind: string) => ({
  ownerReferences: [{ apiVersion: "batch/v1", kind, name: "app", uid: "1", controller: true }],
});
const crashed = { lastState: { terminated: { exitCode: 3, reason: "Error" } }, restartCount: 1 };
const containerStatuses = [
  { ...crashed, name: "proxy", ready: true, state: { running: {} } },
  { ...crashed, name: "main", ready: false, state: { waiting: { reason: "CrashLoopBackOff" } } },
];

async function tablesOf(objects: Readonly<Record<string, ObjectValue>>, page = new TestPage()) {
  for (const [kind, value] of Object.entries(objects))
    await page.put(
      { ...place, kind, ...(kind !== "Pod" && { group: kind.endsWith("Job") ? "batch" : "apps" }) },
      value,
    );
  return (await page.start()).tables();
}

const ready = { readyReplicas: 1, updatedReplicas: 1 };
test.for<[string, ObjectValue, string, string, ObjectValue]>([
  ["Deployment", { ...ready, replicas: 1 }, "Available", "good", replicated],
  ["Deployment", { ...ready, replicas: 2 }, "Progressing", "warning", replicated],
  [
    "Deployment",
    { ...ready, conditions: [{ type: "Progressing", status: "False" }] },
    "Stalled",
    "warning",
    replicated,
  ],
  ["StatefulSet", { readyReplicas: 1 }, "Available", "good", { ...replicated, updateStrategy: { type: "OnDelete" } }],
  ["DaemonSet", { desiredNumberScheduled: 0 }, "No machine matches", "idle", replicated],
  ["CronJob", { lastScheduleTime: earlier, lastSuccessfulTime: later }, "Scheduled", "good", cron],
  ["CronJob", { lastScheduleTime: later, lastSuccessfulTime: earlier }, "Scheduled", "warning", cron],
])("a %s with the status %j is %s (%s)", async ([kind, status, state, tone, spec]) => {
  expect((await tablesOf({ [kind]: { spec, status } })).programs).toMatchObject([{ state, tone }]);
});

test("an update whose pull fails is stalled, with the cause", async () => {
  const pull = { type: "revoada.dev/ImagesPulled", status: "False", reason: "ErrImagePull", message: "no such image" };
  const { programs } = await tablesOf({ Deployment: { spec: replicated, status: { ...ready, conditions: [pull] } } });
  expect(programs).toMatchObject([{ state: "Stalled", why: "no such image" }]);
});

test("a CronJob whose pod finds no machine is troubled", async () => {
  const { programs } = await tablesOf({
    CronJob: { spec: cron, status: { active: [{ name: "app" }] } },
    Job: { metadata: ownedBy("CronJob"), spec: { template } },
    Pod: { metadata: ownedBy("Job"), spec: { containers } },
  });
  expect(programs).toMatchObject([{ state: "Active", tone: "warning" }]);
});

test("of several containers, the failing one is blamed and its logs come first", async () => {
  const { instances } = await tablesOf({ Pod: { spec: { containers }, status: { containerStatuses } } });
  expect(instances).toMatchObject([{ why: "main exited with code 3 (Error)", containers: ["main", "proxy"] }]);
});

test("a pod that waits for an init container names it, and its logs come first", async () => {
  const spec = { containers, initContainers: [{ name: "migrate", command: ["true"] }] };
  const status = {
    initContainerStatuses: [{ name: "migrate", ready: true, restartCount: 0, state: { running: {} } }],
    conditions: ["Ready", "Initialized"].map((type) => ({ type, status: "False", message: `not ${type}` })),
  };
  const { instances } = await tablesOf({ Pod: { spec, status } });
  expect(instances).toMatchObject([{ why: "not Initialized", containers: ["migrate", "proxy", "main"] }]);
});

test("a failed pod gives its exit code, and not a remark about its node", async () => {
  const status = { phase: "Failed", message: "this node has no control groups", containerStatuses };
  const { instances } = await tablesOf({ Pod: { spec: { containers }, status } });
  expect(instances).toMatchObject([{ why: "main exited with code 3 (Error)", isFinished: true }]);
});

test("a pod that cannot end because its machine is lost says so", async () => {
  const { nodes } = new TestPage().context;
  const page = new TestPage({
    nodes: { ...nodes, list: () => nodes.list().map((one) => ({ ...one, isAlive: false })) },
  });
  const pod = { metadata: { deletionTimestamp: later }, spec: { containers, nodeName: "node-1" } };
  const { instances } = await tablesOf({ Pod: pod }, page);
  expect(instances).toMatchObject([{ state: "Terminating", why: "node-1 does not answer" }]);
});

test("a pod with thousands of labels has a small row", async () => {
  const labels = Object.fromEntries(Array.from({ length: 5000 }, (_, index) => [`key-${index}`, "x".repeat(60)]));
  const { instances } = await tablesOf({ Pod: { metadata: { labels }, spec: { containers } } });
  expect(JSON.stringify(instances[0]).length).toBeLessThan(10_000);
});

/** Copies of a value in which one part has another type. */
function* damaged(value: unknown): Generator {
  yield* [null, 7, "x", [null], { toString: 1 }];
  if (typeof value !== "object" || value === null) return;
  for (const [key, part] of Object.entries(value))
    for (const other of damaged(part)) yield Object.assign(structuredClone(value), { [key]: other });
}

test("a pod with a field of the wrong type does not hide the others", async () => {
  const page = new TestPage();
  const pod = {
    metadata: { ...ownedBy("Job"), ...template.metadata, annotations: { "revoada.dev/worker": "nomad" } },
    spec: { containers, nodeName: "node-1" },
    status: { phase: "Running", containerStatuses, conditions: [{ type: "Ready", status: "False" }] },
  };
  for (const [index, value] of [...damaged(pod).drop(5)].entries())
    await page.put({ kind: "Pod", namespace: "other", name: `pod-${index}` }, value as ObjectValue);
  expect((await tablesOf({ Pod: pod }, page)).instances.map(({ id }) => id)).toContain("team/app");
});
