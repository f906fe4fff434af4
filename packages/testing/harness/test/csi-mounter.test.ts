import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createHash } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { csiMounter } from "@revoada/csi";
import { type ObjectCatalog, type ObjectValue, silentLogger, type VolumeRequest } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { objectCatalog } from "@revoada/fabric/objects";
import { type DriverCall, type DriverOptions, DriverRefusal, serveDriver } from "@revoada/harness/csi";
import { Notifier } from "@revoada/utils";
import { describe, expect, onTestFinished, test } from "vitest";
import { removeCsiMounts } from "@revoada/csi/internal";

const group = "storage.k8s.io";
const never = { signal: new AbortController().signal };
const sha256 = (text: string) => createHash("sha256").update(text).digest("hex");
const persistent = {
  name: "pv",
  claimName: "claim",
  accessModes: ["ReadWriteOnce"],
  mountOptions: ["noatime"],
  isBlock: false,
};
const source = { driver: "d", volumeHandle: "h", fsType: "ext4" };
const podOf = (uid: string, isRunning = false) => ({
  uid,
  name: uid,
  namespace: "ns",
  serviceAccount: "sa",
  fsGroup: 7,
  isRunning,
});
const requestOf = (uid: string, change: Partial<VolumeRequest> = {}): VolumeRequest => ({
  pod: podOf(uid),
  name: "data",
  source,
  readOnly: false,
  persistent,
  ...change,
});

/** A node with a driver that publishes links, which takes no privileges. */
async function setUp(spec: ObjectValue = {}, options: Partial<DriverOptions> = {}) {
  const folder = mkdtempSync(join(tmpdir(), "csi-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const root = join(folder, "k");
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const put = (ref: Parameters<ObjectCatalog["get"]>[0], value: ObjectValue) =>
    objects.write({ writes: [{ type: "put", ref, value }] });
  const attach = (uid: string, attached = true) =>
    put(
      { group, kind: "VolumeAttachment", name: `csi-${sha256("hdone")}` },
      { metadata: { uid }, status: { attached, attachmentMetadata: { lun: uid } } },
    );
  await put({ kind: "Node", name: "one" }, { metadata: { name: "one", uid: "n", labels: { zone: "a" } } });
  await put({ group, kind: "CSIDriver", name: "d" }, { spec });
  await attach("1");
  const calls = [] as DriverCall[];
  const called = new Notifier();
  const hooks: Record<string, ((call: DriverCall) => unknown) | undefined> = {
    NodePublishVolume: ({ path }) => existsSync(path) || symlinkSync(folder, path),
  };
  const open = async (name = "node", catalog = objects) => {
    mkdirSync(join(folder, name), { recursive: true });
    const opened = await csiMounter({
      root,
      directory: join(folder, name),
      nodeName: "one",
      objects: catalog,
      clock: systemClock(),
      logger: silentLogger,
    });
    onTestFinished(async () => opened[Symbol.asyncDispose]());
    return opened;
  };
  const mounter = await open();
  const handle = async (call: DriverCall) => {
    calls.push(call);
    called.notify();
    await hooks[call.method]?.(call);
  };
  const driver = await serveDriver({ name: "d", root, nodeId: "id", abilities: [1, 3], handle, ...options });
  onTestFinished(async () => driver[Symbol.asyncDispose]());
  await called.until(() => calls.length > 0);
  const registration = calls.shift();
  const steps = () =>
    calls
      .splice(0)
      .flatMap(({ method }) => /^Node(\w+)Volume/.exec(method)?.[1] ?? [])
      .join(" ");
  return { folder, root, objects, put, attach, calls, called, hooks, open, mounter, driver, registration, steps };
}

const refuse = (status: number) => () => Promise.reject(new DriverRefusal(status, "100% refused"));

describe.skipIf(process.platform !== "linux")("registration", () => {
  test("a driver appears in the CSINode and labels the Node, and leaves with its socket", async () => {
    const { objects, driver, registration } = await setUp({}, { topology: { rack: "r" }, maxVolumes: 4 });
    expect(registration).toMatchObject({ pluginRegistered: true });
    const drivers = async () => (await objects.get({ group, kind: "CSINode", name: "one" }))?.value["spec"];
    expect(await drivers()).toEqual({
      drivers: [{ name: "d", nodeID: "id", topologyKeys: ["rack"], allocatable: { count: 4 } }],
    });
    expect((await objects.get({ kind: "Node", name: "one" }))?.value["metadata"]).toMatchObject({
      labels: { zone: "a", rack: "r" },
    });
    const changed = objects.watch({ group, kind: "CSINode" }, never)[Symbol.asyncIterator]().next();
    await driver[Symbol.asyncDispose]();
    await changed;
    expect(await drivers()).toEqual({ drivers: [] });
  });

  test("a driver whose topology contradicts a label is refused", async () => {
    const { registration } = await setUp({}, { topology: { zone: "b" } });
    expect(registration).toMatchObject({ pluginRegistered: false, error: expect.stringContaining("zone=a") });
  });

  test("a directory of another node or of a kubelet is refused to drivers and volumes, but not to other pods", async () => {
    const { open, root, folder, mounter } = await setUp();
    const second = await open("second");
    await expect(second.mount(requestOf("p"), never)).rejects.toThrow(join(folder, "node"));
    await second.prepareHostPath?.(join(root, "pods"));
    await mounter[Symbol.asyncDispose]();
    await removeCsiMounts(join(folder, "node"));
    writeFileSync(join(root, "cpu_manager_state"), "");
    await expect(second.prepareHostPath?.(join(root, "plugins_registry"))).rejects.toThrow("a kubelet's");
    rmSync(join(root, "cpu_manager_state"));
    await second.mount(requestOf("p"), never);
  });
});

describe.skipIf(process.platform !== "linux")("requests", () => {
  test("a driver gets kubelet's paths, secrets, tokens and pod information, and no secret is stored", async () => {
    const { mounter, calls, put, root, folder } = await setUp({
      podInfoOnMount: true,
      tokenRequests: [{ audience: "vault" }],
    });
    await put({ kind: "Secret", namespace: "system", name: "s" }, { data: { key: btoa("hidden") } });
    const token = `h.${Buffer.from('{"exp":60}').toString("base64url")}.s`;
    const withSecret = { ...source, nodeStageSecretRef: { namespace: "system", name: "s" } };
    const { path } = await mounter.mount(requestOf("p", { source: withSecret, issueToken: async () => token }), never);
    expect(path).toBe(`${root}/pods/p/volumes/kubernetes.io~csi/pv/mount`);
    const common = {
      publishContext: { lun: "1" },
      stagingPath: `${root}/plugins/kubernetes.io/csi/d/${sha256("h")}/globalmount`,
      capability: { mount: { fsType: "ext4", mountFlags: ["noatime"] }, accessMode: { mode: 1 } },
    };
    const volumeContext = {
      "csi.storage.k8s.io/pod.uid": "p",
      "csi.storage.k8s.io/serviceAccount.tokens": `{"vault":{"token":"${token}","expirationTimestamp":"1970-01-01T00:01:00Z"}}`,
    };
    expect(calls).toMatchObject([
      { ...common, secrets: { key: "hidden" } },
      { ...common, path, volumeContext },
    ]);
    expect(readFileSync(join(folder, "node", `${sha256("d^h")}.json`), "utf8")).not.toContain("hidden");
  });

  test.each([
    ["ReadWriteOnceWithFSType", "ext4", [], true, ""],
    ["ReadWriteOnceWithFSType", "", [], false, ""],
    ["File", "", [], true, ""],
    ["None", "ext4", [], false, ""],
    ["File", "ext4", [6], false, "7"],
  ])(
    "under the policy %s with fsType '%s' and capabilities %j, the node applies fsGroup: %s",
    async (fsGroupPolicy, fsType, abilities, needsOwnership, mountGroup) => {
      const { mounter, calls } = await setUp({ fsGroupPolicy }, { abilities });
      expect(await mounter.mount(requestOf("p", { source: { ...source, fsType } }), never)).toMatchObject({
        needsOwnership,
      });
      expect(calls[0]?.capability.mount?.volumeMountGroup).toBe(mountGroup);
    },
  );

  test("an inline volume needs the driver's consent, gets a handle of its own, and is republished on request", async () => {
    const { mounter, calls, put, steps } = await setUp();
    const { persistent: _, ...inline } = requestOf("p");
    await expect(mounter.mount(inline, never)).rejects.toThrow("Ephemeral");
    await put(
      { group, kind: "CSIDriver", name: "d" },
      { spec: { volumeLifecycleModes: ["Ephemeral"], requiresRepublish: true } },
    );
    const foreign = { ...source, nodePublishSecretRef: { namespace: "system", name: "s" } };
    await expect(mounter.mount({ ...inline, source: foreign }, never)).rejects.toThrow('secret "ns/s" not found');
    await expect(mounter.mount({ ...inline, source: { driver: "a/b" } }, never)).rejects.toThrow(
      "csi.driver is invalid",
    );
    expect(await mounter.mount(inline, never)).toHaveProperty("refreshMs");
    await mounter.mount({ ...inline, pod: podOf("p", true) }, never);
    expect(calls[0]?.volumeId).toBe(`csi-${sha256("pdata")}`);
    expect(steps()).toBe("Publish Publish");
  });

  test("a failed expansion shows on the claim without holding up the pod, and a later one completes it", async () => {
    const { mounter, put, hooks, objects, calls } = await setUp();
    const ref = { kind: "PersistentVolumeClaim", namespace: "ns", name: "claim" };
    await put(ref, {
      metadata: {},
      status: { capacity: { storage: "1Gi" }, conditions: [{ type: "FileSystemResizePending" }] },
    });
    await put({ kind: "PersistentVolume", name: "pv" }, { spec: { capacity: { storage: "8Gi" } } });
    hooks["NodeExpandVolume"] = refuse(13);
    await mounter.mount(requestOf("p"), never);
    expect((await objects.get(ref))?.value["status"]).toMatchObject({ conditions: [{}, { type: "NodeResizeError" }] });
    hooks["NodeExpandVolume"] = undefined;
    await mounter.mount(requestOf("q"), never);
    expect(calls.at(-1)).toMatchObject({ capacityRange: { requiredBytes: 2 ** 33 } });
    expect((await objects.get(ref))?.value["status"]).toEqual({ capacity: { storage: "8Gi" } });
  });
});

describe.skipIf(process.platform !== "linux")("faults", () => {
  test("after a restart without a quorum nothing is called, and the last pod to go unstages", async () => {
    const { mounter, open, objects, steps, root } = await setUp();
    for (const pod of ["p", "q"]) await mounter.mount(requestOf(pod), never);
    await mounter[Symbol.asyncDispose]();
    steps();
    const next = await open("node", new Proxy(objects, { get: () => () => Promise.reject(new Error("no quorum")) }));
    expect(await next.pods()).toEqual(["p", "q"]);
    await expect(next.mount(requestOf("p"), never)).rejects.toThrow("no quorum");
    for (const pod of ["p", "p", "q"]) await next.unmount(pod, never);
    expect(steps()).toBe("Unpublish Unpublish Unstage");
    expect([await next.pods(), readdirSync(join(root, "pods"))]).toEqual([[], []]);
  });

  test.each(["Stage", "Publish", "Unpublish", "Unstage"])(
    "an unknown outcome of %s is undone after a restart",
    async (step) => {
      const { mounter, open, hooks, steps } = await setUp();
      hooks[`Node${step}Volume`] = refuse(4);
      const both = mounter.mount(requestOf("p"), never).then(() => mounter.unmount("p", never));
      await expect(both).rejects.toMatchObject({
        code: "CSI_UNAVAILABLE",
        message: `Node${step}Volume failed: 100% refused`,
      });
      await mounter[Symbol.asyncDispose]();
      hooks[`Node${step}Volume`] = undefined;
      steps();
      await (await open()).unmount("p", never);
      expect(steps()).toBe("Unpublish Unstage");
    },
  );

  test("the unmount of a pod that is deleted during a call comes after that call", async () => {
    const { mounter, hooks, called, steps } = await setUp();
    const deleted = new AbortController();
    const answer = Promise.withResolvers<void>();
    hooks["NodeStageVolume"] = () => answer.promise;
    const mounting = mounter.mount(requestOf("p"), deleted);
    await called.next();
    deleted.abort();
    await expect(mounting).rejects.toThrow("aborted");
    const unmounting = mounter.unmount("p", never);
    answer.resolve();
    await unmounting;
    expect(steps()).toBe("Stage Publish Unpublish Unstage");
  });

  test("a mount from an earlier attachment is given to nobody, and is replaced once its pod has stopped", async () => {
    const { mounter, attach, steps } = await setUp();
    await attach("1", false);
    await expect(mounter.mount(requestOf("p"), never)).rejects.toThrow("to be attached");
    await attach("1");
    await mounter.mount(requestOf("p"), never);
    await attach("2");
    await expect(mounter.mount(requestOf("q"), never)).rejects.toThrow("was detached");
    await expect(mounter.mount(requestOf("p", { pod: podOf("p", true) }), never)).rejects.toThrow("was detached");
    expect(steps()).toBe("Stage Publish");
    await mounter.mount(requestOf("p"), never);
    expect(steps()).toBe("Unpublish Unstage Stage Publish");
  });

  test("a publish that leaves a plain directory fails, and its pod can go even if the driver refuses", async () => {
    const { mounter, hooks } = await setUp();
    hooks["NodePublishVolume"] = ({ path }) => mkdirSync(path);
    hooks["NodeUnpublishVolume"] = refuse(3);
    await expect(mounter.mount(requestOf("p"), never)).rejects.toThrow("Bidirectional");
    await mounter.unmount("p", never);
    expect(await mounter.pods()).toEqual([]);
  });
});
