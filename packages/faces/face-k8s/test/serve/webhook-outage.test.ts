import { silentLogger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { admissionGate, type ControllerWrite, type WriteStep } from "@revoada/workload/internal/controller";
import { afterAll, expect, test, vi } from "vitest";
import { dynamicAdmission } from "../../src/admission/rules.ts";
import { writeReviewer } from "../../src/admission/write-reviewer.ts";
import { Cluster } from "../../src/cluster.ts";
import { FacePodAdmission } from "../../src/controllers/face-pod-admission.ts";
import { podAdmission } from "../../src/controllers/pod-admission.ts";
import { adminClient, clientOf, created, mergePatch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace();
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());

const scope = "/api/v1/namespaces/default";
const containers = [{ name: "main", image: "app" }];
const named = (name: string, namespace = "default") => ({ name, namespace, labels: { app: name } });
const pod = (app: string, namespace?: string) => ({
  kind: "Pod",
  metadata: named(app, namespace),
  spec: { containers },
});
const claimSpec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const claim = (name: string) => ({ kind: "PersistentVolumeClaim", metadata: named(name), spec: claimSpec });
const volume = (name: string) => ({ kind: "PersistentVolume", metadata: { name }, spec: { claimRef: named(name) } });
const node = { kind: "Node", metadata: { name: "node-1" } };
const attachment = { apiVersion: "storage.k8s.io/v1", kind: "VolumeAttachment", metadata: { name: "a" } };

const webhook = (name: string, operator: string, values: string[]) => ({
  name: `${name}.example.com`,
  sideEffects: "None",
  admissionReviewVersions: ["v1"],
  rules: [{ operations: ["*"], apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"] }],
  objectSelector: { matchExpressions: [{ key: "app", operator, values }] },
  clientConfig: { service: { namespace: "default", name } },
});

// All are down. `hook` matches nearly everything, and `left` and `right` match each other's pods.
for (const app of ["hook", "left", "right", "bystander"])
  await created(ask, `${scope}/services`, {
    metadata: named(app),
    spec: { selector: { app }, ports: [{ port: 443 }] },
  });
await created(ask, "/apis/scheduling.k8s.io/v1/priorityclasses", { metadata: { name: "high" }, value: 10 });
const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
const body = { metadata: named("hook"), spec: { containers, volumes, priorityClassName: "high" } };
await vi.waitFor(() => created(ask, `${scope}/pods`, body), 15_000);
await created(ask, "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {
  metadata: { name: "all" },
  webhooks: [
    webhook("hook", "NotIn", ["left", "right"]),
    webhook("left", "In", ["right"]),
    webhook("right", "In", ["left"]),
    webhook("bystander", "In", ["none"]),
  ],
});
const reviewer = writeReviewer(face.context);
const outage = { refusal: expect.stringContaining("failed calling webhook"), isOutage: true };

function review(account: string, request: string, fields: object) {
  const [operation, subresource = ""] = request.split(" ");
  const object = { apiVersion: "v1", ...fields } as ControllerWrite["object"];
  const previous = operation === "CREATE" ? undefined : { object, revision: 1 };
  return reviewer.review({ account, steps: [{ operation, subresource } as WriteStep], object, previous });
}

test.each([
  ["the taints of a node", "node-controller", "UPDATE", node],
  ["the status of a lost pod", "node-controller", "UPDATE status", pod("web")],
  ["endpoints", "endpoint-controller", "UPDATE", { kind: "Endpoints", metadata: named("web") }],
  ["the detachment of a volume", "attachdetach-controller", "DELETE", attachment],
  ["the deletion of its lost pod", "node-controller", "DELETE", pod("hook")],
  ["a preemption for its pod", "system:kube-scheduler", "DELETE", pod("web")],
  ["the claim of its pod", "system:kube-scheduler", "UPDATE", claim("data")],
  ["the volume of its pod", "persistent-volume-binder", "UPDATE", volume("data")],
])("a webhook that is down does not hold up %s", async (_what, account, request, object) => {
  expect(await review(account, request, object)).not.toHaveProperty("refusal");
});

test.each([
  ["another pod", "replicaset-controller", "CREATE", pod("web")],
  ["a pod with its labels in another namespace", "replicaset-controller", "CREATE", pod("hook", "kube-public")],
  ["the pod of a webhook that it does not wait for", "replicaset-controller", "CREATE", pod("bystander")],
  [
    "a preemption that is not for its pod",
    "system:kube-scheduler",
    "DELETE",
    { ...pod("web"), spec: { priority: 10 } },
  ],
  ["another claim", "statefulset-controller", "CREATE", claim("other")],
  ["the deletion of its volume", "persistent-volume-binder", "DELETE", volume("data")],
  ["the garbage collector", "generic-garbage-collector", "DELETE", pod("hook")],
])("a webhook that is down still refuses %s", async (_what, account, request, object) => {
  expect(await review(account, request, object)).toEqual(outage);
});

test("of two webhooks that refuse each other's pods by being down, one starts", async () => {
  expect(await review("replicaset-controller", "CREATE", pod("left"))).toEqual(outage);
  expect(await review("replicaset-controller", "CREATE", pod("right"))).not.toHaveProperty("refusal");
});

test("a request to the API is not exempt, even under a controller's name", async () => {
  const client = await clientOf(face, { name: "system:kube-scheduler", groups: ["system:masters"] });
  const { json } = await client(`${scope}/pods/hook/status`, mergePatch({ status: { message: "changed" } }));
  expect(json).toHaveProperty("message", outage.refusal);
});

test("a pod of another face that an outage holds up for 30 s is a failing task, until it is gone", async () => {
  let nowMs = 0;
  const logger = { ...silentLogger, error: vi.fn(), info: vi.fn() };
  const context = { ...face.context, logger, clock: { ...systemClock(), monotonicMs: () => nowMs } };
  const cluster = await Cluster.observe(face.context);
  const facePods = new FacePodAdmission(dynamicAdmission(cluster, context), cluster.store);
  const admission = podAdmission(cluster, { facePods }, context);
  const metadata = { uid: "1", annotations: { "revoada.dev/worker": "nomad" } };
  const value = { apiVersion: "v1", metadata, spec: { containers, schedulingGates: [{ name: admissionGate }] } };
  const ref = { kind: "Pod", namespace: "default", name: "task" };
  await context.objects.write({ writes: [{ type: "put", ref, value }] });
  for (nowMs of [0, 30_000]) await admission.complete((await cluster.store.get(admission.kind, "default", "task"))!);
  const line = [expect.any(String), expect.objectContaining({ task: "admission blocks new pods" })];
  expect(logger.error).toHaveBeenCalledWith(...line);
  admission.forget?.("default/task");
  expect(logger.info).toHaveBeenCalledWith(...line);
});
