import type { CatalogObject, ObjectValue } from "@revoada/fabric";
import { completePod, defaultAccount, withJobSelector } from "@revoada/workload/internal/controller";
import { refOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { faceKinds } from "../src/command-line.ts";

function object(type: string, fields: object, name = "x") {
  const [apiVersion = "", kind = ""] = type.split(" ");
  const isGlobal = /Class$|Volume$|Definition$|Configuration$/.test(kind);
  return { apiVersion, kind, metadata: { name, ...(!isGlobal && { namespace: "shop" }) }, ...fields };
}

async function review(given: KubernetesObject, ...stored: readonly KubernetesObject[]) {
  const items = stored.map((value) => ({ ref: refOf(value), value }) as unknown as CatalogObject);
  const face = faceKinds({
    documents: [],
    read: async ({ kind }, name) => items.filter(({ ref }) => ref.kind === kind && (name ?? ref.name) === ref.name),
  });
  return face.review?.({ ref: refOf(given), value: given as unknown as ObjectValue }, false);
}

const withUid = (one: KubernetesObject) => ({ ...one, metadata: { ...one.metadata, uid: "12345678" } }) as never;
const size = (storage: string) => ({ accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } });
const claim = (spec = {}) => object("v1 PersistentVolumeClaim", { spec: { ...size("2Gi"), ...spec } });
const status = { phase: "Bound", capacity: { storage: "2Gi" } };
const bound = { ...claim({ storageClassName: "local-path", volumeName: "x" }), status };
const volume = (path: string) =>
  object("v1 PersistentVolume", {
    spec: {
      accessModes: ["ReadWriteOnce"],
      capacity: status.capacity,
      storageClassName: "nas",
      nfs: { server: "nas", path },
    },
  });
const podSpec = (container = {}) => ({ containers: [{ name: "main", image: "app:1", ...container }] });
const pod = (container = {}) => object("v1 Pod", { spec: podSpec(container) });
const defaults = { account: defaultAccount, priorityClasses: [], limitRanges: [] };
const admitted = (completePod(withUid(pod()), defaults) as { pod: Pod }).pod;
const running = { ...admitted, spec: { ...admitted.spec, nodeName: "a" } };
const job = (container = {}) =>
  object("batch/v1 Job", { spec: { template: { spec: { ...podSpec(container), restartPolicy: "Never" } } } });
const workload = (kind: string, app: string, spec = {}) =>
  object(`apps/v1 ${kind}`, {
    spec: { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec: podSpec() }, ...spec },
  });
const set = (storageClassName: string, replicas = 1) =>
  workload("StatefulSet", "db", {
    replicas,
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: { ...size("1Gi"), storageClassName } }],
  });
const standby = (maxLoss: string) =>
  object("storage.k8s.io/v1 StorageClass", { provisioner: "revoada.dev/standby", parameters: { maxLoss } });
const config = (key: string, immutable: boolean) => object("v1 ConfigMap", { immutable, data: { key } });
const priority = (value: number) => object("scheduling.k8s.io/v1 PriorityClass", { value });
const binding = (name: string) =>
  object("rbac.authorization.k8s.io/v1 RoleBinding", {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name },
  });

test.for<readonly [string, KubernetesObject, KubernetesObject, string]>([
  ["a bound claim's class", bound, claim({ storageClassName: "safe" }), "revoada volume convert shop/x --class safe"],
  ["a bound claim's volume", bound, claim({ volumeName: "other" }), "spec is immutable"],
  ["a bound claim's access modes", bound, claim({ accessModes: ["ReadWriteMany"] }), "spec is immutable"],
  ["a bound claim to a smaller size", bound, claim(size("1Gi")), "less than status.capacity"],
  ["a bound volume's source", Object.assign(volume("/a"), { status }), volume("/b"), "persistentvolumesource"],
  ["a StatefulSet's claim templates", set("local-path"), set("safe"), "revoada volume convert"],
  ["a standby class's parameters", standby("1m"), standby("5m"), "revoada volume convert CLAIM --class x"],
  ["a Deployment's selector", workload("Deployment", "a"), workload("Deployment", "b"), "spec.selector"],
  ["a Job's template", job(), job({ image: "app:2" }), "spec.template"],
  ["a running pod's command", running, pod({ command: ["other"] }), "pod updates may not change"],
  ["an immutable ConfigMap", config("a", true), config("b", true), "when `immutable` is set"],
  ["a PriorityClass's value", priority(1), priority(2), "alue"],
])("a change of %s is refused", async ([, stored, given, reason]) => {
  expect((await review(given))?.error).toBeUndefined();
  expect((await review(given, stored))?.error).toContain(reason);
});

test.for<readonly [string, KubernetesObject, KubernetesObject]>([
  ["the manifest of a claim that was bound since", bound, claim()],
  ["the former size of a claim that could not grow", Object.assign(claim(size("9Ti")), { status }), claim()],
  [
    "another pod management policy",
    workload("StatefulSet", "db"),
    workload("StatefulSet", "db", { podManagementPolicy: "Parallel" }),
  ],
  ["a larger claim", bound, claim(size("3Gi"))],
  ["the class that a claim's volume has", bound, claim({ storageClassName: "nas" })],
  [
    "another class for a claim without a volume",
    claim({ storageClassName: "typo" }),
    claim({ storageClassName: "safe" }),
  ],
  ["the manifest of a pod that was admitted and bound since", running, pod()],
  ["another image and size for a running pod", running, pod({ image: "app:2", resources: { limits: { cpu: "1" } } })],
  ["another command for a pod without a node", admitted, pod({ command: ["other"] })],
  ["the manifest of a Job that has got its selector", withJobSelector(withUid(job())), job()],
  ["more replicas of a StatefulSet", set("safe"), set("safe", 3)],
  ["other data for a ConfigMap", config("a", false), config("b", false)],
  ["another role for a binding", binding("a"), binding("b")],
  ["the repair of an invalid object", job({ command: 5 }), job()],
])("%s is accepted", async ([, stored, given]) => {
  expect(await review(given, stored, volume("/a"))).toEqual({ warnings: [] });
});

test("a difference in a pod is only a warning where a webhook may have made it", async () => {
  const webhooks = object("admissionregistration.k8s.io/v1 MutatingWebhookConfiguration", {});
  expect(await review(pod({ args: ["a"] }), running, webhooks)).toEqual({
    warnings: [expect.stringContaining("no effect")],
  });
});

test("a change of a custom resource's immutable field is refused", async () => {
  const socket = { type: "string", "x-kubernetes-validations": [{ rule: "self == oldSelf", message: "is fixed" }] };
  const schema = { openAPIV3Schema: { type: "object", properties: { socket } } };
  const names = { kind: "Lamp", plural: "lamps" };
  const spec = {
    group: "example.com",
    scope: "Namespaced",
    names,
    versions: [{ name: "v1", served: true, storage: true, schema }],
  };
  const definition = object(
    "apiextensions.k8s.io/v1 CustomResourceDefinition",
    { spec, status: { acceptedNames: names } },
    "lamps.example.com",
  );
  const lamp = (value: string) => object("example.com/v1 Lamp", { socket: value });
  expect(await review(lamp("E27"), lamp("E27"), definition)).toEqual({ warnings: [] });
  expect((await review(lamp("E14"), lamp("E27"), definition))?.error).toContain("is fixed");
});

test("a standby class whose maxLoss rules out a failover after a power cut gets a warning", async () => {
  expect(await review(standby("40s"))).toEqual({ warnings: [expect.stringContaining("power cut, which needs 50s")] });
  expect(await review(standby("50s"))).toEqual({ warnings: [] });
});
