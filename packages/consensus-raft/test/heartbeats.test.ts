import { expect, test } from "vitest";
import { electionTimeoutMs as T, nodeId, TestCluster, type NodeOptions } from "./support/cluster.ts";

/** Proposes every T/20 for 5 T. Returns the number of heartbeats that node 2 received meanwhile. */
function heartbeatsUnderLoad(world: TestCluster): number {
  world.delivered = [];
  for (let at = 0; at < 100; at++) {
    world.propose(1, `command ${at}`);
    world.run(T / 20, T / 20);
  }
  return world.delivered.filter(({ type, to }) => type === "heartbeat" && to === nodeId(2)).length;
}

function elected(options: NodeOptions = {}): TestCluster {
  const world = new TestCluster([1, 2, 3], () => options);
  world.elect(1);
  return world;
}

test("acknowledged appends replace heartbeats, which resume one interval after the last", () => {
  const world = elected();
  expect(heartbeatsUnderLoad(world)).toBe(0);
  world.delivered = [];
  world.run(T / 5 - T / 20, T / 20);
  expect(world.delivered.filter(({ type }) => type === "heartbeat")).toHaveLength(2);
  expect(world.leaders()).toEqual([1]);
});

test("heartbeats continue under load while a follower acknowledges nothing", () => {
  const world = elected();
  world.passes = ({ type, from }) => type !== "append-response" || from !== nodeId(3);
  expect(heartbeatsUnderLoad(world)).toBeGreaterThanOrEqual(24);
});

test("heartbeats continue under load with lease reads", () => {
  const world = elected({ leaseReads: { marginMs: T / 10 } });
  expect(heartbeatsUnderLoad(world)).toBeGreaterThanOrEqual(24);
});

test("a read whose round was lost completes under load", () => {
  const world = elected();
  heartbeatsUnderLoad(world);
  const leader = world.node(1);
  leader.step({ type: "read", id: 7 });
  leader.takeSent();
  heartbeatsUnderLoad(world);
  expect(leader.effects.filter(({ type }) => type === "read-ready")).toMatchObject([{ ids: [7] }]);
});
