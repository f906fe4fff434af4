import { prescribedHomelab, type Formation, type Generation, type ShiftDecision } from "@revoada/fabric";
import { cluster3mnw, shapedTopology, type Observation } from "@revoada/topology";
import { FormationModel, modelNode } from "@revoada/topology/testing";
import { expect, test } from "vitest";

const operators: NonNullable<Formation["operators"]> = new Map([
  ["f".repeat(64) as ReturnType<typeof modelNode>, 0 as Generation],
]);

/** Five nodes at work, of which three vote. */
function formed(): FormationModel {
  const world = new FormationModel({ topology: cluster3mnw(), strategy: prescribedHomelab() });
  for (let n = 2; n <= 5; n += 1) world.admit(n);
  world.settle();
  return world;
}

/** The reactor's decisions for this cluster with operator keys and five voters. */
function decided(world: FormationModel): readonly ShiftDecision[] {
  const { consensus, ...strategy } = prescribedHomelab();
  const observation: Observation = world.observation();
  return world.decide({
    ...observation,
    formation: { ...observation.formation, operators },
    strategy: { ...strategy, consensus: { ...consensus, protocol: "raft", quorumSize: 5 } },
  });
}

const kinds = (decisions: readonly ShiftDecision[]): readonly string[] => decisions.map(({ kind }) => kind);

test("a decision that needs approval blocks no other", () => {
  const world = formed();
  expect(kinds(decided(world))).toEqual(["grow"]);
  world.admit(6);
  const decisions = decided(world);
  expect(kinds(decisions)).toContain("assign");
  expect(kinds(decisions).at(-1)).toBe("grow");
  expect(decisions.find(({ kind }) => kind === "assign")?.transitions).toEqual([
    { verb: "promote", node: modelNode(6), role: "worker" },
  ]);
  expect(decided(world)).toEqual(decisions);
});

test("a dead voter is replaced while something else waits for an operator", () => {
  const world = formed();
  expect(kinds(decided(world))).toEqual(["grow"]);
  const victim = world.rolesOf("master").find((id) => id !== world.leader) as ReturnType<typeof modelNode>;
  world.kill(victim);
  const [evict, replace] = decided(world);
  expect(evict).toMatchObject({ kind: "evict", transitions: [{ node: victim }] });
  expect(replace).toMatchObject({ kind: "replace", inputs: { from: victim } });
});

test("a first shape waits alone", () => {
  const world = new FormationModel({ topology: cluster3mnw(), strategy: prescribedHomelab() });
  for (let n = 2; n <= 3; n += 1) world.admit(n);
  world.tick();
  const observation = world.observation();
  const decisions = world.decide({ ...observation, formation: { ...observation.formation, operators } });
  expect(kinds(decisions)).toEqual(["form"]);
});

test.each([
  [3, "assign"],
  [4, "step-back"],
])("a surplus master among %i nodes asks for one approval, of %s", (nodes, kind) => {
  let masters = 3;
  const topology = shapedTopology({ name: "resizable", minNodes: 3, targetMasters: () => masters });
  const world = new FormationModel({ topology, strategy: prescribedHomelab() });
  for (let n = 2; n <= nodes; n += 1) world.admit(n);
  world.settle();
  masters = 2;
  const observation = world.observation();
  expect(kinds(world.decide({ ...observation, formation: { ...observation.formation, operators } }))).toEqual([kind]);
});
