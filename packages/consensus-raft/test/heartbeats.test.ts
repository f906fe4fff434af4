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

/** Reads at the leader. Returns the nodes that received a heartbeat for it. */
function askedFor(world: TestCluster, id: number): string[] {
  world.delivered = [];
  world.node(1).step({ type: "read", id });
  world.settle();
  return world.delivered.filter(({ type }) => type === "heartbeat").map(({ to }) => to);
}

function readyIds(world: TestCluster): number[] {
  return world.node(1).effects.flatMap((effect) => (effect.type === "read-ready" ? effect.ids : []));
}

test("reads in quick succession ask only the quorum that confirmed the last one", () => {
  const world = elected();
  expect(askedFor(world, 1)).toEqual([nodeId(2), nodeId(3)]);
  expect(askedFor(world, 2)).toEqual([nodeId(2)]);
  world.run(10, 1);
  expect(askedFor(world, 3)).toEqual([nodeId(2), nodeId(3)]);
  expect(readyIds(world)).toEqual([1, 2, 3]);
});

test("a read whose quorum is silent is confirmed by the other follower after 5 ms", () => {
  const world = elected();
  askedFor(world, 1);
  world.passes = ({ from }) => from !== nodeId(2);
  askedFor(world, 2);
  world.run(4, 1);
  expect(readyIds(world)).toEqual([1]);
  world.run(1, 1);
  expect(readyIds(world)).toEqual([1, 2]);
});
