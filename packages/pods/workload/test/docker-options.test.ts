import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RunStatus } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import type { Pod } from "@revoada/workload/objects";
import { expect, onTestFinished, test } from "vitest";
import {
  dockerOptionsAnnotation,
  healthTimingsAnnotation,
  publishStartedAnnotation,
  startAfterAnnotation,
} from "../src/contract/docker-options.ts";
import { maxEagerPauseMs } from "../src/core/agent/probe.ts";
import { getsServiceVariables } from "../src/core/agent/compose-pods.ts";
import { sandboxOf } from "../src/core/agent/container-spec.ts";
import { dockerExecOf } from "../src/core/agent/docker-exec.ts";
import { dockerOptionsOf, withHealthCheck, withHostDevices } from "../src/core/agent/docker-options.ts";
import { Backends } from "../src/core/controllers/endpoints/backends.ts";
import { hasRuntimeFor } from "../src/core/scheduler/runtimes.ts";
import type { Node } from "../src/types/core.ts";
import { AgentFixture } from "./support/agent-fixture.ts";
import { VirtualRuntime } from "./support/virtual-runtime.ts";

const main = { name: "main", image: "app", volumeMounts: [{ name: "host", mountPath: "/host" }] };
const podWith = (json: string): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "web", annotations: { [dockerOptionsAnnotation]: json } },
  spec: { containers: [main], volumes: [{ name: "host", hostPath: { path: "/srv" } }] },
});

test.each([
  ["{", "is not JSON"],
  ['{"mian":{}}', "mian is unknown"],
  ['{"main":{"ulimits":{"nofile":{"soft":1}}}}', "nofile.hard is missing"],
  ['{"main":{"ulimits":{"rtprio":{"soft":9,"hard":9}}}}', "needs the capability SYS_NICE"],
  ['{"main":{"umask":512}}', "from 0 to 511"],
  ['{"main":{"fill":["/host"]}}', "no writable claim"],
])("the options %s are refused", (json, problem) => {
  expect(dockerOptionsOf(podWith(json), main)).toEqual({ problem: expect.stringContaining(problem) });
});

test("a pod that must not run as root cannot have a volume filled", () => {
  const pod = podWith('{"main":{"fill":["/host"]}}');
  const spec = { ...pod.spec, volumes: [{ name: "host", persistentVolumeClaim: { claimName: "data" } }] };
  expect(dockerOptionsOf({ ...pod, spec }, main)).toEqual({ fill: ["/host"] });
  const restricted = { ...pod, spec: { ...spec, securityContext: { runAsNonRoot: true } } };
  expect(dockerOptionsOf(restricted, main)).toEqual({ problem: expect.stringContaining("runAsNonRoot") });
});

test("a command gets another user only in a container with Docker's options, and cannot lift runAsNonRoot", () => {
  const pod = podWith('{"main":{}}');
  const restricted = { ...pod, spec: { ...pod.spec, securityContext: { runAsNonRoot: true } } };
  expect(dockerExecOf(restricted, "main", '{"user":"0"}')).toEqual({ user: "0", runAsNonRoot: true, groups: [] });
  expect(dockerExecOf(restricted, "main", '{"runAsNonRoot":false}')).toEqual({
    problem: expect.stringContaining("is unknown"),
  });
  expect(dockerExecOf(podWith("{}"), "main", '{"user":"0"}')).toEqual({
    problem: expect.stringContaining("needs a container with"),
  });
});

test("only a pod of Compose gets Docker's resolver, and no address of an API that it has no token for", () => {
  const spec = { containers: [main], enableServiceLinks: false, automountServiceAccountToken: false };
  const other = { ...podWith("{}"), spec };
  const service = { ...other, metadata: { name: "web", labels: { "compose.revoada.dev/service": "web" } } };
  const withToken = { ...service, spec: { ...spec, automountServiceAccountToken: true } };
  expect([service, withToken, other].map(getsServiceVariables)).toEqual([false, true, true]);
  expect([service, other].map((pod) => sandboxOf(pod).dns?.isLikeDocker)).toEqual([true, undefined]);
});

test("a health check has the pod's timings, and the image's where the pod states none", () => {
  const ofImage = { periodSeconds: 5, timeoutSeconds: 90, failureThreshold: 9, startPeriodSeconds: 60 };
  const run = { healthCheck: { command: ["image"], ...ofImage } } as unknown as RunStatus;
  const own = { exec: { command: ["file"] }, periodSeconds: 30, timeoutSeconds: 30, failureThreshold: 3 };
  const stating = (json: string): Pod => {
    const annotations = {
      [dockerOptionsAnnotation]: '{"main":{"imageHealthCheck":{}}}',
      [healthTimingsAnnotation]: json,
    };
    return { ...podWith(""), metadata: { name: "web", annotations } };
  };
  const pod = stating('{"main":{"periodSeconds":30}}');
  const probed = { ...main, readinessProbe: own };
  expect(withHealthCheck(pod, probed, run).readinessProbe).toEqual({ ...own, ...ofImage, periodSeconds: 30 });
  expect(withHealthCheck(pod, main, run).readinessProbe).toEqual({
    exec: { command: ["image"] },
    ...ofImage,
    periodSeconds: 30,
  });
  expect(withHealthCheck(podWith('{"main":{}}'), probed, run)).toEqual(probed);
  expect(dockerOptionsOf(stating('{"main":{"retries":1}}'), main)).toEqual({
    problem: expect.stringContaining("retries is unknown"),
  });
});

test("within its start period, a container is checked at the start interval", () => {
  const probe = { periodSeconds: 300, startPeriodSeconds: 60 };
  expect([0, 58_000, 60_000].map((runningMs) => maxEagerPauseMs(probe, runningMs))).toEqual([5_000, 2_000, 300_000]);
  expect(maxEagerPauseMs({ ...probe, startIntervalSeconds: 1 }, 0)).toBe(1_000);
});

test("only the mount of a hostPath becomes a device", () => {
  const mount = { source: "/dev/fuse", path: "/dev/fuse", readOnly: false, isOfHost: true };
  expect(withHostDevices([mount], [mount.path])).toEqual([{ ...mount, isDevice: true }]);
  expect(withHostDevices([{ ...mount, isOfHost: false }], [mount.path])).toHaveProperty("problem");
});

test("a node that would ignore the options cannot run the pod", () => {
  const fits = (...names: string[]) => {
    const node: Node = {
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: "a" },
      status: { runtimeHandlers: names.map((name) => ({ name })) },
    };
    return hasRuntimeFor(podWith("{}"), node, { get: () => undefined });
  };
  expect([fits("cri"), fits("cri", "docker-options")]).toEqual([false, true]);
});

test.each([
  ["ContainersNotReady", true],
  ["NodeLost", false],
  ["WaitingForSessionEnd", false],
])("a started pod that is unready for the reason %s is published: %s", (reason, isReady) => {
  const metadata = { name: "web", annotations: { [publishStartedAnnotation]: "true" } };
  const backends = new Backends({ apiVersion: "v1", kind: "Service", metadata, spec: {} }, () => undefined);
  backends.replace(undefined, {
    ...podWith("{}"),
    status: { phase: "Running", podIP: "10.42.0.2", conditions: [{ type: "Ready", status: "False", reason }] },
  });
  expect(backends.groups()).toMatchObject([[{ isReady }]]);
});

test("a pod names each dependency that it waits for, and distrusts stale endpoints of its own node", async () => {
  const clock = virtualClock();
  const directory = mkdtempSync(join(tmpdir(), "revoada-order-"));
  const runtime = new VirtualRuntime("one", clock, { ignoresTerm: () => false, onRun: () => undefined });
  const fixture = new AgentFixture(directory, [runtime], { clock });
  onTestFinished(async () => {
    await Promise.all([fixture[Symbol.asyncDispose](), clock.advanceAsync(1_000)]);
    rmSync(directory, { recursive: true });
  });
  const state = async () => {
    await clock.advanceAsync(3_000);
    const found = (await fixture.pod("web", () => true)).status?.containerStatuses?.[0]?.state;
    return found?.running === undefined ? found?.waiting?.message : "running";
  };
  const expectState = (text: string) => expect.poll(state, { interval: 1, timeout: 30_000 }).toBe(text);
  const put = (apiVersion: string, kind: string, name: string, fields: object) => {
    const metadata = { name, namespace: "default", labels: { "kubernetes.io/service-name": name } };
    return fixture.put({ apiVersion, kind, metadata, ...fields });
  };
  const publish = (name: string, endpoint: object) =>
    put("discovery.k8s.io/v1", "EndpointSlice", name, { endpoints: [{ addresses: ["127.0.0.1"], ...endpoint }] });
  const endJob = (type: string) =>
    put("batch/v1", "Job", "setup", { status: { conditions: [{ type, status: "True" }] } });
  const after = [
    { name: "db", condition: "healthy" },
    { name: "cache", condition: "started" },
    { name: "setup", condition: "completed" },
    { name: "search", condition: "healthy", optional: true },
  ];
  const spec = { containers: [{ name: "main", command: ["serve"] }] };

  await fixture.create("web", spec, { annotations: { [startAfterAnnotation]: JSON.stringify(after) } });
  await expectState("waiting for the Service db, which does not exist");
  await publish("db", { conditions: { ready: true, serving: false } });
  await expectState("waiting for db to be healthy");
  await publish("cache", { nodeName: "one", targetRef: { uid: "cache" }, conditions: { ready: true, serving: false } });
  await publish("db", { conditions: { ready: true, serving: true } });
  await expectState("waiting for cache to start");
  await endJob("Failed");
  await fixture.create("cache", spec, { uid: "cache" });
  await expectState("waiting for the Job setup, which has failed");
  await endJob("Complete");
  // It never comes, and is optional.
  await clock.advanceAsync(120_000);
  await expectState("running");
});
