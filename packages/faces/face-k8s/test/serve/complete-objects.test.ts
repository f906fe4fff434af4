import { systemClock } from "@revoada/fabric/node";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { adminClient, created, eventually, mergePatch } from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

/** Writes past the API, as controllers and `revoada apply` do. */
async function store({ context }: TestFace, object: any): Promise<void> {
  await context.objects.write({ expect: [], writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
}

test("a Node that an older agent registered is served with the fields that its schema requires", async () => {
  await using face = await startTestFace();
  const admin = await adminClient(face);
  await store(face, { apiVersion: "v1", kind: "Node", metadata: { name: "a" }, status: { nodeInfo: { bootID: "b" } } });
  const status = { nodeInfo: { bootID: "b", machineID: "", systemUUID: "", kubeProxyVersion: "" } };
  expect((await admin("/api/v1/nodes/a")).json).toMatchObject({ spec: {}, status });
  expect((await admin("/api/v1/nodes")).json).toMatchObject({ items: [{ status }] });
});

test("a required list that was left out is served empty", async () => {
  await using face = await startTestFace();
  const admin = await adminClient(face);
  await store(face, { apiVersion: "storage.k8s.io/v1", kind: "CSINode", metadata: { name: "a" } });
  expect((await admin("/apis/storage.k8s.io/v1/csinodes/a")).json["spec"]).toEqual({ drivers: [] });
});

test("an event without eventTime has one in events.k8s.io, and an edit there does not store it", async () => {
  await using face = await startTestFace();
  const admin = await adminClient(face);
  await store(face, {
    apiVersion: "v1",
    kind: "Event",
    metadata: { name: "a", namespace: "default" },
    involvedObject: { kind: "Pod", name: "a", namespace: "default" },
    firstTimestamp: "2020-01-02T03:04:05Z",
  });
  const label = mergePatch({ metadata: { labels: { seen: "yes" } } });
  expect((await admin("/apis/events.k8s.io/v1/namespaces/default/events/a", label)).json).toMatchObject({
    metadata: { labels: { seen: "yes" } },
    eventTime: "2020-01-02T03:04:05.000000Z",
  });
  expect((await admin("/api/v1/namespaces/default/events/a")).json).not.toHaveProperty("eventTime");
});

const inDefault = { name: "a", namespace: "default" };

test("a Secret that was stored with stringData is served with data, and a patch of its data takes effect", async () => {
  await using face = await startTestFace();
  const admin = await adminClient(face);
  const path = "/api/v1/namespaces/default/secrets/a";
  const content = { data: { user: btoa("anna") }, stringData: { word: "old" } };
  await store(face, { apiVersion: "v1", kind: "Secret", metadata: inDefault, ...content });
  const { json } = await admin(path);
  expect(json).toMatchObject({ type: "Opaque", data: { user: btoa("anna"), word: btoa("old") } });
  expect(json).not.toHaveProperty("stringData");
  await admin(path, mergePatch({ data: { word: btoa("new") } }));
  expect((await admin(path)).json["data"]).toEqual({ user: btoa("anna"), word: btoa("new") });
});

test.for([
  ["api/v1/namespaces/default/secrets", "Secret", {}, { type: "example.org/other" }],
  [
    "api/v1/namespaces/default/pods",
    "Pod",
    { spec: { containers: [{ name: "main", image: "web" }] } },
    { spec: { restartPolicy: "Never" } },
  ],
  ["apis/storage.k8s.io/v1/storageclasses", "StorageClass", { provisioner: "a.b/c" }, { reclaimPolicy: "Retain" }],
  ["apis/storage.k8s.io/v1/csidrivers", "CSIDriver", { spec: {} }, { spec: { attachRequired: false } }],
  ["apis/scheduling.k8s.io/v1/priorityclasses", "PriorityClass", { value: 1 }, { preemptionPolicy: "Never" }],
  [
    "apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
    "ClusterRoleBinding",
    { roleRef: { kind: "ClusterRole", name: "view" } },
    { roleRef: { name: "edit" } },
  ],
] as const)(
  "one of %s that was stored without defaults can be labelled, but its immutable fields stay",
  async ([collection, kind, content, forbidden]) => {
    await using face = await startTestFace();
    const admin = await adminClient(face);
    const apiVersion = /^apis?\/(.*v1)\//.exec(collection)?.[1];
    const metadata = collection.includes("/default/") ? inDefault : { name: "a" };
    await store(face, { apiVersion, kind, metadata, ...content });
    const patch = async (change: object) => (await admin(`/${collection}/a`, mergePatch(change))).status;
    expect(await patch(forbidden)).toBe(422);
    expect(await patch({ metadata: { labels: { seen: "yes" } } })).toBe(200);
  },
);

const member = (reason: string, labels = {}) => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name: "a", uid: "uid-a", labels },
  spec: { providerID: "revoada://a" },
  status: { conditions: [{ type: "Ready", status: reason === "NodeAlive" ? "True" : "Unknown", reason }] },
});
const leasePath = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/a";

test("a member has a CSINode and a Lease, which is renewed after ten minutes and cut short when the node is lost", async () => {
  let nowMs = Date.parse("2030-01-01T00:00:00Z");
  await using face = await startTestFace({ clock: { ...systemClock(), wallMs: () => nowMs } });
  const admin = await adminClient(face);
  const expectLease = (leaseDurationSeconds: number, minute: string) =>
    eventually(admin, leasePath).toMatchObject({
      spec: { holderIdentity: "a", leaseDurationSeconds, renewTime: `2030-01-01T00:${minute}:00.000000Z` },
    });
  await store(face, member("NodeAlive"));
  await expectLease(2_400, "00");
  await eventually(admin, "/apis/storage.k8s.io/v1/csinodes/a").toHaveProperty(
    "metadata.ownerReferences.0.uid",
    "uid-a",
  );
  nowMs += 660_000;
  await store(face, member("NodeAlive", { changed: "yes" }));
  await expectLease(2_400, "11");
  nowMs += 60_000;
  await store(face, member("NodeStatusUnknown"));
  await expectLease(40, "11");
  await store(face, member("NodeAlive"));
  await expectLease(2_400, "12");
});

const classes = "/apis/storage.k8s.io/v1/storageclasses";
const defaultMark = "storageclass.kubernetes.io/is-default-class";

test("a new cluster has a default StorageClass, and one made in the same second takes its place", async () => {
  await using face = await startTestFace({ clock: { ...systemClock(), wallMs: () => 1_900_000_000_000 } });
  const admin = await adminClient(face);
  expect((await admin(`${classes}/local-path`)).json).toHaveProperty(["metadata", "annotations", defaultMark], "true");
  await created(admin, classes, {
    metadata: { name: "nas", annotations: { [defaultMark]: "true" } },
    provisioner: "a",
  });
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const claim = await created(admin, "/api/v1/namespaces/default/persistentvolumeclaims", {
    metadata: { name: "a" },
    spec,
  });
  expect(claim).toHaveProperty("spec.storageClassName", "nas");
});

test("an upgraded cluster gets the objects and fields that it lacks, and keeps its operator's edits", async () => {
  await using before = await startTestFace();
  const operator = await adminClient(before);
  const roles = "/apis/rbac.authorization.k8s.io/v1/clusterroles";
  const range = "/apis/networking.k8s.io/v1/servicecidrs/kubernetes";
  const apiService = "/apis/apiregistration.k8s.io/v1/apiservices/v1.apps";
  await operator(`${roles}/system:kube-scheduler`, { method: "DELETE" });
  await operator(`${classes}/local-path`, { method: "DELETE" });
  await operator(`${range}/status`, mergePatch({ status: { conditions: null } }));
  await operator(apiService, mergePatch({ metadata: { labels: null } }));
  await created(operator, classes, {
    metadata: { name: "nas", annotations: { [defaultMark]: "true" } },
    provisioner: "a",
  });
  const edit = mergePatch({ metadata: { labels: null }, rules: [] });
  const edited = (await operator(`${roles}/system:aggregate-to-edit`, edit)).json;

  await using after = await startTestFace({ catalog: before.catalog });
  const admin = await adminClient(after);
  expect((await admin(`${roles}/system:aggregate-to-edit`)).json).toEqual(edited);
  expect((await admin(`${roles}/system:kube-scheduler`)).status).toBe(200);
  expect((await admin(`${classes}/local-path`)).json).toHaveProperty(["metadata", "annotations", defaultMark], "false");
  expect((await admin(range)).json).toHaveProperty("status.conditions.0.type", "Ready");
  expect((await admin(apiService)).json).toHaveProperty("metadata.labels", {
    "kube-aggregator.kubernetes.io/automanaged": "onstart",
  });
});
