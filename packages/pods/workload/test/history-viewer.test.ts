import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { VolumePlugin, VolumeRequest } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { expect, onTestFinished, test } from "vitest";
import { historyPointAnnotation } from "../src/contract/app-history.ts";
import { asStandbyVolume } from "../src/contract/standby-volume.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { claim, pod, StorageCluster, volume } from "./support/storage.ts";
import { VirtualRuntime } from "./support/virtual-runtime.ts";

const standby = asStandbyVolume(volume("copied", { csi: undefined }), {
  id: "copied",
  primary: "two",
  nodes: ["two", "one"],
});
const claimed = (claimName: string, readOnly = true) => ({
  volumes: [{ name: "data", persistentVolumeClaim: { claimName, readOnly } }],
});

function viewer(spec: object = {}): Pod {
  const { metadata, ...rest } = pod("viewer", { ...claimed("data"), ...spec });
  return { ...rest, metadata: { ...metadata, annotations: { [historyPointAnnotation]: "7" } } };
}

const startCluster = () => StorageCluster.start(standby, claim("data", { volumeName: "copied" }));

test("a pod that views a point runs on the primary, and is not granted the volume", async () => {
  await using cluster = await startCluster();
  await cluster.settle(viewer());
  expect((await cluster.list<Pod>("Pod"))[0]?.spec.nodeName).toBe("two");
  expect(await cluster.attachedNodes()).toEqual([]);
});

test("one that names a standby does not draw the volume there", async () => {
  await using cluster = await startCluster();
  await cluster.settle(viewer({ nodeName: "one" }), pod("db"));
  expect(await cluster.attachedNodes()).toEqual(["two"]);
});

test("a node mounts the point that a pod asks for, or nothing", async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-viewer-"));
  const requests: VolumeRequest[] = [];
  const pluginFor = (kind: string): VolumePlugin => ({
    kind,
    remove: async () => undefined,
    open: async () => ({
      pods: async () => [],
      mount: async (request) => ({ path: `/nowhere/${requests.push(request)}` }),
      unmount: async () => undefined,
      [Symbol.asyncDispose]: async () => undefined,
    }),
  });
  const runtime = new VirtualRuntime("one", systemClock(), { ignoresTerm: () => false, onRun: () => undefined });
  const fixture = new AgentFixture(directory, [runtime], { volumePlugins: ["flexVolume", "csi"].map(pluginFor) });
  onTestFinished(async () => {
    await fixture[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  });
  for (const one of [standby, volume("disk"), volume("local", { csi: undefined, hostPath: { path: directory } })]) {
    const { name } = one.metadata;
    await fixture.put({ ...claim(name, { volumeName: name }), metadata: { name, namespace: "default", uid: name } });
    await fixture.put({ ...one, spec: { ...one.spec, claimRef: { uid: name } } });
  }
  const create = (name: string, point: string, spec: object) =>
    fixture.create(name, pod(name, spec).spec, { annotations: { [historyPointAnnotation]: point } });
  for (const [name, point, spec, why] of [
    ["writer", "7", claimed("copied", false), "needs readOnly: true"],
    ["typo", "yesterday", claimed("copied"), "must be the number of a point"],
    ["csi", "7", claimed("disk"), "has no standby volume"],
    ["local", "7", claimed("local"), "has no standby volume"],
  ] as const) {
    await create(name, point, spec);
    await fixture.pod(name, ({ status = {} }) => JSON.stringify(status).includes(why));
  }
  expect(requests).toEqual([]);
  await create("viewer", "7", claimed("copied"));
  await fixture.pod("viewer", isPodReady);
  expect(requests[0]).toMatchObject({ historyPoint: 7, readOnly: true });
});
