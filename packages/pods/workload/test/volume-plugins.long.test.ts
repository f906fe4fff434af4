import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeId, VolumePlugin } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { updateObject } from "@revoada/fabric/objects";
import { isPodReady, objectOf, type Pod } from "@revoada/workload/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import { workerAnnotation } from "../src/contract/pod-marks.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { Node } from "../src/types/core.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { VirtualRuntime } from "./support/virtual-runtime.ts";

const nodeRef = { kind: "Node", name: "one" };
const uniqueName = "kubernetes.io/csi/d^h";
const containers = [{ name: "main", command: ["run"] }];
const withClaim = { containers, volumes: [{ name: "data", persistentVolumeClaim: { claimName: "claim" } }] };
const waitsFor = (text: string) => (pod: Pod) => JSON.stringify(pod.status ?? {}).includes(text);

async function setUp() {
  const directory = mkdtempSync(join(tmpdir(), "revoada-plugins-"));
  const log = [] as string[];
  const mounted = new Set<string>();
  const gate = { unmount: Promise.resolve() };
  const inUse = async (): Promise<string> =>
    String(objectOf<Node>((await fixture.objects.get(nodeRef))!).status?.volumesInUse);
  const plugin: VolumePlugin = {
    kind: "csi",
    driverDirectory: directory,
    remove: async () => undefined,
    open: async () => ({
      pods: async () => [...mounted],
      async mount({ pod }) {
        if (!mounted.has(pod.uid)) log.push(`mount ${await inUse()}`);
        mounted.add(pod.uid);
        return { path: "/nowhere" };
      },
      async unmount(uid) {
        await gate.unmount;
        log.push(`unmount ${await inUse()}`);
        mounted.delete(uid);
      },
      [Symbol.asyncDispose]: async () => undefined,
    }),
  };
  const runtime = new VirtualRuntime("one", systemClock(), { ignoresTerm: () => false, onRun: () => undefined });
  const fixture = new AgentFixture(directory, [runtime], { volumePlugins: [plugin] });
  onTestFinished(async () => {
    await fixture[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  });
  const claim = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "claim", namespace: "default", uid: "c" },
    spec: { volumeName: "pv" },
  };
  const volume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "pv" },
    spec: { claimRef: { uid: "c" }, csi: { driver: "d", volumeHandle: "h" } },
  };
  for (const object of [claim, volume]) await fixture.put(object);
  await fixture.until(nodeRef, Boolean);
  const grant = (...names: readonly string[]) =>
    updateObject(fixture.objects, nodeRef, (stored) => ({
      ...stored?.value,
      status: { ...(stored?.value["status"] as object), volumesAttached: names.map((name) => ({ name })) },
    }));
  const untilFree = () =>
    fixture.until(nodeRef, (stored) => objectOf<Node>(stored!).status?.volumesInUse === undefined);
  const pod = await fixture.create("db", withClaim);
  await fixture.create("plain", { containers });
  await fixture.pod("plain", isPodReady);
  expect(log).toEqual([]);
  await grant(uniqueName);
  await fixture.pod("db", isPodReady);
  return { directory, fixture, runtime, log, gate, grant, untilFree, pod };
}

test("a granted volume is in use from before its mount until after its unmount, also across a restart", async () => {
  const { fixture, log, untilFree, pod } = await setUp();
  await fixture.restart();
  await fixture.objects.write({ writes: [{ type: "delete", ref: refOf(pod) }] });
  await untilFree();
  expect(log).toEqual([`mount ${uniqueName}`, `unmount ${uniqueName}`]);
});

test("a program does not restart on a mount whose grant was withdrawn", async () => {
  const { fixture, runtime, log, grant, untilFree, pod } = await setUp();
  await grant();
  await runtime.stop(pod.metadata.uid ?? "", "main", { graceMs: 0 });
  await untilFree();
  await grant(uniqueName);
  await fixture.pod("db", (one) => isPodReady(one) && one.status?.containerStatuses?.[0]?.restartCount === 1);
  expect(log.map((line) => line.split(" ")[0])).toEqual(["mount", "unmount", "mount"]);
});

test("a Node that is registered anew lists the volumes in use from its first version", async () => {
  const { fixture } = await setUp();
  await fixture.objects.write({ writes: [{ type: "delete", ref: nodeRef }] });
  const stored = await fixture.until(nodeRef, (one) => JSON.stringify(one?.value ?? {}).includes(uniqueName));
  expect(stored?.revision).toBe(stored?.createRevision);
});

test("a machine that takes over a name does not use its grants", async () => {
  const { directory, fixture, log, untilFree } = await setUp();
  await fixture.agent[Symbol.asyncDispose]();
  await fixture.create("second", withClaim);
  await fixture.create("other", { containers });
  const node = { id: "2".repeat(64) as NodeId, name: "one", address: "127.0.0.1" };
  await fixture.restart({ node, directory: join(directory, "new") });
  await fixture.pod("other", isPodReady);
  expect(objectOf<Node>((await untilFree())!).status?.volumesAttached).toBeUndefined();
  expect(log).toHaveLength(1);
});

test("a returning node starts only the pods of drivers until its stale mounts are gone", async () => {
  const { directory, fixture, gate, pod } = await setUp();
  const unmounted = Promise.withResolvers<void>();
  gate.unmount = unmounted.promise;
  await fixture.agent[Symbol.asyncDispose]();
  await fixture.objects.write({ writes: [{ type: "delete", ref: refOf(pod) }] });
  await fixture.create("other", { containers });
  await fixture.create("driver", { containers, volumes: [{ name: "sockets", hostPath: { path: directory } }] });
  await fixture.restart();
  await fixture.pod("driver", isPodReady);
  await fixture.pod("other", waitsFor("to unmount"));
  unmounted.resolve();
  await fixture.pod("other", isPodReady);
});

test("the programs of a face get their container's volumes, a post-stop step too", async () => {
  const { fixture, runtime, log } = await setUp();
  const start = vi.spyOn(runtime, "start");
  await fixture.restart({
    loadWorker: async () => ({
      podWorker(context) {
        void context.start({ name: "main", command: ["run"] });
        const terminate = async () => {
          await context.start({ name: "after", command: ["run"] });
        };
        return { update: () => undefined, onRun: () => undefined, terminate };
      },
    }),
  });
  const programs = ["main", "after"].map((name) => ({
    name,
    command: ["run"],
    volumeMounts: [{ name: "data", mountPath: `/${name}` }],
  }));
  await fixture.create("job", { ...withClaim, containers: programs }, { annotations: { [workerAnnotation]: "test" } });
  const pod = await fixture.pod("job", waitsFor('"running"'));
  await fixture.put({ ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2020-01-01T00:00:00Z" } });
  await fixture.until(refOf(pod), (stored) => stored === undefined);
  expect(start.mock.calls.map(([, spec]) => spec.mounts)).toMatchObject([
    [{ source: "/nowhere", path: "/main", isExternal: true }],
    [{ path: "/after" }],
  ]);
  expect(log.at(-1)).toBe(`unmount ${uniqueName}`);
});

test("a shutdown unmounts the volumes of its pods, and the next start mounts them again", async () => {
  const { fixture, log, untilFree } = await setUp();
  await fixture.agent.prepareShutdown({ graceMs: Infinity });
  expect(log).toEqual([`mount ${uniqueName}`, `unmount ${uniqueName}`]);
  await untilFree();
  await fixture.restart();
  await expect.poll(() => log.slice(2)).toEqual([`mount ${uniqueName}`]);
});
