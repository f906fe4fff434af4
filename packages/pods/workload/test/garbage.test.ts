import { controllerReference, type KubernetesObject } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { refOf } from "../src/helpers/objects.ts";
import { deployment, startedCluster, statefulSet, type TestCluster } from "./support.ts";

function object(apiVersion: string, kind: string, path: string, fields = {}): KubernetesObject {
  const [name = "", namespace] = path.split("/").toReversed();
  return {
    apiVersion,
    kind,
    metadata: { name, uid: name.replaceAll(".", "-"), ...(namespace && { namespace }) },
    ...fields,
  };
}

function ownedBy(owner: KubernetesObject, dependent: KubernetesObject, reference = {}): KubernetesObject {
  const ownerReferences = [{ ...controllerReference(owner), ...reference }];
  return { ...dependent, metadata: { ...dependent.metadata, ownerReferences } };
}

const definition = (scope: string) =>
  object("apiextensions.k8s.io/v1", "CustomResourceDefinition", "shops.example.com", {
    spec: { group: "example.com", scope, names: { kind: "Shop" } },
    status: {},
  });
const extension = object("apiregistration.k8s.io/v1", "APIService", "v1.example.com", {
  spec: { group: "example.com", service: { name: "shops" } },
});
const shop = object("example.com/v1", "Shop", "default/shop");
const settings = object("v1", "ConfigMap", "default/settings");
const secret = object("v1", "Secret", "default/secret");
const role = object("rbac.authorization.k8s.io/v1", "ClusterRole", "role");
const node = object("v1", "Node", "gone");
const namespace = object("v1", "Namespace", "team", { spec: { finalizers: ["kubernetes"] } });

async function deleteInForeground(cluster: TestCluster, owner: KubernetesObject, ...finalizers: string[]) {
  const deletion = { deletionTimestamp: "2026-01-01T00:00:00Z", finalizers: ["foregroundDeletion", ...finalizers] };
  await cluster.change(refOf(owner), (now) => ({ ...now, metadata: { ...now.metadata, ...deletion } }));
  await cluster.clock.advanceAsync(500);
}

test.each([
  ["is namespaced and the object is not", [settings], ownedBy(settings, role)],
  ["is a namespaced custom resource", [definition("Namespaced"), shop], ownedBy(shop, role)],
  ["is stored by an extension server", [extension], ownedBy(shop, secret)],
  ["is named with the wrong group", [shop], ownedBy(shop, secret, { apiVersion: "v1" })],
  ["has an unknown kind and the object is a namespace", [], ownedBy(shop, namespace)],
  ["is named in lower case", [settings], ownedBy(settings, secret, { kind: "configmap" })],
])("an object is kept, also after a failover, if its owner %s", async (_, others, dependent) => {
  await using cluster = await startedCluster(...others, dependent);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(500);
  expect(await cluster.get(refOf(dependent))).toEqual(dependent);
  expect(await cluster.list("Event")).toContainEqual(expect.objectContaining({ reason: "UnresolvableOwner" }));
});

test.each([
  ["a cluster-scoped custom kind", [definition("Cluster")], object("example.com/v1", "Shop", "shop"), role],
  ["a kind without a definition", [], shop, secret],
  ["a user's kind in the core group", [], object("v1", "Shop", "default/shop"), secret],
])("an object is deleted with an owner of %s", async (_, others, owner, dependent) => {
  await using cluster = await startedCluster(...others, owner, ownedBy(owner, dependent));
  expect(await cluster.get(refOf(dependent))).toBeDefined();
  await cluster.change(refOf(owner), () => undefined);
  await cluster.clock.advanceAsync(100);
  expect(await cluster.get(refOf(dependent))).toBeUndefined();
});

test.each([
  ["stays if the owner gets the uid that is derived after a raw apply", "0a1b2c3d-0000-8000-8000-000000000000", true],
  ["is deleted if another owner of that name is created", "0a1b2c3d-0000-4000-8000-000000000000", false],
])("an object %s", async (_, uid, isKept) => {
  await using cluster = await startedCluster(definition("Namespaced"), shop, ownedBy(shop, secret));
  await cluster.change(refOf(shop), (now) => ({ ...now, metadata: { ...now.metadata, uid } }));
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(500);
  expect((await cluster.get(refOf(secret))) !== undefined).toBe(isKept);
});

test("a namespace whose owner is gone is deleted with its content, unless it is a system namespace", async () => {
  const namespaces = [namespace, object("v1", "Namespace", "default")].map((one) => ownedBy(node, one));
  await using cluster = await startedCluster(object("v1", "Secret", "team/inside"), secret, ...namespaces);
  expect(await cluster.list("Namespace")).toMatchObject([{ metadata: { name: "default" } }]);
  expect(await cluster.list("Secret")).toEqual([secret]);
});

test("a namespace that is deleted in the foreground waits for its content", async () => {
  const held = { ...secret, metadata: { name: "held", namespace: "team", finalizers: ["example.com/hold"] } };
  await using cluster = await startedCluster(namespace, held);
  await deleteInForeground(cluster, namespace);
  expect(await cluster.list("Namespace")).toHaveLength(1);
  await cluster.change(refOf(held), () => undefined);
  await cluster.clock.advanceAsync(100);
  expect(await cluster.list("Namespace")).toEqual([]);
});

test("a definition whose owner is gone waits for the API to delete its objects", async () => {
  await using cluster = await startedCluster(ownedBy(node, definition("Cluster")));
  expect(await cluster.list("CustomResourceDefinition")).toMatchObject([
    { metadata: { finalizers: ["customresourcecleanup.apiextensions.k8s.io"] } },
  ]);
});

test("a foreground deletion deletes dependents that do not block it", async () => {
  await using cluster = await startedCluster(settings, ownedBy(settings, secret, { blockOwnerDeletion: false }));
  await deleteInForeground(cluster, settings, "example.com/hold");
  expect(await cluster.list("Secret")).toEqual([]);
});

test("a foreground deletion of two objects that own each other ends", async () => {
  await using cluster = await startedCluster(settings, ownedBy(settings, secret), ownedBy(secret, settings));
  await deleteInForeground(cluster, settings);
  expect([...(await cluster.list("Secret")), ...(await cluster.list("ConfigMap"))]).toEqual([]);
});

const { selector, template } = deployment("web", 2).spec;

test.each([
  deployment("web", 2),
  statefulSet(2),
  object("apps/v1", "DaemonSet", "default/web", { spec: { selector, template } }),
  object("batch/v1", "Job", "default/web", { spec: { template } }),
])("a foreground deletion of a $kind leaves nothing behind", async (owner) => {
  await using cluster = await startedCluster(owner);
  expect(await cluster.list("Pod")).not.toEqual([]);
  await deleteInForeground(cluster, owner);
  for (const kind of [owner.kind, "Pod", "ReplicaSet", "ControllerRevision"])
    expect(await cluster.list(kind)).toEqual([]);
});

test("a Service that outlasts the content of its namespace gets no new endpoints", async () => {
  const metadata = { name: "web", namespace: "team", uid: "uid-web", finalizers: ["example.com/hold"] };
  const service = { apiVersion: "v1", kind: "Service", metadata, spec: { selector: { app: "web" } } };
  await using cluster = await startedCluster(namespace, service);
  expect(await cluster.list("Endpoints")).toHaveLength(1);
  await deleteInForeground(cluster, namespace);
  expect(await cluster.list("Endpoints")).toEqual([]);
});
