/** Each command that can destroy data refuses without a terminal, against a daemon. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Desk, desk } from "./desk.ts";

const claim = (name: string, ownerReferences: readonly object[] = []) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name, namespace: "shop", uid: `claim-${name}`, ownerReferences },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, volumeName: name },
});

const volume = (name: string, persistentVolumeReclaimPolicy = "Delete") => ({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name },
  spec: {
    accessModes: ["ReadWriteOnce"],
    capacity: { storage: "1Gi" },
    claimRef: { namespace: "shop", name, uid: `claim-${name}` },
    csi: { driver: "example.org", volumeHandle: name },
    persistentVolumeReclaimPolicy,
  },
});

const map = (name: string) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace: "shop", uid: name },
});

function write({ folder }: Desk, file: string, objects: readonly object[]): void {
  writeFileSync(join(folder, file), objects.map((one) => JSON.stringify(one)).join("\n---\n"));
}

async function expectRefusal({ run }: Desk, line: string, loss: RegExp): Promise<void> {
  const { code, err } = await run(line);
  expect(err, line).toMatch(loss);
  expect(err, line).toMatch(/NODE_NOT_CONFIRMED.*--yes/);
  expect(code).toBe(1);
}

test("delete asks for whatever takes data along, before it deletes anything, and for nothing else", async () => {
  const node = await desk();
  const { run } = node;
  const owner = { apiVersion: "v1", kind: "ConfigMap", name: "owner", uid: "owner" };
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
  const volumes = [volume("db"), volume("owned"), volume("kept", "Retain")];
  const claims = [claim("db"), claim("owned", [owner]), claim("kept"), claim("unbound")];
  write(node, "all.yaml", [namespace, map("note"), map("owner"), ...volumes, ...claims]);
  write(node, "some.yaml", [map("note"), claim("db")]);
  expect(await run("apply -f all.yaml")).toMatchObject({ code: 0 });

  await expectRefusal(node, "delete pvc db -n shop", /:\n {2}the data of shop\/db: NO BACKUP\nerror/);
  await expectRefusal(node, "delete -f some.yaml", /shop\/db: NO BACKUP/);
  await expectRefusal(node, "delete -n shop configmap/absent pvc/db", /shop\/db: NO BACKUP/);
  await expectRefusal(node, "delete pv kept", /the volume kept of shop\/kept/);
  await expectRefusal(
    node,
    "delete namespace shop",
    /the data of shop\/db: NO BACKUP\n.*shop\/kept, whose data stays[^]*all apps.* in the namespace shop/,
  );
  await expectRefusal(node, "delete configmap owner -n shop", /:\n {2}the data of shop\/owned/);
  expect(await run("delete -n shop configmap/note pvc/kept pvc/unbound")).toMatchObject({ code: 0, err: "" });
  expect(await run("delete pvc db -n shop --yes")).toMatchObject({ code: 0 });
  expect(await run("get pvc db -n shop")).toMatchObject({ code: 4 });
});

test("a namespace's Secrets go unasked only if they are named too", async () => {
  const node = await desk();
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
  write(node, "all.yaml", [namespace, map("note"), { ...map("key"), kind: "Secret" }]);
  expect(await node.run("apply -f all.yaml")).toMatchObject({ code: 0 });
  await expectRefusal(node, "delete namespace shop", /:\n {2}the Secret shop\/key: NO BACKUP\n/);
  expect(await node.run("delete -f all.yaml")).toMatchObject({ code: 0, err: "" });
});

test("a namespace goes with its content, unless it is damaged or protected", async () => {
  const node = await desk();
  const { run } = node;
  const namespace = (name: string, rest: object = {}) => ({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name, ...rest },
  });
  const codeOf = async (line: string): Promise<number> => (await run(line)).code;
  const pod = {
    ...map("web"),
    kind: "Pod",
    spec: { containers: [{ name: "web", command: ["sleep", "60"] }], nodeSelector: { on: "none" } },
  };
  write(node, "shop.yaml", [namespace("shop", { finalizers: ["example.org/hold"] }), map("note")]);
  write(node, "more.yaml", [namespace("default"), pod, volume("db"), claim("db")]);
  expect(await run("apply -f shop.yaml -f more.yaml")).toMatchObject({ code: 0 });
  expect(await run("delete namespace shop default --yes")).toMatchObject({ code: 2, out: "" });
  expect(await codeOf("delete namespace shop --if-revision 1 --yes")).toBe(6);

  write(node, "damaged.yaml", [namespace("shop", { finalizers: 7 })]);
  expect(await run("apply -f damaged.yaml --allow-invalid")).toMatchObject({ code: 0 });
  expect(await run("delete namespace shop")).toMatchObject({ code: 0, err: "" });
  expect(await codeOf("get namespace shop")).toBe(4);
  expect(await codeOf("get pvc db -n shop")).toBe(0);

  await run("apply -f shop.yaml");
  expect(await run("delete -f shop.yaml --yes")).toMatchObject({
    code: 0,
    out: expect.stringMatching(/note deleted.*\nNamespace shop deleted/),
  });
  for (const what of ["namespace shop", "pvc db -n shop", "pod web -n shop"])
    expect(await codeOf(`get ${what}`), what).toBe(4);
});

test("a snapshot, the last name of a file, a pool and a reset need consent", async () => {
  const node = await desk();
  const { run, folder } = node;
  await run("snapshot save empty.rvds");
  write(node, "note.yaml", [map("note")]);
  await run("apply -f note.yaml");
  await expectRefusal(node, "snapshot restore empty.rvds", /all present resources of the cluster: NO BACKUP/);
  expect(await run("get configmap note -n shop")).toMatchObject({ code: 0 });

  for (const name of ["one", "other"]) await run(`content add note.yaml --name ${name}`);
  expect(await run("content rm one")).toMatchObject({ code: 0, err: "" });
  await expectRefusal(node, "content rm other", /the file other: NO BACKUP/);
  expect(await run("image prune")).toMatchObject({ code: 0, err: "" });
  await expectRefusal(node, "volume discard --pool abc", /the pool abc/);

  await node.node.stop();
  const data = join(folder, "data/pods/volumes/claims/shop_db_1");
  mkdirSync(data, { recursive: true });
  await expectRefusal(node, "reset", /all resources of the cluster, as no other voter answers: NO BACKUP/);
  await expectRefusal(node, "reset --delete-volumes", /shop\/db: NO BACKUP/);
  expect(await run("reset --yes")).toMatchObject({ code: 0 });
  expect(await run("reset --keep-content")).toMatchObject({ code: 0, err: "" });
  await expectRefusal(node, "reset --delete-volumes", /shop\/db: last backup unknown/);
  expect(existsSync(data)).toBe(true);
});
