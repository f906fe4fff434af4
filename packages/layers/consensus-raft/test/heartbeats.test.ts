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

const tolerant = { stallToleranceMs: 10 * T };

/** The number of heartbeats that node 2 receives in 10 T without proposals. */
function idleHeartbeats(world: TestCluster): number {
  world.run(2 * T, 1);
  world.delivered = [];
  world.run(10 * T, 1);
  return world.delivered.filter(({ type, to }) => type === "heartbeat" && to === nodeId(2)).length;
}

test.each([
  ["a long stall tolerance", 15, tolerant],
  ["a short stall tolerance", 25, { stallToleranceMs: 4 * T }],
  ["no stall tolerance", 50, {}],
  ["lease reads", 50, { ...tolerant, leaseReads: { marginMs: T / 10 } }],
])("an idle leader with %s sends %i heartbeats in ten election timeouts", (_, count, options) => {
  expect(idleHeartbeats(elected(options))).toBe(count);
});

test("after a read, the next heartbeat of an idle leader is due at a multiple of the interval", () => {
  const world = elected({ stallToleranceMs: 5 * T });
  world.run(2 * T + 7, 1);
  world.node(1).step({ type: "read", id: 1 });
  expect(world.node(1).core.wakeMs % (T / 2)).toBe(0);
});

test("an idle leader sends heartbeats at the full rate while a follower is silent", () => {
  const world = elected(tolerant);
  world.passes = ({ from }) => from !== nodeId(3);
  expect(idleHeartbeats(world)).toBe(50);
});

test("an idle leader sends heartbeats at the full rate while a follower lacks an entry", () => {
  const world = elected(tolerant);
  world.passes = ({ type, to }) => type !== "append" || to !== nodeId(3);
  world.propose(1, "command");
  expect(idleHeartbeats(world)).toBe(50);
});

test("an idle leader whose connections close at any moment between two heartbeats keeps leading", () => {
  for (let afterMs = 0; afterMs < T; afterMs += 5) {
    const world = elected(tolerant);
    world.run(2 * T + afterMs, 1);
    for (const peer of [2, 3]) {
      world.node(1).step({ type: "link-lost", peer: nodeId(peer) });
      world.node(peer).step({ type: "link-lost", peer: nodeId(1) });
    }
    world.delivered = [];
    world.run(T / 5, 1);
    expect(world.delivered.map(({ type }) => type)).toContain("heartbeat");
    world.run(2 * T, 1);
    expect(world.leaders()).toEqual([1]);
  }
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
