import type { PlainValue, ResourceDocument } from "@revoada/fabric";
import { refOf } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { at, copy, type Json, type KubeObject, listAt, mapAt, typed } from "../src/api/object.ts";
import { faceKinds } from "../src/command-line.ts";
import { lastApplied } from "../src/patch/apply/apply.ts";

/** What `revoada apply` stores for a manifest. It is `stored` itself if nothing changes. */
async function applied(manifest: KubeObject, stored?: KubeObject, isConditional = true): Promise<KubeObject> {
  const document = (value: KubeObject): ResourceDocument => ({ ref: refOf(typed(value)), value: value as PlainValue });
  const kinds = faceKinds({ documents: [document(manifest)], read: async () => [] });
  const completed = await kinds.complete?.(document(manifest), async () => stored && document(stored), {
    isConditional,
  });
  return completed?.value as KubeObject;
}

function manifestOf(apiVersion: string, kind: string, fields: Json): KubeObject {
  return { apiVersion, kind, ...fields, metadata: { name: "web", namespace: "shop", ...mapAt(fields, "metadata") } };
}

const service = (spec: Json): KubeObject => manifestOf("v1", "Service", { spec: { ports: [{ port: 80 }], ...spec } });
const claim = (spec: Json = {}): KubeObject =>
  manifestOf("v1", "PersistentVolumeClaim", {
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, ...spec },
  });

function deployment(container: Json = {}, spec: Json = {}): KubeObject {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "main", image: "web:1", ...container }] } };
  return manifestOf("apps/v1", "Deployment", { spec: { selector: { matchLabels: labels }, template, ...spec } });
}

const containerOf = (object: KubeObject): Json => mapAt(object, "spec", "template", "spec", "containers", 0);

test("an edit removes what the manifest has dropped, sets what it states, and keeps what others have added in its place", async () => {
  const variable = (name: string): Json => ({ name, value: "1" });
  const stored = await applied(deployment({ env: [variable("A"), variable("B")] }, { paused: false }));
  containerOf(stored)["env"] = [variable("THEIRS"), ...listAt(containerOf(stored), "env")];
  Object.assign(mapAt(stored, "spec"), { replicas: 5, paused: true });
  const next = await applied(deployment({ env: [variable("B")] }, { paused: false }), stored);
  expect(containerOf(next)["env"]).toEqual([variable("THEIRS"), variable("B")]);
  expect(next).toMatchObject({ metadata: { uid: stored.metadata.uid, generation: 2 }, spec: { replicas: 5 } });
  expect(at(next, "spec", "paused")).toBeUndefined();
});

test("defaults that the new manifest excludes go, and so do fields of others that contradict it", async () => {
  const stored = await applied(deployment());
  const recreated = deployment({}, { strategy: { type: "Recreate" } });
  expect(at(await applied(recreated, stored), "spec", "strategy")).toEqual({ type: "Recreate" });
  containerOf(stored)["readinessProbe"] = { exec: { command: ["true"] } };
  const next = await applied(deployment({ readinessProbe: { tcpSocket: { port: 80 } } }), stored);
  expect(containerOf(next)["readinessProbe"]).not.toHaveProperty("exec");
});

test("a Service keeps its addresses for as long as its type has them", async () => {
  const stored = await applied(service({ type: "NodePort" }));
  Object.assign(mapAt(stored, "spec"), { clusterIP: "10.96.0.77", clusterIPs: ["10.96.0.77"] });
  mapAt(stored, "spec", "ports", 0)["nodePort"] = 30_077;
  const specAfter = async (spec: Json): Promise<unknown> => (await applied(service(spec), stored))["spec"];
  expect(await specAfter({ type: "NodePort", ports: [{ port: 81 }] })).toMatchObject({
    clusterIP: "10.96.0.77",
    ports: [{ port: 81, nodePort: 30_077 }],
  });
  expect(await specAfter({})).toMatchObject({ clusterIP: "10.96.0.77" });
  expect(await specAfter({})).not.toHaveProperty("ports.0.nodePort");
  expect(await specAfter({ clusterIP: "None" })).toMatchObject({ clusterIPs: ["None"] });
  expect(await specAfter({ type: "ExternalName", externalName: "example.com" })).not.toHaveProperty("clusterIP");
});

test("stringData sets back a key that was changed by hand", async () => {
  const secret = manifestOf("v1", "Secret", { stringData: { word: "sesame" } });
  const stored = { ...(await applied(secret)), data: { word: btoa("other"), theirs: "" } };
  expect((await applied(secret, stored))["data"]).toEqual({ word: btoa("sesame"), theirs: "" });
});

test("a change of the key or label name leaves the keys and labels of others", async () => {
  const named = (name: string) => manifestOf("v1", "ConfigMap", { metadata: { labels: { name } }, data: { name } });
  const stored = await applied(named("old"));
  mapAt(stored, "data")["theirs"] = "1";
  mapAt(stored, "metadata", "labels")["theirs"] = "1";
  const both = { name: "new", theirs: "1" };
  expect(await applied(named("new"), stored)).toMatchObject({ metadata: { labels: both }, data: both });
});

test("a bound claim that an earlier release has stored keeps its uid, volume, node and protection", async () => {
  const annotations = { "volume.kubernetes.io/selected-node": "n1" };
  const metadata = { uid: "first", annotations, finalizers: ["kubernetes.io/pvc-protection"] };
  const spec = { volumeName: "disk", storageClassName: "fast" };
  const bound = claim(spec);
  const stored = { ...bound, metadata: { ...bound.metadata, ...metadata }, status: { phase: "Bound" } };
  expect(await applied(claim(), stored)).toMatchObject({ metadata, spec, status: { phase: "Bound" } });
});

test("an object that an earlier release has stored is completed once, and keeps the uid that is derived for it", async () => {
  const stored = manifestOf("v1", "Secret", { stringData: { old: "1" } });
  const manifest = manifestOf("v1", "Secret", { stringData: { word: "2" } });
  const next = await applied(manifest, stored);
  expect(next).toMatchObject({ type: "Opaque", metadata: { creationTimestamp: expect.any(String) } });
  expect(next["data"]).toEqual({ word: btoa("2") });
  expect(next.metadata.uid).toBeUndefined();
  expect(await applied(manifest, next)).toBe(next);
});

test("the template of an earlier release keeps its form, so that the same manifest starts no rollout", async () => {
  const manifest = deployment({ resources: { requests: { cpu: 0.5 } } });
  const stored = { ...copy(manifest), metadata: { ...manifest.metadata, uid: "first" } };
  expect(at(await applied(manifest, stored), "spec", "template")).toEqual(at(manifest, "spec", "template"));
});

test("an exported object keeps its uid and status, and unknown fields stay", async () => {
  const exported = { ...claim(), metadata: { ...claim().metadata, uid: "first" }, status: { phase: "Bound" } };
  expect(await applied(exported)).toEqual(exported);
  expect(containerOf(await applied(deployment({ colour: "red" })))).toMatchObject({
    colour: "red",
    imagePullPolicy: "IfNotPresent",
  });
});

test("an object that is too large for a record is replaced, and a damaged record counts as none", async () => {
  const settings = (data: Json): KubeObject => manifestOf("v1", "ConfigMap", { data });
  const large = await applied(settings({ a: "x".repeat(300_000) }), await applied(settings({ a: "1" })));
  expect(large.metadata.annotations).toBeUndefined();
  expect((await applied(settings({ b: "2" }), large))["data"]).toEqual({ b: "2" });
  for (const record of ["{", "[]", '{"apiVersion":"v1","data":7}']) {
    const stored = { ...large, metadata: { ...large.metadata, annotations: { [lastApplied]: record } } };
    expect((await applied(settings({ b: "2" }), stored))["data"]).toEqual({ b: "2" });
  }
});

test("an exported object with the stored uid loses the claim, the finalizer and the node that it no longer states", async () => {
  const spec = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/srv/web" } };
  const free = await applied(manifestOf("v1", "PersistentVolume", { spec }));
  const claimRef = { namespace: "shop", name: "web", uid: "gone" };
  const released = { ...free, spec: { ...mapAt(free, "spec"), claimRef }, status: { phase: "Released" } };
  const volume = await applied(free, released);
  expect(at(volume, "spec", "claimRef")).toBeUndefined();
  expect(volume["status"]).toEqual(released.status);

  const created = await applied(claim());
  for (const terminating of [{}, { deletionTimestamp: "2026-01-01T00:00:00Z" }]) {
    const exported = { ...created, metadata: { ...created.metadata, ...terminating } };
    const annotations = { ...created.metadata.annotations, "volume.kubernetes.io/selected-node": "a" };
    const stored = { ...exported, metadata: { ...exported.metadata, annotations, finalizers: ["example.com/hold"] } };
    expect((await applied(exported, stored)).metadata).toEqual(exported.metadata);
    expect(await applied(copy(stored), stored)).toBe(stored);
  }
});

test("a write without a condition leaves the uid and the status to the controllers, where they restore them", async () => {
  const stored = await applied(deployment());
  Object.assign(stored, { spec: { ...mapAt(stored, "spec"), replicas: 5 }, status: { replicas: 5 } });
  const next = await applied(deployment({ image: "web:2" }), stored, false);
  expect([next.metadata.uid, next["status"], at(next, "spec", "replicas")]).toEqual([undefined, undefined, 5]);
  const larger = claim({ resources: { requests: { storage: "2Gi" } } });
  expect((await applied(larger, await applied(claim()), false)).metadata.uid).toBeUndefined();
  const open = await applied(service({}));
  expect((await applied(service({ type: "NodePort" }), open, false)).metadata.uid).toBe(open.metadata.uid);
});

test("the record gives way if it would make the object too large with what others have added", async () => {
  const settings = (data: Json): KubeObject => manifestOf("v1", "ConfigMap", { data });
  const stored = await applied(settings({ a: "1" }));
  mapAt(stored, "data")["theirs"] = "x".repeat(700_000);
  const next = await applied(settings({ a: "x".repeat(200_000) }), stored);
  expect(Object.keys(mapAt(next, "data"))).toEqual(["a", "theirs"]);
  expect(next.metadata.annotations).toBeUndefined();
});
