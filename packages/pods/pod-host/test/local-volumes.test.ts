import { existsSync, mkdirSync, readdirSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { objectCatalog } from "@revoada/fabric/objects";
import {
  localVolume,
  type PersistentVolume,
  refOf,
  selectedNodeAnnotation,
  valueOf,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, onTestFinished, test } from "vitest";
import { claimDirectory, keepVolumes, reclaimVolumes, stagedMarks } from "../src/pods/local-volumes.ts";
import { temporaryDirectory } from "./helpers.ts";

const claim = (uid: string, node = "a") => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data", namespace: "default", uid, annotations: { [selectedNodeAnnotation]: node } },
});

function nodeA() {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  return {
    node: "a",
    objects,
    directory: join(temporaryDirectory(), "claims"),
    signal: stop.signal,
    clock: systemClock(),
    random: systemRandom(),
    logger: silentLogger,
    put: (object: KubernetesObject) =>
      objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] }),
  };
}

test("a claim keeps its directory, its successor gets another, and another node's claim is refused", async () => {
  const node = nodeA();
  const directoryOf = (object: KubernetesObject) =>
    node.put(object).then(() => claimDirectory(node, "default", "data"));
  expect(await directoryOf(claim("1"))).toBe(join(node.directory, "default_data_1"));
  expect(await directoryOf(claim("1"))).toBe(join(node.directory, "default_data_1"));
  expect(await directoryOf(claim("2"))).toBe(join(node.directory, "default_data_2"));
  expect(await directoryOf(claim("3", "b"))).toEqual({
    problem: 'persistentvolumeclaim "data" has its data on node b',
  });
});

test("only released volumes with the policy Delete inside the node's directory are deleted", async () => {
  const node = nodeA();
  const cases = [
    ["bound", "Bound", "Delete"],
    ["retained", "Released", "Retain"],
    ["../outside", "Released", "Delete"],
    ["released", "Released", "Delete"],
  ] as const;
  for (const [index, [name, phase, persistentVolumeReclaimPolicy]] of cases.entries()) {
    mkdirSync(join(node.directory, name), { recursive: true });
    const volume = localVolume(claim(`${index}`), undefined, { node: "a", path: `${node.directory}/${name}` });
    await node.put({
      ...volume,
      spec: { ...volume.spec, persistentVolumeReclaimPolicy },
      status: { phase },
    } as PersistentVolume);
  }
  void reclaimVolumes(node);
  await expect
    .poll(() => node.objects.get({ kind: "PersistentVolume", name: "pvc-3" }), { timeout: 10_000 })
    .toBeUndefined();
  expect(cases.map(([name]) => existsSync(join(node.directory, name)))).toEqual([true, true, true, false]);
});

/** A volume with data, and the object that says it is released. */
function released(node: ReturnType<typeof nodeA>, uid: string) {
  const path = join(node.directory, `default_data_${uid}`);
  mkdirSync(path, { recursive: true });
  const bound = localVolume(claim(uid), undefined, { node: "a", path });
  return { path, bound, volume: { ...bound, status: { phase: "Released" } } };
}

async function reclaimAll(node: ReturnType<typeof nodeA>): Promise<void> {
  void reclaimVolumes(node);
  const volumes = async () => (await node.objects.list({ group: "", kind: "PersistentVolume" })).items;
  await expect.poll(volumes, { timeout: 10_000 }).toEqual([]);
}

test("a volume that a reset kept is deleted only after a pod has used it again", async () => {
  const node = nodeA();
  const unused = released(node, "1");
  const used = released(node, "2");
  await keepVolumes(node.directory);
  for (const object of [claim("2"), used.bound]) await node.put(object);
  expect(await claimDirectory(node, "default", "data")).toBe(used.path);
  for (const { volume } of [unused, used]) await node.put(volume);
  await reclaimAll(node);
  expect([existsSync(unused.path), existsSync(used.path)]).toEqual([true, false]);
});

test("a volume that a restored snapshot shows as released keeps its data", async () => {
  const node = nodeA();
  const { path, volume } = released(node, "1");
  const restored = [volume, { apiVersion: "v1", kind: "Node", metadata: { name: "a" } }];
  await node.objects.write({ writes: restored.map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) })) });
  await reclaimAll(node);
  expect(existsSync(path)).toBe(true);
});

test("a claim whose directory has vanished gets no empty one", async () => {
  const node = nodeA();
  await node.put(claim("1"));
  const path = (await claimDirectory(node, "default", "data")) as string;
  rmdirSync(path);
  expect(await claimDirectory(node, "default", "data")).toEqual({
    problem: expect.stringContaining(`mkdir -p -m 777 ${path}`),
  });
  mkdirSync(path);
  expect(await claimDirectory(node, "default", "data")).toBe(path);
});

test("no restore may delete a staged volume after a pod has used it, or a reset has kept it", async () => {
  const node = nodeA();
  const marks = stagedMarks(node.directory);
  mkdirSync(marks);
  for (const name of ["default_data_1", "unused"]) writeFileSync(join(marks, name), "");
  for (const object of [claim("1"), released(node, "1").bound]) await node.put(object);
  await claimDirectory(node, "default", "data");
  expect(readdirSync(marks)).toEqual(["unused"]);
  await keepVolumes(node.directory);
  expect(existsSync(marks)).toBe(false);
});

/** A volume that an operator has made for the claim. */
function ownVolume(path: string): PersistentVolume {
  return { ...localVolume(claim("1"), undefined, { node: "a", path }), metadata: { name: "disk", uid: "d" } };
}

const claimWith = (spec: object) => ({ ...claim("1"), spec });
const problem = (text: string) => ({ problem: expect.stringContaining(text) });

test("a pod waits for the missing path of an operator's local volume", async () => {
  const node = nodeA();
  const path = join(temporaryDirectory(), "db");
  for (const object of [claimWith({ volumeName: "disk" }), ownVolume(path)]) await node.put(object);
  expect(await claimDirectory(node, "default", "data")).toEqual(problem(`${path} does not exist`));
  mkdirSync(path);
  expect(await claimDirectory(node, "default", "data")).toBe(path);
});

test.each([
  [{ volumeName: "pvc-1" }, "which does not exist"],
  [{ storageClassName: "nas" }, 'needs storageclass "nas"'],
  [{ dataSource: { kind: "PersistentVolumeClaim", name: "old" } }, "has a data source"],
])("the claim %j gets no empty directory", async (spec, reason) => {
  const node = nodeA();
  await node.put(claimWith(spec));
  expect(await claimDirectory(node, "default", "data")).toEqual(problem(reason));
  expect(existsSync(node.directory)).toBe(false);
});

test("the volume that was made for another scheduler gets its directory with the first pod", async () => {
  const node = nodeA();
  const { spec: { local: _, ...spec } = {}, ...volume } = localVolume(claim("1"), undefined, { node: "a", path: "" });
  for (const object of [claimWith({ volumeName: "pvc-1" }), { ...volume, spec }]) await node.put(object);
  const path = await claimDirectory(node, "default", "data");
  expect((await node.objects.get(refOf(volume)))?.value).toMatchObject({ spec: { local: { path } } });
});

test("a released volume keeps its data if another volume names the directory", async () => {
  const node = nodeA();
  const { path, volume } = released(node, "1");
  for (const object of [volume, ownVolume(path)]) await node.put(object);
  void reclaimVolumes(node);
  await expect.poll(() => node.objects.get(refOf(volume))).toBeUndefined();
  expect(existsSync(path)).toBe(true);
});
