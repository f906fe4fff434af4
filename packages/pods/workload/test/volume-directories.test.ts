import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Pod } from "@revoada/workload/objects";
import { afterEach, beforeEach, expect, test } from "vitest";
import { PodVolumes } from "../src/agent/volumes/pod-volumes.ts";
import { isRoot } from "./support/process-fixture.ts";

let directory: string;
beforeEach(() => void (directory = realpathSync(mkdtempSync(join(tmpdir(), "revoada-volumes-")))));
afterEach(() => rmSync(directory, { recursive: true }));

/** Sets up the volume `v` of a process, and returns its mounts. */
async function mount(
  volume: object,
  { subPath = "", data = {}, securityContext = {}, isFilled = false, isProvisioned = false, isShared = false } = {},
) {
  const container = { name: "a", volumeMounts: [{ name: "v", mountPath: "/mnt", subPath }] };
  const spec = { securityContext, containers: [container], volumes: [{ name: "v", ...volume }] };
  const pod: Pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "a" }, spec };
  const volumes = new PodVolumes(
    directory,
    false,
    {
      directory,
      async claimDirectory(_namespace, name, _create, onVolume) {
        const readOnly = { local: { path: directory }, mountOptions: ["ro"] };
        if (!isProvisioned)
          onVolume?.({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec: readOnly });
        return directory;
      },
      issueToken: undefined,
    },
    { runtime: undefined, isRunning: () => false, isShared: () => isShared },
  );
  const sources = { configMaps: new Map([["app", { kind: "ConfigMap", data }]]), secrets: new Map() };
  await volumes.update({ pod, network: { address: "", ports: [] }, allocatable: {} }, sources as never);
  return volumes.mountsOf(pod, container, {}, isFilled ? ["/mnt"] : []);
}

test("a claim whose volume has the option ro gets no files from the image", async () => {
  const claim = { persistentVolumeClaim: { claimName: "archive" } };
  expect(await mount(claim)).toMatchObject([{ readOnly: true }]);
  expect(await mount(claim, { isFilled: true })).toEqual({ problem: expect.stringContaining("is read-only") });
});

test("the files of a pod's own volumes may be given to its user, and those of an operator's may not", async () => {
  const claim = { persistentVolumeClaim: { claimName: "db" } };
  expect(await mount({ emptyDir: {} })).toMatchObject([{ belongsTo: "pod" }]);
  expect(await mount(claim, { isProvisioned: true })).toMatchObject([{ belongsTo: "pod" }]);
  expect(await mount(claim, { isProvisioned: true, isShared: true })).toMatchObject([{ belongsTo: "namespace" }]);
  for (const volume of [claim, { hostPath: { path: directory } }])
    expect(await mount(volume)).toEqual([expect.not.objectContaining({ belongsTo: expect.anything() })]);
});

test("a new subPath keeps the setgid bit of an fsGroup", async () => {
  await mount({ emptyDir: {} }, { subPath: "a/b", securityContext: { fsGroup: process.getgid?.() } });
  expect(statSync(join(directory, "v/a/b")).mode & 0o7777).toBe(0o2777);
});

test("a subPath through a link that leaves the volume is refused", async () => {
  await mount({ emptyDir: {} });
  symlinkSync(directory, join(directory, "v/link"));
  expect(await mount({ emptyDir: {} }, { subPath: "link/a" })).toEqual({
    problem: expect.stringContaining("leads out"),
  });
  expect(readdirSync(directory)).toEqual(["v"]);
});

test.skipIf(!isRoot)("[needs root] a process gets no new subPath in a host directory of root", async () => {
  chmodSync(directory, 0o755);
  const result = await mount({ hostPath: { path: directory } }, { subPath: "a" });
  expect([result, readdirSync(directory)]).toEqual([{ problem: expect.stringContaining("does not exist") }, []]);
});

test.skipIf(!isRoot)("[needs root] a new subPath in a user's host directory has its owner and mode", async () => {
  chownSync(directory, 2000, 2001);
  await mount({ hostPath: { path: directory } }, { subPath: "a" });
  expect(statSync(join(directory, "a"))).toMatchObject({ uid: 2000, gid: 2001, mode: 0o40700 });
});

test("an update of a ConfigMap keeps the mount points of nested volumes", async () => {
  await mount({ configMap: { name: "app" } }, { data: { old: "1" } });
  mkdirSync(join(directory, "v/certs"));
  writeFileSync(join(directory, "v/key"), "");
  await mount({ configMap: { name: "app" } }, { data: { new: "2" } });
  expect(readdirSync(join(directory, "v")).filter((name) => !name.startsWith(".."))).toEqual(["certs", "key", "new"]);
});

test("a link that an interrupted update did not create is added by the next one", async () => {
  await mount({ configMap: { name: "app" } }, { data: { key: "1" } });
  rmSync(join(directory, "v/key"));
  await mount({ configMap: { name: "app" } }, { data: { key: "1" } });
  expect(readFileSync(join(directory, "v/key"), "utf8")).toBe("1");
});

test.each([[[]], [[{ key: "key", path: "./key" }]]])("a ConfigMap with the items %j has its file", async (items) => {
  await mount({ configMap: { name: "app", items } }, { data: { key: "1" } });
  expect(readFileSync(join(directory, "v/key"), "utf8")).toBe("1");
});

test("a subPath tells the runtime which volume it must stay in", async () => {
  expect(await mount({ emptyDir: {} }, { subPath: "a" })).toMatchObject([{ within: join(directory, "v") }]);
});

test("a ConfigMap with a key that leaves the volume writes no file", async () => {
  await mount({ configMap: { name: "app" } }, { data: { "../../outside": "1" } });
  expect(readdirSync(directory)).toEqual([]);
});

test("the files of a ConfigMap are never setuid or setgid", async () => {
  await mount({ configMap: { name: "app", defaultMode: 0o6755 } }, { data: { key: "1" } });
  expect(statSync(join(directory, "v/key")).mode & 0o7777).toBe(0o755);
});
