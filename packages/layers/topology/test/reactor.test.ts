import { type NodeId, prescribedDatacenter, prescribedHomelab, prescribedSolo, replicasOf } from "@revoada/fabric";
import { cluster3mnw, meshAllPeers, pair, phalanx, quorum, quorum3m, shapedTopology, solo } from "@revoada/topology";
import { describe, expect, test } from "vitest";
import { FormationModel, modelNode as nodeId } from "@revoada/topology/testing";

function formed(topology = cluster3mnw(), nodes = 5, limits = {}): FormationModel {
  const world = new FormationModel({ topology, strategy: prescribedHomelab(), limits });
  for (let n = 2; n <= nodes; n += 1) world.admit(n);
  world.settle();
  return world;
}

describe("the first shape", () => {
  test("waits until minNodes are there, and the founder stays bootstrap", () => {
    const world = new FormationModel({ topology: cluster3mnw(), strategy: prescribedHomelab() });
    world.admit(2);
    world.settle();
    expect(world.rolesOf("bootstrap")).toEqual([nodeId(1)]);
    expect(replicasOf(world.formation, "voter")).toEqual([nodeId(1)]);
  });

  test("of Cluster3MNW with five nodes has three voting masters and two workers that replicate", () => {
    const world = formed();
    expect(world.rolesOf("master")).toHaveLength(3);
    expect(world.rolesOf("worker")).toHaveLength(2);
    expect(replicasOf(world.formation, "voter")).toEqual([...world.rolesOf("master")].toSorted());
    expect(replicasOf(world.formation, "learner")).toEqual([...world.rolesOf("worker")].toSorted());
    expect(world.decisions.map((decision) => decision.kind).filter((kind) => kind !== "admit")).toEqual([
      "catch-up",
      "form",
      "standbys",
    ]);
  });

  test("goes from one voter to three in one command", () => {
    const world = formed();
    const form = world.decisions.find((decision) => decision.kind === "form");
    expect(form?.transitions.filter((t) => "replica" in t && t.replica === "voter")).toHaveLength(3);
  });

  test("of Pair has two masters and an arbiter that votes", () => {
    const world = formed(pair({ minNodes: 3 }), 3);
    expect(world.rolesOf("master")).toHaveLength(2);
    expect(world.rolesOf("arbiter")).toHaveLength(1);
    expect(replicasOf(world.formation, "voter")).toHaveLength(3);
  });

  test("of MeshAllPeers with five nodes has five masters of which three vote", () => {
    const world = formed(meshAllPeers({ minNodes: 3 }), 5);
    expect(world.rolesOf("master")).toHaveLength(5);
    expect(replicasOf(world.formation, "voter")).toHaveLength(3);
    expect(replicasOf(world.formation, "learner")).toHaveLength(2);
  });

  test("of Solo has one master, and the others stand by", () => {
    const world = new FormationModel({ topology: solo(), strategy: prescribedSolo() });
    world.admit(2);
    world.admit(3);
    world.settle();
    expect(world.rolesOf("master")).toEqual([nodeId(1)]);
    expect([...world.formation.nodes.values()].filter((record) => record.state === "standby")).toHaveLength(2);
    expect(replicasOf(world.formation, "voter")).toEqual([nodeId(1)]);
  });
});

describe("the loss of a master", () => {
  test("is closed by a warm standby that takes its seat in the same command, and the dead one comes back as a worker", () => {
    const world = formed();
    const victim = world.leader;
    world.kill(victim);
    world.tick();
    expect(world.decisions.slice(-2).map((decision) => decision.kind)).toEqual(["evict", "replace"]);
    expect(world.formation.nodes.get(victim)).toMatchObject({ state: "failed", replica: "none" });
    expect(world.rolesOf("master")).toHaveLength(3);
    expect(replicasOf(world.formation, "voter")).toHaveLength(3);
    world.revive(victim);
    world.settle();
    expect(world.formation.nodes.get(victim)).toMatchObject({ state: "active", role: "worker", replica: "learner" });
  });

  test("is closed by the only standby there is, though that leaves an even number of nodes that could vote", () => {
    const world = new FormationModel({ topology: quorum({ masters: 5 }), strategy: prescribedDatacenter() });
    for (let n = 2; n <= 6; n += 1) world.admit(n);
    world.settle();
    const voters = replicasOf(world.formation, "voter");
    expect(voters).toHaveLength(5);
    const lost = voters.filter((id) => id !== world.leader).slice(0, 2);
    for (const id of lost) world.kill(id);
    world.settle();
    expect(replicasOf(world.formation, "voter")).toHaveLength(5);
    expect(replicasOf(world.formation, "voter").filter((id) => !lost.includes(id))).toHaveLength(4);
  });

  test("keeps its seat where no node can take it, and its role when it returns", () => {
    const world = formed(quorum3m(), 3);
    world.kill(nodeId(3));
    world.settle();
    expect(world.formation.nodes.get(nodeId(3))).toMatchObject({ state: "failed", replica: "voter" });
    world.revive(nodeId(3));
    world.settle();
    expect(world.formation.nodes.get(nodeId(3))).toMatchObject({ state: "active", role: "master", replica: "voter" });
  });

  test("under Solo is no quorum and never a promotion", () => {
    const world = new FormationModel({ topology: solo(), strategy: prescribedSolo() });
    world.admit(2);
    world.settle();
    world.kill(nodeId(1));
    const before = world.formation;
    world.settle();
    expect(world.formation).toBe(before);
  });
});

describe("if no other node takes over a seat", () => {
  function resizable(nodes: number, masters: number, limits = {}) {
    const shape = { masters };
    const topology = shapedTopology({ name: "resizable", minNodes: 1, targetMasters: () => shape.masters });
    return { shape, world: formed(topology, nodes, limits) };
  }

  test("a phalanx that has lost its workers turns a master into an arbiter", () => {
    const world = formed(phalanx(), 6);
    const voters = replicasOf(world.formation, "voter");
    expect(world.rolesOf("master")).toHaveLength(3);
    for (const id of world.rolesOf("worker")) world.kill(id);
    world.settle();
    expect(world.rolesOf("master")).toHaveLength(2);
    expect(world.rolesOf("arbiter")).toHaveLength(1);
    expect(replicasOf(world.formation, "voter")).toEqual(voters);
  });

  test.each([
    [1, 2],
    [1, 3],
    [2, 3],
    [3, 2],
    [3, 1],
  ])("%i masters become %i with one decision for each changed role", (from, to) => {
    const { shape, world } = resizable(3, from);
    const before = world.decisions.length;
    shape.masters = to;
    world.settle();
    expect(world.rolesOf("master")).toHaveLength(to);
    expect(world.rolesOf("arbiter")).toHaveLength(3 - to);
    expect(world.decisions.length - before).toBe(Math.abs(to - from));
  });

  test("a surplus master becomes an arbiter where no standby replicates", () => {
    const { shape, world } = resizable(5, 3, { warmStandbys: 0 });
    shape.masters = 2;
    world.settle();
    expect(world.rolesOf("master")).toHaveLength(2);
    expect(world.rolesOf("arbiter")).toHaveLength(1);
  });

  test("an arbiter that leads becomes the last missing master", () => {
    const { shape, world } = resizable(4, 2);
    const [arbiter] = world.rolesOf("arbiter") as [NodeId];
    shape.masters = 4;
    for (let tick = 0; tick < 40; tick += 1) {
      const decisions = world.decide({ ...world.observation(), leader: arbiter });
      world.commit(decisions);
      world.wait(1000);
    }
    expect(world.rolesOf("master")).toHaveLength(4);
    expect(world.formation.nodes.get(arbiter)?.replica).toBe("voter");
  });

  test("a node that has only just joined a phalanx does not make its arbiter a master", () => {
    const world = formed(phalanx(), 5, { stabilizationMs: 5000 });
    const arbiters = world.rolesOf("arbiter");
    world.admit(6);
    world.tick();
    expect(arbiters).toHaveLength(1);
    expect(world.rolesOf("arbiter")).toEqual(arbiters);
  });

  test("an arbiter does not replace a lost master", () => {
    const world = formed(pair({ minNodes: 3 }), 3);
    const arbiters = world.rolesOf("arbiter");
    world.kill(world.rolesOf("master")[1] as NodeId);
    world.settle();
    expect(world.rolesOf("arbiter")).toEqual(arbiters);
  });

  test("a cordoned arbiter keeps its role", () => {
    const { shape, world } = resizable(3, 2);
    const [arbiter] = world.rolesOf("arbiter") as [NodeId];
    world.order([{ verb: "cordon", node: arbiter }]);
    shape.masters = 3;
    world.settle();
    expect(world.rolesOf("arbiter")).toEqual([arbiter]);
  });

  test("a single voter keeps its role", () => {
    const shape = { masters: 1 };
    const topology = shapedTopology({ name: "resizable", minNodes: 1, targetMasters: () => shape.masters });
    const world = new FormationModel({ topology, strategy: prescribedSolo() });
    world.settle();
    shape.masters = 0;
    world.settle();
    expect(world.rolesOf("master")).toEqual([nodeId(1)]);
  });
});

test.each([
  ["restarting", "1", 10_000],
  ["rebooting", "900000", 900_000],
  ["rebooting", "1e12", 7_200_000],
])("a node that announces %s=%s keeps its place for %i ms", (key, value, graceMs) => {
  const world = formed();
  const victim = replicasOf(world.formation, "voter").find((id) => id !== world.leader) as NodeId;
  const observation = world.observation();
  const member = observation.view.members.get(victim);
  if (member === undefined) throw new Error("the victim is not in the view");
  const members = new Map(observation.view.members);
  const gone = {
    ...member,
    status: "dead" as const,
    evidence: "closed" as const,
    keys: new Map([...member.keys, [key, value]]),
  };
  members.set(victim, { ...gone, statusSinceMs: graceMs - 1 });
  expect(world.decide({ ...observation, view: { self: world.leader, members } })).toEqual([]);
  members.set(victim, { ...gone, statusSinceMs: graceMs + 1 });
  expect(world.decide({ ...observation, view: { self: world.leader, members } })[0]?.kind).toBe("evict");
});

test("nothing moves a replica while the log's configuration has not followed", () => {
  const world = formed();
  const observation = world.observation();
  world.kill(nodeId(2));
  const lagging = { ...world.observation(), replication: { ...observation.replication, joint: true } };
  expect(world.decide(lagging).map((decision) => decision.kind)).toEqual(["evict"]);
});
