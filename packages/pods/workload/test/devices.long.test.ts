import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { DeviceContext, DeviceCount, DeviceSource, NodeId } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { isPodReady, objectOf, type Pod } from "@revoada/workload/objects";
import { expect, onTestFinished, test } from "vitest";
import { registeredNode } from "../src/contract/registered-node.ts";
import { deviceRequestOf } from "../src/core/agent/device-request.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { Node } from "../src/types/core.ts";
import { TestCluster } from "./support.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { VirtualRuntime } from "./support/virtual-runtime.ts";

const stick = "example.org/stick";
const resources = { limits: { [stick]: 1 } };
const containers = [{ name: "main", command: ["run"], resources }];

/** An agent whose source has one device. */
function setUp(variables: Record<string, string> = { STICK: "a", OWN: "plugin" }) {
  const directory = mkdtempSync(join(tmpdir(), "revoada-devices-"));
  const state: { holder?: string | undefined; count: DeviceCount; context?: DeviceContext } = {
    count: { total: 1, healthy: 1 },
  };
  const devices: DeviceSource = {
    isEager: true,
    driverDirectories: [],
    remove: async () => undefined,
    async open(context) {
      state.context = context;
      return {
        resources: () => ({ [stick]: state.count }),
        async allocate({ podUid }) {
          if ((state.holder ??= podUid) !== podUid) throw new Error("no stick is free");
          return { environment: variables, mounts: [], annotations: {}, cdiDevices: ["x/y=a"] };
        },
        pods: () => (state.holder === undefined ? [] : [state.holder]),
        release: async () => void (state.holder = undefined),
        prepareHostPath: async () => undefined,
        [Symbol.asyncDispose]: async () => undefined,
      };
    },
  };
  const started: Readonly<Record<string, string>>[] = [];
  const onRun = ({ environment }: { environment: Record<string, string> }) => void started.push(environment);
  const runtime = new VirtualRuntime("one", systemClock(), { ignoresTerm: () => false, onRun });
  const fixture = new AgentFixture(directory, [runtime], { devices });
  onTestFinished(async () => {
    await fixture[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true });
  });
  return { fixture, state, started };
}

test("a pod waits for a device, also across a restart of the agent, until its holder is gone", async () => {
  const { fixture, started } = setUp();
  const first = await fixture.create("first", {
    containers: [{ ...containers[0]!, env: [{ name: "OWN", value: "$(STICK)!" }] }],
  });
  await fixture.pod("first", isPodReady);
  expect(started).toMatchObject([{ STICK: "a", OWN: "a!" }]);
  expect((await fixture.event("CDIUnsupported", "first")).message).toContain("x/y=a");
  await fixture.restart();
  await fixture.create("second", { containers });
  expect((await fixture.event("FailedDeviceAllocation", "second")).message).toBe("no stick is free");
  await fixture.objects.write({ writes: [{ type: "delete", ref: refOf(first) }] });
  await fixture.pod("second", isPodReady);
});

test("a container does not start without a device that only CDI names", async () => {
  const { fixture, started } = setUp({});
  await fixture.create("first", { containers });
  expect((await fixture.event("FailedDeviceAllocation", "first")).message).toMatch(/x\/y=a need .*enable_cdi/);
  expect(started).toEqual([]);
});

test("the Node follows the health of its devices", async () => {
  const { fixture, state } = setUp();
  const hasHealthy = (count: string) =>
    fixture.until(
      { kind: "Node", name: "one" },
      (one) => !!one && objectOf<Node>(one).status?.allocatable?.[stick] === count,
    );
  await hasHealthy("1");
  state.count = { total: 1, healthy: 0 };
  state.context?.onChange();
  expect(objectOf<Node>((await hasHealthy("0"))!).status?.capacity).toMatchObject({ [stick]: "1" });
});

test("controllers keep the count of healthy devices, and only the agent's own resources go with its devices", async () => {
  await using cluster = new TestCluster([{ name: "a" }]);
  await cluster.takeDuty();
  await cluster.register();
  const ref = { kind: "Node", name: "a" };
  const register = async (devices?: Record<string, DeviceCount>) => {
    await cluster.change<Node>(ref, (node) => {
      const id = node.spec?.providerID?.split("/").at(-1) as NodeId;
      const next = registeredNode(node, { id, name: "a", capacity: {}, runtimes: [], addresses: [], devices });
      return { ...next, status: { ...next.status, capacity: { ...next.status?.capacity, "example.org/own": "3" } } };
    });
    await cluster.clock.advanceAsync(500);
    return (await cluster.get<Node>(ref))?.status?.allocatable;
  };
  expect(await register({ [stick]: { total: 2, healthy: 1 } })).toEqual({ [stick]: "1", "example.org/own": "3" });
  expect(await register()).toEqual({ [stick]: "1", "example.org/own": "3" });
  expect(await register({})).toEqual({ "example.org/own": "3" });
});

test("a container may have the devices of those that never run beside it", () => {
  const named = (name: string, more = {}) => ({ name, resources, ...more });
  const initContainers = [named("early"), named("sidecar", { restartPolicy: "Always" }), named("late")];
  const pod = {
    metadata: { name: "p" },
    spec: { initContainers, containers: [named("one"), named("two")] },
  } as unknown as Pod;
  const idle = (name: string) => deviceRequestOf(pod, named(name))?.idleContainers;
  expect(idle("early")).toEqual(["sidecar", "late", "one", "two"]);
  expect(idle("sidecar")).toEqual(["early"]);
  expect(idle("late")).toEqual(["early", "one", "two"]);
  expect(idle("one")).toEqual(["early", "late"]);
  expect(deviceRequestOf(pod, { name: "one", resources: { limits: { cpu: 1, [stick]: 0 } } })).toBeUndefined();
});
