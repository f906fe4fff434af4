import { afterAll, beforeAll, expect, test } from "vitest";
import { at } from "../../src/api/object.ts";
import { adminClient, type Client } from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

let face: TestFace;
let ask: Client;

beforeAll(async () => {
  face = await startTestFace({ hasControllers: true });
  ask = await adminClient(face);
});
afterAll(() => face[Symbol.asyncDispose]());

const storage = "/apis/storage.k8s.io/v1";
const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
const volumes = "/api/v1/persistentvolumes";
const driver = "disk.example.org";
const accessModes = ["ReadWriteOnce"];
const fencing = (value: string) => ({ annotations: { "revoada.dev/fencing": value } });
const sized = (size: string) => ({ resources: { requests: { storage: size } } });
const patch = (path: string, body: object, type = "strategic-merge") =>
  ask(path, { method: "PATCH", body, headers: { "content-type": `application/${type}-patch+json` } });

async function create(path: string, name: string, rest: object) {
  const answer = await ask(path, { method: "POST", body: { metadata: { name }, ...rest } });
  expect([answer.status, answer.headers["warning"]], answer.body.toString()).toEqual([201, undefined]);
  return answer.json;
}

test.each([
  ["storageclasses", { provisioner: driver }],
  ["csidrivers", { spec: {} }],
])("%s refuse a misspelt fencing value, when created and when annotated", async (resource, rest) => {
  const path = `${storage}/${resource}`;
  const refusal = { code: 422, message: expect.stringContaining('"detatch": supported values: "detach", "none"') };
  const body = { metadata: { name: "a", ...fencing("detatch") }, ...rest };
  expect((await ask(path, { method: "POST", body })).json).toMatchObject(refusal);
  await create(path, "a", rest);
  expect((await patch(`${path}/a`, { metadata: fencing("detatch") })).json).toMatchObject(refusal);
  expect((await patch(`${path}/a`, { metadata: fencing("detach") })).status).toBe(200);
});

test.each([
  [`${storage}/csidrivers`, { spec: { attachRequired: false } }, "has no detach"],
  [`${storage}/csidrivers`, { spec: { fsGroupPolicy: "file" } }, "spec.fsGroupPolicy"],
  [`${storage}/storageclasses`, { provisioner: driver, parameters: fencing("detach").annotations }, "not a parameter"],
  [`${storage}/volumeattachments`, { spec: { attacher: driver, nodeName: "a", source: {} } }, "spec.source"],
  [volumes, { spec: { csi: { driver } } }, "spec.csi.volumeHandle"],
  [volumes, { spec: { nfs: { server: "a", path: "b" } } }, "spec.nfs.path"],
])("%s refuse %j", async (path, rest, text) => {
  const { json } = await ask(path, {
    method: "POST",
    body: { metadata: { name: "b", ...fencing("detach") }, ...rest },
  });
  expect(json).toMatchObject({ code: 422, message: expect.stringContaining(text) });
});

test("a CSI claim grows only if its class allows it, and takes the resizer's status", async () => {
  await create(`${storage}/storageclasses`, "disks", { provisioner: driver });
  const spec = { accessModes, storageClassName: "disks" };
  await create(volumes, "disk", {
    spec: { ...spec, capacity: { storage: "1Gi" }, csi: { driver, volumeHandle: "1" } },
  });
  await create(claims, "data", { spec: { ...spec, ...sized("1Gi"), volumeName: "disk" } });
  await patch(`${claims}/data/status`, { status: { phase: "Bound", capacity: { storage: "1Gi" } } });
  const grow = () => patch(`${claims}/data`, { spec: sized("2Gi") });
  expect((await grow()).json).toMatchObject({ code: 403, message: expect.stringContaining("allowVolumeExpansion") });
  await patch(`${storage}/storageclasses/disks`, { allowVolumeExpansion: true });
  expect((await grow()).status).toBe(200);
  expect((await patch(`${volumes}/disk`, { spec: { capacity: { storage: "2Gi" } } })).status).toBe(200);
  const status = {
    allocatedResources: { storage: "2Gi" },
    allocatedResourceStatuses: { storage: "NodeResizePending" },
  };
  expect((await patch(`${claims}/data/status`, { status })).json).toMatchObject({ status });
});

test("a deleted attachment stays until the attacher's patch removes its finalizer", async () => {
  const path = `${storage}/volumeattachments`;
  await create(path, "a", { spec: { attacher: driver, nodeName: "a", source: { persistentVolumeName: "a" } } });
  await patch(`${path}/a`, { metadata: { finalizers: ["external-attacher/disk-example-org"] } }, "merge");
  await patch(`${path}/a/status`, { status: { attached: true } }, "merge");
  await ask(`${path}/a`, { method: "DELETE" });
  expect(at((await ask(`${path}/a`)).json, "status", "attached")).toBe(true);
  await patch(`${path}/a`, { metadata: { finalizers: null } }, "merge");
  expect((await ask(`${path}/a`)).status).toBe(404);
});

test.each(["dataSource", "dataSourceRef"])("a claim with a %s gets both fields", async (field) => {
  const source = { apiGroup: "snapshot.storage.k8s.io", kind: "VolumeSnapshot", name: "monday" };
  const { spec } = await create(claims, field.toLowerCase(), {
    spec: { accessModes, ...sized("1Gi"), [field]: source },
  });
  expect(spec).toMatchObject({ dataSource: source, dataSourceRef: source });
});

test("a claim gets a class that the beta annotation makes the default, unless its own annotation names one", async () => {
  const metadata = { name: "common", annotations: { "storageclass.beta.kubernetes.io/is-default-class": "true" } };
  await ask(`${storage}/storageclasses`, { method: "POST", body: { metadata, provisioner: driver } });
  const classFor = async (annotations: object) => {
    const body = { metadata: { name: "new", annotations }, spec: { accessModes, ...sized("1Gi") } };
    return at((await ask(`${claims}?dryRun=All`, { method: "POST", body })).json, "spec", "storageClassName");
  };
  expect(await classFor({})).toBe("common");
  expect(await classFor({ "volume.beta.kubernetes.io/storage-class": "other" })).toBeUndefined();
});
