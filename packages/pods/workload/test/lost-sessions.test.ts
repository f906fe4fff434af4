import type { MembershipView } from "@revoada/fabric";
import type { Pod } from "@revoada/workload/objects";
import { expect, test, vi } from "vitest";
import { agentStartedKey } from "../src/contract/lost-session.ts";
import { conditionOf } from "../src/helpers/conditions.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import type { Node } from "../src/types/core.ts";
import { deployment, statefulSet, TestCluster } from "./support.ts";

const names = ["a", "b", "c"];

/** Three nodes with agents and sessions. */
async function setUp() {
  const cluster = new TestCluster(names.map((name) => ({ name })));
  await cluster.register();
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(1_000);
  for (const name of names) {
    cluster.nodes.set(name, { facts: { [agentStartedKey]: "1" } });
    await cluster.openSession(name);
  }
  cluster.runAgents();
  await cluster.clock.advanceAsync(1_000);
  /** The reason of a Node's `Ready` condition after some time. */
  const reasonAfter = async (durationMs: number, name = "a") => {
    await cluster.clock.advanceAsync(durationMs);
    return conditionOf((await cluster.get<Node>({ kind: "Node", name }))?.status?.conditions, "Ready")?.reason;
  };
  const places = async () => (await cluster.list<Pod>("Pod")).filter(isPodActive).map(({ spec }) => spec.nodeName);
  return Object.assign(cluster, { reasonAfter, places });
}

test.each([deployment("web", 1), statefulSet(1)])(
  "a $kind leaves a live node five seconds after its session has ended",
  async (object) => {
    await using cluster = await setUp();
    await cluster.apply(object);
    await cluster.clock.advanceAsync(1_000);
    const [home = ""] = await cluster.places();
    await cluster.endSession(home);
    expect(await cluster.reasonAfter(4_900, home)).toBe("NodeAlive");
    expect(await cluster.places()).toEqual([home]);
    expect(await cluster.reasonAfter(1_000, home)).toBe("SessionEnded");
    expect(await cluster.places()).toEqual([expect.not.stringMatching(home)]);
  },
);

test("a node without a session gets no pods, also from the next holder of the duty, until it has one again", async () => {
  await using cluster = await setUp();
  await cluster.endSession("a");
  await cluster.clock.advanceAsync(6_000);
  await cluster.takeDuty();
  await cluster.apply(deployment("web", 6));
  expect(await cluster.reasonAfter(1_000)).toBe("SessionEnded");
  expect(new Set(await cluster.places())).toEqual(new Set(["b", "c"]));
  await cluster.openSession("a");
  expect(await cluster.reasonAfter(100)).toBe("NodeAlive");
});

test("a pod that cannot move stays ready while it runs, and not if it needs the session", async () => {
  await using cluster = await setUp();
  const pod = { nodeSelector: { "kubernetes.io/hostname": "a" } };
  await cluster.apply(deployment("db", 1, { pod, strategy: { type: "Recreate" } }));
  await cluster.apply(deployment("web", 1, { pod }));
  await cluster.clock.advanceAsync(1_000);
  await cluster.endSession("a");
  await cluster.clock.advanceAsync(6_000);
  const pods = await cluster.list<Pod>("Pod");
  const readyOf = (app: string) =>
    conditionOf(pods.find(({ metadata }) => metadata.labels?.["app"] === app)?.status?.conditions, "Ready");
  expect(readyOf("web")).toMatchObject({ status: "True" });
  // These agents take no patience.
  expect(readyOf("db")).toMatchObject({
    status: "False",
    message: "node a has lost its session; no other node can run the pod",
  });
});

test("a daemon that crashes after each start of its agent is lost after 80 s", async () => {
  await using cluster = await setUp();
  await cluster.endSession("a");
  for (let crash = 0; crash < 19; crash += 1)
    for (const facts of [{}, { [agentStartedKey]: "1" }]) {
      cluster.nodes.set("a", { facts });
      expect(await cluster.reasonAfter(2_000)).toBe("NodeAlive");
    }
  cluster.nodes.set("a", { facts: {} });
  expect(await cluster.reasonAfter(5_000)).toBe("SessionEnded");
});

test("a daemon whose agent has not started gets more than a minute", async () => {
  await using cluster = await setUp();
  cluster.nodes.set("a", { facts: {} });
  await cluster.endSession("a");
  expect(await cluster.reasonAfter(70_000)).toBe("NodeAlive");
  expect(await cluster.reasonAfter(6_000)).toBe("SessionEnded");
});

test("a node that never asked for a session is not lost", async () => {
  await using other = new TestCluster([{ name: "a" }, { name: "b" }]);
  await other.register();
  await other.takeDuty();
  await other.clock.advanceAsync(1_000);
  await other.openSession("b");
  await other.clock.advanceAsync(200_000);
  expect((await other.get<Node>({ kind: "Node", name: "a" }))?.spec?.taints).toBeUndefined();
});

test("a node without a runtime is not lost", async () => {
  await using cluster = await setUp();
  await cluster.register([]);
  await cluster.endSession("a");
  expect(await cluster.reasonAfter(200_000)).toBe("NodeAlive");
});

test("while no node has a session, none is lost, and each gets its time afterwards", async () => {
  await using cluster = await setUp();
  for (const name of names) await cluster.endSession(name);
  expect(await cluster.reasonAfter(60_000)).toBe("NodeAlive");
  await cluster.openSession("b");
  expect(await cluster.reasonAfter(4_900)).toBe("NodeAlive");
  expect(await cluster.reasonAfter(200)).toBe("SessionEnded");
});

test("while the controllers' node hears no other, none is lost", async () => {
  await using cluster = await setUp();
  const suspects = new Map(["a", "b"].map((name) => [cluster.nodes.idOf(name), { status: "suspect" }]));
  const view = { self: cluster.nodes.idOf("c"), members: suspects } as unknown as MembershipView;
  vi.spyOn(cluster.nodes, "membership").mockReturnValue(view);
  for (const name of ["a", "b"]) await cluster.endSession(name);
  expect(await cluster.reasonAfter(60_000)).toBe("NodeAlive");
});

test("a new leader gives a node its time again", async () => {
  await using cluster = await setUp();
  await cluster.endSession("a");
  await cluster.clock.advanceAsync(4_000);
  vi.spyOn(cluster.nodes, "leader").mockReturnValue(cluster.nodes.idOf("b") as never);
  cluster.nodes.set("b", {});
  expect(await cluster.reasonAfter(4_900)).toBe("NodeAlive");
  expect(await cluster.reasonAfter(200)).toBe("SessionEnded");
});
