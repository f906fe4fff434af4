import { jobManifest } from "../src/job/manifest.ts";
import { expect, test } from "vitest";
import { job, second, task } from "./support/jobs.ts";
import { cluster, nodeId } from "./support/simulated.ts";

const changed = (Update: object, group = {}) => job({ Update }, { Count: 3, Tasks: [task("new")], ...group });

test("a rolling update replaces max_parallel allocations at a time, then marks the version stable", async () => {
  const nomad = await cluster("ab", job({}, { Count: 3 }));
  await nomad.run(changed({ MaxParallel: 2 }));
  expect(await nomad.liveValues("JobVersion")).toBe("011");
  await nomad.step();
  expect(await nomad.liveValues("JobVersion")).toBe("111");
  expect(await nomad.get("job/web")).toMatchObject({ Stable: false });
  await nomad.step();
  expect(await nomad.get("job/web")).toMatchObject({ Stable: true });
});

test("canaries run beside the old version and can be promoted only when healthy", async () => {
  const nomad = await cluster("ab", job({}, { Count: 3 }));
  await nomad.run(changed({ Canary: 1 }));
  const { ID } = await nomad.get("job/web/deployment");
  const promote = () => nomad.put(`deployment/promote/${ID}`, { DeploymentID: ID, All: true });
  await expect(promote()).rejects.toThrow("0/1 healthy");
  await nomad.step();
  await nomad.pass(3600);
  expect(await nomad.liveValues("JobVersion")).toBe("0001");
  await promote();
  expect(await nomad.liveValues("JobVersion")).toBe("011");
});

test("a deployment without canaries can be promoted", async () => {
  const nomad = await cluster();
  await nomad.run(changed({ Canary: 1 }));
  const { ID } = await nomad.get("job/web/deployment");
  await nomad.put(`deployment/promote/${ID}`, { DeploymentID: ID, All: true });
  expect((await nomad.get("job/web/deployment")).TaskGroups.g).toMatchObject({ DesiredCanaries: 0, Promoted: true });
});

test("with manual health checks, a failed task makes its allocation unhealthy", async () => {
  const nomad = await cluster("a", changed({ HealthCheck: "manual" }));
  await nomad.report((await nomad.live())[0].ID, "dead", true);
  expect((await nomad.get("job/web/deployment")).TaskGroups.g).toMatchObject({ HealthyAllocs: 0, UnhealthyAllocs: 1 });
});

test("a revert to a stable version is stable at once", async () => {
  const nomad = await cluster("a", job());
  await nomad.run(changed({}));
  await nomad.put("job/web/revert", { JobID: "web", JobVersion: 0 });
  expect(await nomad.get("job/web")).toMatchObject({ Version: 2, Stable: true });
});

test("allocations lost before the promotion are replaced by their own version", async () => {
  const nomad = await cluster("ab", job({}, { Count: 3 }));
  await nomad.run(changed({ Canary: 1 }));
  for (const pod of await nomad.objects("Pod")) await nomad.remove(pod);
  expect((await nomad.get("job/web/summary")).Summary.g).toMatchObject({ Lost: 4, Starting: 4 });
  expect(await nomad.liveValues("JobVersion")).toBe("0001");
});

test("a deployment that misses its progress deadline reverts without touching the old allocations", async () => {
  const nomad = await cluster("ab", job({}, { Count: 3 }));
  const before = await nomad.liveValues("ID");
  await nomad.run(changed({ Canary: 1, AutoRevert: true }));
  await nomad.pass(600);
  expect((await nomad.get("job/web/deployments"))[1].StatusDescription).toBe(
    "Failed due to progress deadline - rolling back to job version 0",
  );
  expect(await nomad.liveValues("ID")).toBe(before);
});

test("an old allocation lost after a failed update is replaced by the old version", async () => {
  const nomad = await cluster("ab", job({}, { Count: 3 }));
  await nomad.run(changed({}));
  await nomad.pass(600);
  for (const pod of await nomad.objects("Pod")) await nomad.remove(pod);
  expect(await nomad.liveValues("JobVersion")).toBe("001");
});

test("a failed allocation is rescheduled on another node with a growing delay", async () => {
  const nomad = await cluster("ab", job());
  for (const delay of [30, 60]) {
    const [failing] = await nomad.live();
    await nomad.report(failing.ID, "dead", true);
    await nomad.pass(delay - 1);
    expect(await nomad.live()).toEqual([]);
    await nomad.pass(1);
    expect(await nomad.liveValues("NodeName")).toBe(failing.NodeName === "a" ? "b" : "a");
  }
});

const rack = "${meta.rack}";
test.each([
  ["a constraint", { Constraints: [{ LTarget: rack, Operand: "<", RTarget: "2" }] }, "aaaa"],
  ["a version range", { Constraints: [{ LTarget: rack, Operand: "version", RTarget: ">= 1.5, < 10" }] }, "bbcc"],
  ["distinct_hosts", { Constraints: [{ Operand: "distinct_hosts" }] }, "abc"],
  ["distinct_property", { Constraints: [{ LTarget: rack, Operand: "distinct_property" }] }, "ab"],
  ["a static port", { Networks: [{ ReservedPorts: [{ Label: "http", Value: 80 }] }] }, "abc"],
  ["a negative affinity", { Affinities: [{ LTarget: rack, Operand: "=", RTarget: "1", Weight: -100 }] }, "bbcc"],
  ["spread targets", { Spreads: [{ Attribute: rack, SpreadTarget: [{ Value: "1", Percent: 75 }] }] }, "aaab"],
])("placement follows %s", async (_, group, nodes) => {
  const nomad = await cluster("abc", job({}, { Count: 4, ...group }));
  expect(await nomad.liveValues("NodeName")).toBe(nodes);
});

test("a job is blocked while a Kubernetes pod holds the capacity, and placed when it is gone", async () => {
  const nomad = await cluster("a");
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "big", uid: "big", namespace: "default" },
    spec: { nodeName: "a", containers: [{ name: "c", resources: { requests: { memory: "64Gi" } } }] },
  };
  await nomad.store(pod);
  const { EvalID } = await nomad.run(job());
  expect((await nomad.get(`evaluation/${EvalID}`)).FailedTGAllocs.g.DimensionExhausted).toEqual({ memory: 1 });
  await nomad.remove(pod);
  expect(await nomad.live()).toHaveLength(1);
  expect(await nomad.get("evaluations?status=blocked")).toEqual([]);
});

test("a job too large for one transaction is placed and stopped completely", async () => {
  const nomad = await cluster();
  await nomad.run(job({}, { Count: 160 }));
  expect(new Set((await nomad.live()).map(({ Name }) => Name)).size).toBe(160);
  await nomad.call("DELETE", "job/web");
  expect(await nomad.live()).toEqual([]);
});

test("a drain migrates one allocation at a time and stops system jobs last", async () => {
  const nomad = await cluster("a", job({}, { Count: 2 }));
  await nomad.run(job({ ID: "system", Type: "system" }));
  await nomad.addNode("b");
  await nomad.put(`node/${nodeId("a")}/drain`, { DrainSpec: { Deadline: 3600 * second } });
  for (const expected of [
    ["ab", "ab"],
    ["bb", "ab"],
    ["bb", "b"],
  ]) {
    expect([await nomad.liveValues("NodeName"), await nomad.liveValues("NodeName", "system")]).toEqual(expected);
    await nomad.step();
  }
  expect(await nomad.get(`node/${nodeId("a")}`)).toMatchObject({ Drain: false, SchedulingEligibility: "ineligible" });
  expect((await nomad.objects("Node"))[0].spec.unschedulable).toBe(true);
});

test("a system job is updated one node per stagger", async () => {
  const nomad = await cluster("ab", job({ Type: "system" }));
  await nomad.run({ ...changed({ Stagger: 20 * second }, { Count: 1 }), Type: "system" });
  expect(await nomad.liveValues("JobVersion")).toBe("01");
  await nomad.pass(20);
  expect(await nomad.liveValues("JobVersion")).toBe("11");
});

test.each([
  [false, 2],
  [true, 1],
])("a periodic job with prohibit_overlap %s has %i children after two launches", async (ProhibitOverlap, Running) => {
  const nomad = await cluster("a");
  await nomad.run(job({ Type: "batch", Periodic: { Spec: "* * * * *", ProhibitOverlap } }));
  await nomad.pass(60);
  await nomad.pass(60);
  expect((await nomad.get("job/web/summary")).Children).toMatchObject({ Running });
});

test("a finished batch job is not run again, and all its records are collected after four hours", async () => {
  const nomad = await cluster("a");
  const count = async () => (await nomad.context.objects.list({})).items.length;
  const before = await count();
  await nomad.run(job({ Type: "batch" }));
  await nomad.report(await nomad.liveValues("ID"), "dead");
  await nomad.pass(2 * 3600);
  expect(await nomad.get("allocations")).toMatchObject([{ ClientStatus: "complete" }]);
  await nomad.pass(2 * 3600);
  expect(await count()).toBe(before);
});

test("a stored Job object is registered, refused when it turns invalid, and purged when deleted", async () => {
  const nomad = await cluster("a");
  const manifest = jobManifest(job());
  await nomad.store(manifest);
  expect(await nomad.objects("Job")).toMatchObject([{ status: { phase: "running", version: 0 } }]);
  await nomad.store({ ...manifest, spec: job({ Type: "batch" }) });
  expect((await nomad.objects("Job"))[0].status).toMatchObject({
    phase: "refused",
    message: expect.stringContaining("cannot update job from type"),
  });
  expect(await nomad.live()).toHaveLength(1);
  await nomad.remove(manifest);
  expect([await nomad.get("jobs"), await nomad.live()]).toEqual([[], []]);
});

test("a periodic job that was submitted and launched a month ahead goes on", async () => {
  const nomad = await cluster();
  nomad.clock.jumpWall(30 * 86_400_000);
  await nomad.run(job({ Type: "batch", Periodic: { Spec: "* * * * *" } }));
  await nomad.pass(60);
  nomad.clock.jumpWall(-30 * 86_400_000);
  await nomad.pass(60);
  await nomad.pass(60);
  expect(await nomad.get("jobs?prefix=web/periodic")).toHaveLength(2);
});

test("an allocation that failed a month ahead is rescheduled after its delay", async () => {
  const nomad = await cluster("a", job());
  await nomad.step();
  const [{ ID }] = await nomad.live();
  nomad.clock.jumpWall(30 * 86_400_000);
  await nomad.report(ID, "dead", true);
  nomad.clock.jumpWall(-30 * 86_400_000);
  await nomad.pass(31);
  await nomad.pass(31);
  expect((await nomad.get(`allocation/${ID}`)).NextAllocation).toMatch(/-/);
});
