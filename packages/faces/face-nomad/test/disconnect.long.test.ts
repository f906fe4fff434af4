import { describe, expect, test } from "vitest";
import { job, second, task } from "./support/jobs.ts";
import { cluster, nodeId, type Simulated } from "./support/simulated.ts";

const unreachable = "node.kubernetes.io/unreachable";
const onlyOnA = { Constraints: [{ LTarget: "${node.unique.name}", Operand: "=", RTarget: "a" }] };
const once = { ReschedulePolicy: { Attempts: 0, Unlimited: false } };

/** Runs a job on node `a`, then adds `b`. */
async function onA(fields = {}, group = {}) {
  const nomad = await cluster("a", job(fields, group));
  await nomad.addNode("b");
  await nomad.step();
  const [{ ID }] = await nomad.get(`node/${nodeId("a")}/allocations`);
  return { nomad, ID: ID as string };
}

const podsOn = async (nomad: Simulated, name: string) =>
  (await nomad.objects("Pod")).filter(({ spec }) => spec.nodeName === name);

/** Writes what the cluster's controllers do for a node. */
async function setNode(nomad: Simulated, name: string, reason: "NodeAlive" | "NodeRestarting" | "NodeStatusUnknown") {
  const node = (await nomad.objects("Node")).find(({ metadata }) => metadata.name === name);
  const taints = reason === "NodeStatusUnknown" ? [{ key: unreachable, effect: "NoSchedule" }] : [];
  const conditions = [{ type: "Ready", status: reason === "NodeAlive" ? "True" : "Unknown", reason }];
  await nomad.store({ ...node, spec: { ...node.spec, taints }, status: { ...node.status, conditions } });
}

async function setPods(nomad: Simulated, name: string, reason?: string) {
  const conditions = [{ type: "Ready", status: reason === undefined ? "True" : "False", reason }];
  for (const pod of await podsOn(nomad, name)) await nomad.store({ ...pod, status: { ...pod.status, conditions } });
}

async function lose(nomad: Simulated, name = "a", reason = "NodeLost") {
  await setNode(nomad, name, "NodeStatusUnknown");
  await setPods(nomad, name, reason);
}

async function recover(nomad: Simulated, name = "a") {
  await setNode(nomad, name, "NodeAlive");
  await setPods(nomad, name);
}

async function removeNode(nomad: Simulated, name = "a") {
  for (const pod of await podsOn(nomad, name)) await nomad.remove(pod);
  await nomad.remove((await nomad.objects("Node")).find(({ metadata }) => metadata.name === name));
}

/** Node, desired status and client status of every allocation. */
async function states(nomad: Simulated) {
  const all: any[] = await nomad.get("job/web/allocations");
  return all.map((one) => `${one.NodeName} ${one.DesiredStatus} ${one.ClientStatus}`).sort();
}

const nodeStatus = async (nomad: Simulated) => (await nomad.get(`node/${nodeId("a")}`)).Status;
const idOn = async (nomad: Simulated, name: string) => (await nomad.get(`node/${nodeId(name)}/allocations`))[0].ID;

describe("without a disconnect block", () => {
  test("an allocation of a lost node is lost and replaced at once, and its pod deleted", async () => {
    const { nomad } = await onA();
    await lose(nomad);
    expect(await states(nomad)).toEqual(["a stop lost", "b run pending"]);
    expect([await nodeStatus(nomad), await podsOn(nomad, "a")]).toEqual(["down", []]);
  });

  test.each([
    ["a constraint", {}, onlyOnA],
    [
      "a host port that is taken elsewhere",
      {},
      { Count: 2, Networks: [{ ReservedPorts: [{ Label: "p", Value: 80 }] }] },
    ],
    ["a system job", { Type: "system" }, {}],
    ["a sysbatch job", { Type: "sysbatch" }, {}],
    ["a batch job without reschedule attempts", { Type: "batch" }, once],
  ])(
    "an allocation that %s keeps from moving is unknown, and continues when its node returns",
    async (_, fields, group) => {
      const { nomad } = await onA(fields, group);
      const before = await states(nomad);
      await lose(nomad);
      await nomad.pass(24 * 3600);
      expect(await states(nomad)).toEqual(["a run unknown", ...before.slice(1)]);
      expect((await nomad.get("job/web/summary")).Summary.g).toMatchObject({ Unknown: 1, Lost: 0 });
      await recover(nomad);
      expect(await states(nomad)).toEqual(before);
      expect(await nomad.get("evaluations?status=blocked")).toEqual([]);
    },
  );

  test("an unknown allocation is replaced once another node can take it", async () => {
    const nomad = await cluster("a", job());
    await lose(nomad);
    expect(await states(nomad)).toEqual(["a run unknown"]);
    await nomad.addNode("b");
    expect(await states(nomad)).toEqual(["a stop lost", "b run pending"]);
  });

  test("only as many allocations are given up as fit elsewhere", async () => {
    const Tasks = [task("", { Resources: { CPU: 100, MemoryMB: 30_000 } })];
    const { nomad } = await onA({}, { Count: 3, Tasks });
    await lose(nomad);
    expect(await states(nomad)).toEqual(["a run unknown", "a stop lost", "b run pending", "b run running"]);
  });

  test("an allocation is not replaced between the return of its node and its first report", async () => {
    const nomad = await cluster("a", job());
    await lose(nomad);
    await setNode(nomad, "a", "NodeAlive");
    await nomad.addNode("b");
    expect(await states(nomad)).toEqual(["a run unknown"]);
  });

  test("a batch allocation without reschedule attempts is not run again after its node is removed, until it is stopped", async () => {
    const { nomad, ID } = await onA({ Type: "batch" }, once);
    await lose(nomad);
    expect((await nomad.get(`allocation/${ID}`)).ClientDescription).toContain("revoada node remove a --gone");
    await removeNode(nomad);
    expect([await states(nomad), (await nomad.get("job/web")).Status]).toEqual([["a run lost"], "dead"]);
    await nomad.put(`allocation/${ID}/stop`);
    expect(await states(nomad)).toEqual(["a stop lost", "b run pending"]);
  });

  test("a batch allocation without reschedule attempts is not run again if its pod vanishes from a ready node", async () => {
    const { nomad } = await onA({ Type: "batch" }, once);
    await nomad.remove((await nomad.objects("Pod"))[0]);
    expect(await states(nomad)).toEqual(["a run lost"]);
  });

  test("stopping the job gives up its unknown allocations", async () => {
    const { nomad } = await onA({}, onlyOnA);
    await lose(nomad);
    await nomad.call("DELETE", "job/web");
    expect([await states(nomad), await nomad.objects("Pod")]).toEqual([["a stop lost"], []]);
  });

  test("a pod of an earlier release gets the toleration and is otherwise unchanged", async () => {
    const { nomad } = await onA();
    const [pod] = await nomad.objects("Pod");
    expect(pod.spec.tolerations).toEqual([{ key: unreachable, operator: "Exists", effect: "NoExecute" }]);
    await nomad.store({ ...pod, spec: { ...pod.spec, tolerations: [] } });
    expect(await nomad.objects("Pod")).toMatchObject([{ metadata: { uid: pod.metadata.uid }, spec: pod.spec }]);
  });
});

describe("a restarting node", () => {
  const Services = [{ Name: "web", Provider: "nomad", PortLabel: "80" }];

  test.each(["service", "system"])("stays ready, and keeps the allocations and services of a %s job", async (Type) => {
    const { nomad } = await onA({ Type }, { Services });
    const before = [await states(nomad), await nomad.get("service/web")];
    await setNode(nomad, "a", "NodeRestarting");
    await nomad.pass(30);
    expect([await states(nomad), await nomad.get("service/web")]).toEqual(before);
    expect(await nodeStatus(nomad)).toBe("ready");
  });

  test("gets new allocations only once it is back", async () => {
    const nomad = await cluster("a");
    await setNode(nomad, "a", "NodeRestarting");
    await nomad.run(job());
    expect(await states(nomad)).toEqual([]);
    await setNode(nomad, "a", "NodeAlive");
    expect(await states(nomad)).toEqual(["a run pending"]);
  });

  test.each([
    ["succeeds if it then reports a running task", true, "successful"],
    ["fails if it then reports nothing", false, "failed"],
  ])("holds the deadlines of a deployment, which %s", async (_, reports, Status) => {
    const nomad = await cluster("a");
    const Update = { MinHealthyTime: 5 * second, HealthyDeadline: 12 * second, ProgressDeadline: 15 * second };
    await nomad.run(job({ Update }));
    await setNode(nomad, "a", "NodeRestarting");
    await nomad.pass(30);
    await setNode(nomad, "a", "NodeAlive");
    expect(await nomad.get("job/web/deployment")).toMatchObject({ Status: "running" });
    if (reports) await nomad.step();
    await nomad.pass(15);
    expect(await nomad.get("job/web/deployment")).toMatchObject({ Status });
  });
});

describe("lost_after", () => {
  const waiting = (Disconnect = {}, group = {}) => ({
    Disconnect: { LostAfter: 600 * second, ...Disconnect },
    ...group,
  });

  /** The original is unknown on `a`, and its replacement runs on `b`. */
  async function replaced(Disconnect = {}, fields = {}, group = {}) {
    const { nomad, ID } = await onA(fields, waiting(Disconnect, group));
    await lose(nomad);
    await nomad.pass(30);
    const replacement = await idOn(nomad, "b");
    await nomad.report(replacement, "running");
    return { nomad, ID, replacement };
  }

  test.each([
    ["lost_after", waiting()],
    ["max_client_disconnect", { MaxClientDisconnect: 600 * second }],
  ])(
    "with %s an allocation is unknown, gets a replacement after the reschedule delay, and is lost in the end",
    async (_, group) => {
      const { nomad, ID } = await onA({}, group);
      await lose(nomad);
      await nomad.pass(29);
      expect([await states(nomad), await nodeStatus(nomad)]).toEqual([["a run unknown"], "disconnected"]);
      await nomad.pass(1);
      expect(await nomad.live()).toMatchObject([{ RescheduleTracker: { Events: [{ PrevAllocID: ID }] } }]);
      await nomad.report(await idOn(nomad, "b"), "running");
      await nomad.pass(569);
      expect(await states(nomad)).toEqual(["a run unknown", "b run running"]);
      await nomad.pass(1);
      expect([await states(nomad), await nodeStatus(nomad)]).toEqual([["a stop lost", "b run running"], "down"]);
      expect(await podsOn(nomad, "a")).toEqual([]);
    },
  );

  test("a return before the reschedule delay cancels the replacement, and registers the services again", async () => {
    const { nomad } = await onA({}, waiting({}, { Services: [{ Name: "web", Provider: "nomad", PortLabel: "80" }] }));
    await lose(nomad);
    expect(await nomad.get("service/web")).toEqual([]);
    expect(await nomad.get("evaluations?status=pending")).toHaveLength(1);
    await recover(nomad);
    expect(await nomad.get("evaluations?status=pending")).toEqual([]);
    await nomad.pass(3600);
    expect([await states(nomad), await nodeStatus(nomad)]).toEqual([["a run running"], "ready"]);
    expect(await nomad.get("service/web")).toHaveLength(1);
  });

  test("a second outage gets the whole time again", async () => {
    const { nomad } = await onA({}, waiting({ Replace: false }));
    for (let outage = 0; outage < 2; outage += 1) {
      await lose(nomad);
      await nomad.pass(400);
      await recover(nomad);
    }
    expect(await states(nomad)).toEqual(["a run running"]);
  });

  test.each([
    ["replace = false", waiting({ Replace: false })],
    ["no reschedule attempts", waiting({}, once)],
  ])("with %s the replacement waits until the allocation is lost", async (_, group) => {
    const { nomad } = await onA({}, group);
    await lose(nomad);
    await nomad.pass(599);
    expect(await states(nomad)).toEqual(["a run unknown"]);
    await nomad.pass(1);
    expect(await states(nomad)).toEqual(["a stop lost", "b run pending"]);
  });

  test("a sysbatch allocation that was lost does not run again when its node returns", async () => {
    const { nomad } = await onA({ Type: "sysbatch" }, waiting({}, onlyOnA));
    await lose(nomad);
    await nomad.pass(600);
    await recover(nomad);
    expect(await states(nomad)).toEqual(["a run lost"]);
  });

  const keptOriginal = ["a run running", "b stop running"];
  const keptReplacement = ["a stop running", "b run running"];
  const prefers = (RTarget: string) => ({ Affinities: [{ LTarget: "${node.unique.name}", Operand: "=", RTarget }] });

  test.each([
    ["keep_original", prefers("b"), keptOriginal],
    ["keep_replacement", prefers("a"), keptReplacement],
    ["best_score", prefers("b"), keptReplacement],
    ["best_score", prefers("a"), keptOriginal],
    ["best_score", {}, keptOriginal],
  ])("%s with %j leaves %j", async (Reconcile, group, expected) => {
    const { nomad } = await replaced({ Reconcile }, {}, group);
    await recover(nomad);
    expect(await states(nomad)).toEqual(expected);
  });

  test("best_score keeps a running original rather than a better replacement that has not started", async () => {
    const { nomad, replacement } = await replaced({}, {}, prefers("b"));
    await nomad.report(replacement, "pending");
    await recover(nomad);
    expect(await states(nomad)).toEqual(["a run running", "b stop pending"]);
  });

  test.each([
    ["2030-01-01T10:00:00Z", keptOriginal],
    ["2030-01-01T12:00:00Z", keptReplacement],
  ])("longest_running with an original that last started at %s leaves %j", async (StartedAt, expected) => {
    const { nomad, ID, replacement } = await replaced({ Reconcile: "longest_running" });
    await nomad.report(replacement, "running", false, "2030-01-01T11:00:00Z");
    await nomad.report(ID, "running", false, StartedAt);
    await recover(nomad);
    expect(await states(nomad)).toEqual(expected);
  });

  test("an original that failed meanwhile leaves the replacement running", async () => {
    const { nomad, ID } = await replaced({ Reconcile: "keep_original" });
    await nomad.report(ID, "dead", true);
    await recover(nomad);
    expect(await states(nomad)).toEqual(["a stop failed", "b run running"]);
  });

  test("a batch allocation that completed meanwhile stops its replacement", async () => {
    const { nomad, ID } = await replaced({}, { Type: "batch" });
    await nomad.report(ID, "dead");
    await recover(nomad);
    expect(await states(nomad)).toEqual(["a run complete", "b stop running"]);
  });

  test("a replacement of a newer version wins over keep_original", async () => {
    const { nomad } = await replaced({ Reconcile: "keep_original" });
    await nomad.run(job({ Priority: 60 }, waiting({ Reconcile: "keep_original" })));
    await recover(nomad);
    expect(await states(nomad)).toEqual(keptReplacement);
  });

  test("an original wins over keep_replacement if the replacement is unknown itself", async () => {
    const { nomad } = await replaced({ Reconcile: "keep_replacement" });
    await lose(nomad, "b");
    await recover(nomad);
    expect(await states(nomad)).toEqual(["a run running", "b stop lost"]);
  });

  test("the allocation that follows a kept original names it as its predecessor", async () => {
    const { nomad, ID } = await replaced({ Reconcile: "keep_original" });
    await recover(nomad);
    await nomad.put(`allocation/${ID}/stop`);
    const [next] = await nomad.live();
    expect(await nomad.get(`allocation/${next.ID}`)).toMatchObject({ PreviousAllocation: ID });
  });

  test("alloc stop on an unknown allocation that has a replacement adds no other", async () => {
    const { nomad, ID } = await replaced();
    await nomad.put(`allocation/${ID}/stop`);
    expect(await states(nomad)).toEqual(["a stop lost", "b run running"]);
  });
});

describe.each([
  ["replace = false", { Disconnect: { Replace: false } }],
  ["prevent_reschedule_on_lost", { PreventRescheduleOnLost: true, MaxClientDisconnect: 60 * second }],
])("with %s", (_setting, group) => {
  test.each([
    ["it is stopped", (nomad: Simulated, ID: string) => nomad.put(`allocation/${ID}/stop`)],
    ["its node is removed", (nomad: Simulated) => removeNode(nomad)],
  ])("an allocation is not replaced, even by an update, until %s", async (_, release) => {
    const { nomad, ID } = await onA({}, group);
    await lose(nomad);
    await nomad.pass(24 * 3600);
    await nomad.run(job({}, { ...group, Tasks: [task("new")] }));
    expect([await states(nomad), await nodeStatus(nomad)]).toEqual([["a run unknown"], "down"]);
    await release(nomad, ID);
    expect(await states(nomad)).toEqual(["a stop lost", "b run pending"]);
  });
});

describe("stop_on_client_after", () => {
  const stopping = { Disconnect: { StopOnClientAfter: 90 * second } };

  test.each([stopping, { StopAfterClientDisconnect: 90 * second }])(
    "with %j the pod is a singleton, and is replaced only after the cluster has deleted it",
    async (group) => {
      const { nomad } = await onA({}, group);
      await lose(nomad, "a", "WaitingForSessionEnd");
      await nomad.pass(3600);
      const [pod] = await nomad.objects("Pod");
      expect(pod.metadata.annotations["revoada.dev/singleton"]).toBe("true");
      expect(pod.spec.tolerations).toMatchObject([{ key: unreachable, tolerationSeconds: 90 }]);
      expect(await states(nomad)).toEqual(["a run unknown"]);
      await nomad.remove(pod);
      expect(await states(nomad)).toEqual(["a stop lost", "b run pending"]);
    },
  );

  test("alloc stop leaves the pod, for which the replacement waits", async () => {
    const { nomad, ID } = await onA({}, stopping);
    await lose(nomad, "a", "WaitingForSessionEnd");
    await nomad.put(`allocation/${ID}/stop`);
    expect(await states(nomad)).toEqual(["a stop unknown", "b run pending"]);
    expect(await podsOn(nomad, "a")).toHaveLength(1);
  });

  test("with replace = false the replacement waits for the node", async () => {
    const { nomad } = await onA({}, { Disconnect: { ...stopping.Disconnect, Replace: false } });
    await lose(nomad, "a", "WaitingForSessionEnd");
    await nomad.remove((await nomad.objects("Pod"))[0]);
    expect(await states(nomad)).toEqual(["a run unknown"]);
    await recover(nomad);
    expect(await nomad.live()).toHaveLength(1);
  });
});

describe("the specification", () => {
  test("gets Nomad's defaults, and a job without the settings is stored as before", async () => {
    const nomad = await cluster("a", job());
    expect((await nomad.get("job/web")).TaskGroups[0]).not.toHaveProperty("PreventRescheduleOnLost");
    await nomad.run(job({}, { Disconnect: {} }));
    const stored = await nomad.get("job/web");
    expect(stored.TaskGroups[0].Disconnect).toEqual({
      LostAfter: 0,
      StopOnClientAfter: null,
      Replace: true,
      Reconcile: "best_score",
    });
    await nomad.run(stored);
    expect(await nomad.get("job/web")).toMatchObject({ Version: 1 });
  });

  test.each([
    ["LostAfter", "InPlaceUpdate"],
    ["StopOnClientAfter", "DestructiveUpdate"],
  ])("shows a new %s in a plan, as an %s", async (Name, kind) => {
    const nomad = await cluster("a", job());
    const Job = job({}, { Disconnect: { [Name]: second } });
    const [group] = (await nomad.put("job/web/plan", { Job, Diff: true })).Diff.TaskGroups;
    expect(group.Objects).toMatchObject([{ Name: "Disconnect", Type: "Added" }]);
    expect(group.Objects[0].Fields).toContainEqual(expect.objectContaining({ Name, New: "1000000000" }));
    const { DesiredTGUpdates } = (await nomad.put("job/web/plan", { Job })).Annotations;
    expect(DesiredTGUpdates.g).toMatchObject({ [kind]: 1 });
  });

  test.each([
    [{ Disconnect: { LostAfter: -1 } }, "service", "lost_after cannot be a negative duration"],
    [{ Disconnect: { LostAfter: "1h" } }, "service", "Disconnect.LostAfter: expected an integer"],
    [{ Disconnect: { StopOnClientAfter: -1 } }, "service", "stop_after cannot be a negative duration"],
    [{ Disconnect: { StopOnClientAfter: 1 } }, "system", "only be used with service or batch"],
    [{ Disconnect: { LostAfter: 1, StopOnClientAfter: 1 } }, "service", "both lost_after and stop_after"],
    [{ Disconnect: { LostAfter: 1 }, StopAfterClientDisconnect: 1 }, "service", "both lost_after and stop_after"],
    [{ Disconnect: { Reconcile: "newest" } }, "service", "reconcile option is invalid: newest"],
    [{ MaxClientDisconnect: -1 }, "service", "max_client_disconnect cannot be negative"],
    [{ StopAfterClientDisconnect: -1 }, "service", "must be a positive value"],
    [{ StopAfterClientDisconnect: 1 }, "sysbatch", "only be set in batch and service jobs"],
    [{ MaxClientDisconnect: 1, StopAfterClientDisconnect: 1 }, "service", "both max_client_disconnect and stop_after"],
    [{ MaxClientDisconnect: 1, PreventRescheduleOnLost: true }, "batch", "reschedule.attempts > 0"],
    [{ MaxClientDisconnect: 1, Disconnect: { LostAfter: 1 } }, "service", "both lost_after and max_client_disconnect"],
    [{ StopAfterClientDisconnect: 1, Disconnect: { StopOnClientAfter: 1 } }, "service", "and stop_on_client_after"],
    [{ PreventRescheduleOnLost: true, Disconnect: {} }, "service", "both prevent_reschedule_on_lost and replace"],
  ])("refuses %j in a %s job", async (group, Type, message) => {
    const nomad = await cluster("a");
    await expect(nomad.run(job({ Type }, group))).rejects.toThrow(message);
  });
});
