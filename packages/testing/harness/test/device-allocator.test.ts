import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deviceAllocator } from "@revoada/devices";
import { type Clock, type DeviceAllocator, silentLogger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { askPodResources, TestPlugin, type TestPluginOptions } from "@revoada/harness/devices";
import { Notifier } from "@revoada/utils";
import { expect, onTestFinished, test } from "vitest";
import { removeDeviceSockets } from "@revoada/devices/internal";

const stick = "example.org/stick";
const { signal } = new AbortController();

/** A node's allocator, and a plugin with the devices `a` and `b` that has not started. */
class Fixture {
  readonly folder = mkdtempSync(join(tmpdir(), "devices-"));
  readonly root = join(this.folder, "kubelet");
  readonly socket = join(this.root, "device-plugins", "kubelet.sock");
  readonly plugin: TestPlugin;
  allocator!: DeviceAllocator;
  readonly #changed = new Notifier();
  /** The timers of a minute or more, which the test fires. */
  readonly #longTimers = new Set<() => void>();

  constructor(options: Partial<TestPluginOptions> = {}) {
    const setup = (ids: readonly string[]) => ({ envs: { STICKS: ids.join() } });
    this.plugin = new TestPlugin({ resource: stick, ids: ["a", "b"], setup, ...options });
    onTestFinished(async () => {
      await this.allocator[Symbol.asyncDispose]();
      await this.plugin.stop();
      rmSync(this.folder, { recursive: true });
    });
  }

  static async start(options?: Partial<TestPluginOptions>): Promise<Fixture> {
    const fixture = new Fixture(options);
    await fixture.restart();
    await fixture.register();
    return fixture;
  }

  open(node: string, bootId = "first"): Promise<DeviceAllocator> {
    const directory = join(this.folder, node);
    mkdirSync(directory, { recursive: true });
    const pods = () => [{ uid: "one", namespace: "home", name: "zigbee", containers: ["main", "other"] }];
    const onChange = () => this.#changed.notify();
    const context = { directory, bootId, pods, onChange, clock: this.#clock(), logger: silentLogger };
    return deviceAllocator({ ...context, root: this.root });
  }

  async restart(bootId?: string): Promise<void> {
    await this.allocator?.[Symbol.asyncDispose]();
    this.allocator = await this.open("node", bootId);
  }

  async register(healthy = 2): Promise<void> {
    await this.plugin.start(this.root);
    await this.healthy(healthy);
  }

  healthy(count: number): Promise<void> {
    return this.#changed.until(() => this.allocator.resources()[stick]?.healthy === count);
  }

  passMinutes(): void {
    for (const fire of this.#longTimers) fire();
  }

  /** The ids that a container gets. */
  async take(podUid: string, count = 1, container = "main", idleContainers: string[] = []) {
    const request = { podUid, container, idleContainers, counts: { [stick]: count } };
    return (await this.allocator.allocate(request, { signal })).environment["STICKS"];
  }

  #clock(): Clock {
    const real = systemClock();
    const schedule: Clock["schedule"] = (delayMs, callback) => {
      if (delayMs < 60_000) return real.schedule(delayMs, callback);
      this.#longTimers.add(callback);
      return () => void this.#longTimers.delete(callback);
    };
    return { ...real, schedule };
  }
}

test("a device goes to one container at a time, and to the next once its pod is released", async () => {
  const node = await Fixture.start();
  expect(node.allocator.resources()).toEqual({ [stick]: { total: 2, healthy: 2 } });
  expect(await Promise.all([node.take("one"), node.take("one", 1, "other")])).toEqual(["a", "b"]);
  await expect(node.take("two")).rejects.toThrow(
    `waiting for 1 of ${stick}: the node has 2, of which 2 healthy and 0 free`,
  );
  await node.allocator.release("one");
  expect(await node.take("two", 2)).toBe("a,b");
});

test("a grant has the plugin's nodes, mounts, annotations and CDI names, and nothing for other resources", async () => {
  const setup = () => ({
    devices: [{ hostPath: "/dev/ttyUSB0", containerPath: "/dev/zigbee", permissions: "rw" }],
    mounts: [{ hostPath: "/opt/driver", containerPath: "/driver", readOnly: true }],
    annotations: { hook: "on" },
    cdiDevices: [{ name: `${stick}=a` }],
  });
  const { allocator } = await Fixture.start({ setup });
  const request = { podUid: "one", container: "main", idleContainers: [], counts: { [stick]: 1, "other.org/x": 9 } };
  expect(await allocator.allocate(request, { signal })).toMatchObject({
    mounts: [
      { source: "/dev/ttyUSB0", path: "/dev/zigbee", isDevice: true, permissions: "rw", readOnly: false },
      { source: "/opt/driver", path: "/driver", readOnly: true, isOfHost: true },
    ],
    annotations: { hook: "on" },
    cdiDevices: [`${stick}=a`],
  });
});

test("the plugin's preference counts only for free devices, and after those of an init container", async () => {
  const node = await Fixture.start({ ids: ["a", "b"], preferred: ["missing", "b"] });
  expect(await node.take("one", 1, "init", ["main"])).toBe("b");
  expect(await node.take("one", 1, "main", ["init"])).toBe("b");
  expect(await node.take("two")).toBe("a");
});

test("a container that restarts keeps its device without another Allocate, and gets PreStartContainer each time", async () => {
  const node = await Fixture.start({ preStartRequired: true });
  for (const _ of [1, 2]) expect(await node.take("one")).toBe("a");
  expect(node.plugin.calls).toEqual(["Allocate a", "PreStartContainer a", "PreStartContainer a"]);
  await node.plugin.stop();
  await node.healthy(0);
  await expect(node.take("one")).rejects.toThrow(`waiting for the device plugin of ${stick}`);
});

test("an unhealthy device is not counted, and is replaced at its container's next start", async () => {
  const node = await Fixture.start();
  expect(await node.take("one")).toBe("a");
  node.plugin.setHealthy("a", false);
  await node.healthy(1);
  expect(node.allocator.resources()).toEqual({ [stick]: { total: 2, healthy: 1 } });
  expect(await node.take("one")).toBe("b");
  await expect(node.take("two")).rejects.toMatchObject({ code: "DEVICE_UNAVAILABLE" });
  node.plugin.setHealthy("a", true);
  await node.healthy(2);
  expect(await node.take("two")).toBe("a");
});

test("a failed Allocate shows the plugin's message and holds no device", async () => {
  const setup = () => {
    throw new Error("the stick is busy: 100 %");
  };
  const node = await Fixture.start({ setup });
  await expect(node.take("one")).rejects.toThrow(`the plugin of ${stick} failed in Allocate: the stick is busy: 100 %`);
  expect(node.allocator.pods()).toEqual([]);
});

test("a restart keeps the allocations and the capacity, and deletes the plugin's socket so that it registers again", async () => {
  const node = await Fixture.start({ preferred: ["b"] });
  await node.take("one");
  await node.restart();
  expect(readdirSync(join(node.root, "device-plugins"))).toEqual(["kubelet.sock"]);
  expect(node.allocator.resources()).toEqual({ [stick]: { total: 2, healthy: 0 } });
  expect(await node.take("one")).toBe("b");
  await expect(node.take("two")).rejects.toMatchObject({ code: "DEVICE_UNAVAILABLE" });
  await node.register();
  expect(await node.take("two")).toBe("a");
});

test("after a reboot a container waits for the plugin, which is asked again for the same device", async () => {
  const node = await Fixture.start();
  await node.take("one");
  await node.take("two");
  await node.restart("second");
  await expect(node.take("two")).rejects.toMatchObject({ code: "DEVICE_UNAVAILABLE" });
  await node.register();
  expect(await node.take("two")).toBe("b");
  expect(node.plugin.calls).toEqual(["Allocate a", "Allocate b", "Allocate b"]);
});

test("the devices of a plugin that stays away leave the capacity, and are still held when it returns", async () => {
  const node = await Fixture.start();
  await node.take("one");
  node.passMinutes();
  expect(node.allocator.resources()).toEqual({ [stick]: { total: 2, healthy: 2 } });
  await node.plugin.stop();
  await node.healthy(0);
  node.passMinutes();
  expect(node.allocator.resources()).toEqual({ [stick]: { total: 0, healthy: 0 } });
  await node.register();
  expect(await node.take("two")).toBe("b");
});

test.for([
  [{ version: "v1alpha" }, 'the API version "v1alpha" is not supported'],
  [{ resourceName: "cpu" }, '"cpu" is not the name of an extended resource'],
  [{ resourceName: "kubernetes.io/gpu" }, "is not the name of an extended resource"],
  [{ resourceName: "example.org/a,b" }, "is not the name of an extended resource"],
  [{ endpoint: "../other.sock" }, "is not a socket in the directory"],
] as const)("a registration with %o is refused", async ([overrides, message]) => {
  const node = new Fixture();
  await node.restart();
  await expect(node.plugin.start(node.root, overrides)).rejects.toThrow(message);
  expect(node.allocator.resources()).toEqual({});
});

test("the pod resources API lists who holds what, and the healthy devices", async () => {
  const node = await Fixture.start();
  await node.take("one");
  node.plugin.setHealthy("a", false);
  await node.healthy(1);
  const containers = [
    { name: "main", devices: [{ resourceName: stick, ids: ["a"] }] },
    { name: "other", devices: [] },
  ];
  const pod = { name: "zigbee", namespace: "home" };
  expect(await askPodResources(node.root, "List")).toMatchObject({ pods: [{ ...pod, containers }] });
  expect(await askPodResources(node.root, "Get", pod)).toMatchObject({ pod: { containers } });
  await expect(askPodResources(node.root, "Get", { ...pod, name: "x" })).rejects.toThrow("runs no pod home/x");
  expect(await askPodResources(node.root, "GetAllocatableResources")).toMatchObject({ devices: [{ ids: ["b"] }] });
});

test("a second node leaves the sockets to the first, even while that is stopped, until it has removed them", async () => {
  const node = await Fixture.start();
  const plugins = join(node.root, "device-plugins");
  await using second = await node.open("second");
  expect(readdirSync(plugins).toSorted()).toEqual(["kubelet.sock", "stick.sock"]);
  await node.allocator[Symbol.asyncDispose]();
  await expect(second.prepareHostPath(plugins)).rejects.toThrow(
    `the node with the directory ${node.folder}/node uses it`,
  );
  await second.prepareHostPath(join(node.root, "pod-resources"));
  await removeDeviceSockets(join(node.folder, "node"));
  await second.prepareHostPath(plugins);
  expect(existsSync(node.socket)).toBe(true);
});

test("a kubelet keeps its directory, whether it runs or not", async () => {
  const node = new Fixture();
  const plugins = join(node.root, "device-plugins");
  mkdirSync(plugins, { recursive: true });
  const kubelet = createServer((socket) => socket.destroy());
  await once(kubelet.listen(node.socket), "listening");
  await node.restart();
  await expect(node.allocator.prepareHostPath(plugins)).rejects.toThrow(`another program listens on ${node.socket}`);
  await kubelet[Symbol.asyncDispose]();
  writeFileSync(join(plugins, "kubelet_internal_checkpoint"), "{}");
  await expect(node.allocator.prepareHostPath(plugins)).rejects.toThrow("it has a kubelet's");
  expect(readdirSync(node.root)).toEqual(["device-plugins"]);
});

test("a socket that a kubelet has replaced stays when the node stops and leaves", async () => {
  const node = await Fixture.start();
  rmSync(node.socket);
  await using kubelet = createServer((socket) => socket.destroy());
  await once(kubelet.listen(node.socket), "listening");
  await node.allocator[Symbol.asyncDispose]();
  await removeDeviceSockets(join(node.folder, "node"));
  expect(existsSync(node.socket)).toBe(true);
});

test("a plugin that mounts the usual directory of a node with another one is told where to register", async () => {
  const { allocator, root } = await Fixture.start();
  await expect(allocator.prepareHostPath("/var/lib/kubelet/device-plugins/")).rejects.toThrow(
    `device plugins register in ${root}/device-plugins on this node`,
  );
});

test.for(["", '{"version":2}', '{"version":1}'])("the record %j is refused instead of forgotten", async (text) => {
  const node = new Fixture();
  await node.restart();
  writeFileSync(join(node.folder, "node", "allocations.json"), text);
  await expect(node.restart()).rejects.toMatchObject({ code: "DEVICE_INVALID" });
});
