import { expect, test } from "vitest";
import { isConditionTrue } from "../src/helpers/conditions.ts";
import type { Node } from "../src/types/core.ts";
import { TestCluster } from "./support.ts";

/** Makes gossip report the only node as `name`, or under a placeholder if it has no name yet. */
function gossip({ nodes }: TestCluster, name: string | undefined): void {
  const facts = new Map(name === undefined ? [] : [["name", name]]);
  nodes.list = () => [{ id: nodes.idOf("n1"), name: name ?? "placeholder", addresses: [], isAlive: true, facts }];
  nodes.set("n1", {});
}

async function readiness(cluster: TestCluster): Promise<Record<string, boolean>> {
  await cluster.clock.advanceAsync(1_000);
  const nodes = await cluster.list<Node>("Node");
  return Object.fromEntries(
    nodes.map(({ metadata, status }) => [metadata.name, isConditionTrue(status?.conditions, "Ready")]),
  );
}

test("a node that is admitted before gossip has its name becomes ready under that name", async () => {
  await using cluster = new TestCluster([{ name: "n1" }]);
  gossip(cluster, undefined);
  await cluster.takeDuty();
  await readiness(cluster);
  gossip(cluster, "n1");
  await cluster.register();
  expect(await readiness(cluster)).toEqual({ n1: true });
});

test.each([
  ["loses a node's name, its Node keeps the name", undefined, { n1: true }],
  ["has a new name for a node, its Node is replaced", "renamed", { renamed: true }],
])("when gossip %s", async (_, name, expected) => {
  await using cluster = new TestCluster([{ name: "n1" }]);
  await cluster.register();
  await cluster.takeDuty();
  await readiness(cluster);
  gossip(cluster, name);
  expect(await readiness(cluster)).toEqual(expected);
});

test("a vote-only node has that role as its only one, also while gossip has not heard it", async () => {
  await using cluster = new TestCluster([{ name: "n1" }]);
  await cluster.register();
  await cluster.takeDuty();
  const { nodes } = cluster;
  const rolesWith = async (facts: Record<string, string>): Promise<readonly string[]> => {
    const node = { id: nodes.idOf("n1"), name: "n1", addresses: [], isAlive: true };
    nodes.list = () => [{ ...node, facts: new Map(Object.entries({ name: "n1", ...facts })) }];
    nodes.set("n1", {});
    await cluster.clock.advanceAsync(1_000);
    const [stored] = await cluster.list<Node>("Node");
    return Object.keys(stored?.metadata.labels ?? {}).filter((key) => key.startsWith("node-role."));
  };
  const label = "node-role.kubernetes.io/vote-only";
  expect(await rolesWith({ version: "0.6.0", "vote-only": "1" })).toEqual([label]);
  expect(await rolesWith({})).toEqual([label]);
  expect(await rolesWith({ version: "0.6.0" })).not.toContain(label);
});
