import { ownVersion } from "@revoada/utils";
import { expect, test } from "vitest";
import { encodeVersionCommand, versionAfterCommand } from "../src/machine/cluster-version.ts";
import { ClusterKit, formed, TestNode } from "./doubles/cluster-kit.ts";
import { nodeId } from "./doubles/keys.ts";

const committed = ({ cluster }: TestNode) => cluster.running().machine.formation.state?.clusterVersion;

/** Makes a node gossip like a release up to 0.6.0 from its next start on. Returns the function that upgrades it. */
function runRelease(node: TestNode, release: string): () => void {
  const { membership } = node.layers;
  const asOld: typeof membership = (parts) => {
    const keys = [...parts.keys].filter(([key]) => key !== "member-version");
    return membership({ ...parts, keys: new Map([...keys, ["version", release]]) });
  };
  Object.assign(node.layers, { membership: asOld });
  node.release = release;
  return () => Object.assign(node.layers, { membership });
}

/** A founder that gossips like 0.6.0, which keeps the version from being committed. */
async function foundedOnVersion6(): Promise<{ kit: ClusterKit; upgrade: () => void }> {
  const kit = new ClusterKit();
  const upgrade = runRelease(kit.founder, "0.6.0");
  await kit.run(kit.founder.cluster.start());
  return { kit, upgrade };
}

async function admit(kit: ClusterKit, name: string, release: string): Promise<TestNode> {
  const node = new TestNode(kit, name);
  node.release = release;
  node.joined = await kit.run(node.ask(await kit.token(), { name }));
  return node;
}

async function restart(kit: ClusterKit, { cluster }: TestNode): Promise<void> {
  await kit.run(cluster.shutdown());
  await kit.run(cluster.start());
}

test("a new cluster commits its version, and gossips it beside the keys that 0.6.0 reads", async () => {
  const { kit, nodes } = await formed("b", "c");
  expect(nodes.map(committed)).toEqual([ownVersion, ownVersion, ownVersion]);
  const keys = Object.fromEntries(kit.gossip.members.get(nodeId("b"))?.keys ?? []);
  expect(keys).toMatchObject({ "cluster-version": "7", "member-version": "7", commands: "20", credentials: "1" });
});

test("the version rises only once every member has been heard with it", async () => {
  const { kit, upgrade } = await foundedOnVersion6();
  const unheard = await admit(kit, "b", "0.6.0");
  await kit.clock.advanceAsync(3000);
  expect(committed(kit.founder)).toBeUndefined();
  upgrade();
  await restart(kit, kit.founder);
  await kit.clock.advanceAsync(3000);
  expect(committed(kit.founder)).toBeUndefined();
  await kit.run(unheard.cluster.start());
  await kit.clock.runUntil(() => committed(kit.founder) === ownVersion, { withinMs: 10_000 });
});

test("a replica never lowers the version, and stops at one above its own", () => {
  expect(versionAfterCommand(ownVersion, encodeVersionCommand(ownVersion - 1))).toBe(ownVersion);
  expect(() => versionAfterCommand(ownVersion, encodeVersionCommand(ownVersion + 1))).toThrow(
    expect.objectContaining({ code: "RAFT_NEWER_COMMAND" }),
  );
});

test("a newcomer that is older than the cluster is told to upgrade, and is not admitted", async () => {
  const { kit } = await foundedOnVersion6();
  await expect(admit(kit, "b", "0.5.0")).rejects.toThrow(/CLUSTER_RELEASE_TOO_OLD.*before 0\.6\.0: upgrade/);
  expect(kit.founder.cluster.formation().nodes.size).toBe(1);
  const raised = await ClusterKit.founded();
  await raised.clock.runUntil(() => committed(raised.founder) === ownVersion, { withinMs: 10_000 });
  await expect(admit(raised, "b", "0.6.0")).rejects.toThrow(/before 0\.7\.0/);
});

test("a node does not start beside a member that is too old, but does once that is stopped", async () => {
  const kit = new ClusterKit();
  runRelease(kit.founder, "0.6.0");
  // So that it admits a node of its own release.
  kit.founder.release = "0.5.0";
  await kit.run(kit.founder.cluster.start());
  const old = await admit(kit, "b", "0.5.0");
  await kit.run(old.cluster.start());
  const upgraded = await admit(kit, "c", "0.5.0");
  kit.gossip.say(nodeId("b"), { keys: new Map([["version", "0.5.0"]]) });
  await expect(kit.run(upgraded.cluster.start())).rejects.toMatchObject({ code: "CLUSTER_RELEASE_TOO_OLD" });
  kit.gossip.say(nodeId("b"), { status: "dead", evidence: "closed" });
  await kit.run(upgraded.cluster.start());
});
