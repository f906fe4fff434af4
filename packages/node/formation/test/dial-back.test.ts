import type { JoinToken } from "@revoada/fabric";
import { memoryAddress } from "@revoada/fabric/memory";
import { type ClusterLayers, joinCluster, type JoinOptions } from "@revoada/formation";
import { expect, test } from "vitest";
import { ClusterKit, TestNode } from "./doubles/cluster-kit.ts";
import { nodeId, storeId } from "./doubles/keys.ts";

type Answer = Awaited<ReturnType<NonNullable<ClusterLayers["identify"]>>>;

/** A cluster whose leader finds `answers` at their addresses, and waits in vain at any other. */
async function clusterThatFinds(answers: Record<string, Answer>) {
  const kit = new ClusterKit();
  const dialled: string[] = [];
  const identify: ClusterLayers["identify"] = (address, { timeoutMs }) => {
    dialled.push(address);
    const answer = answers[address];
    return new Promise((resolve) => {
      kit.clock.schedule(answer === undefined ? timeoutMs : 1, () => resolve(answer ?? { why: "no answer" }));
    });
  };
  Object.assign(kit.founder.layers, { identify });
  await kit.run(kit.founder.cluster.start());
  return { kit, dialled };
}

async function ask(kit: ClusterKit, token: JoinToken, wishes: Pick<JoinOptions, "addresses" | "dialBack">) {
  const node = new TestNode(kit, "new");
  await using transport = await node.stranger();
  const facts = { name: "new", storeId: storeId("new"), generation: 1, zone: "z", version: "1" };
  return await kit.run(joinCluster({ attestor: node.attestor, transport, token, ...facts, ...wishes }));
}

const isMember = (kit: ClusterKit): boolean => kit.founder.cluster.formation().nodes.has(nodeId("new"));

test.for([
  ["192.0.2.5:7411", undefined, /at 192\.0\.2\.5:7411 \(no answer\): open TCP port 7411 .* --advertise/],
  ["192.0.2.5:7400", { why: "ENETUNREACH" }, /the cluster has no route to it/],
  ["192.0.2.5:7400", { peer: nodeId("a") }, /another node answers there/],
  ["127.0.0.1:7400", { peer: nodeId("a") }, /another node answers there\): give --listen/],
] as const)("a newcomer that is not at %s (%j) is told why, and keeps its token", async ([address, answer, words]) => {
  const { kit } = await clusterThatFinds({
    ...(answer && { [address]: answer }),
    "198.51.100.5:7400": { peer: nodeId("new") },
  });
  const token = await kit.token({ uses: 1 });
  await expect(ask(kit, token, { addresses: [address], dialBack: "always" })).rejects.toMatchObject({
    code: "JOIN_DIAL_BACK_FAILED",
    message: expect.stringMatching(words),
  });
  expect(isMember(kit)).toBe(false);
  await ask(kit, token, { addresses: [address, "198.51.100.5:7400"], dialBack: "always" });
  expect(isMember(kit)).toBe(true);
});

test("a member that does not lead passes the wish on", async () => {
  const { kit } = await clusterThatFinds({});
  await kit.joined("b");
  const token = { ...(await kit.token()), voters: [nodeId("b")], addresses: [memoryAddress(nodeId("b"))] };
  await expect(ask(kit, token, { addresses: ["192.0.2.5:7400"], dialBack: "unlimited" })).rejects.toMatchObject({
    code: "JOIN_DIAL_BACK_FAILED",
  });
});

test("a worker is dialled only if it asks for that in every case", async () => {
  const { kit } = await clusterThatFinds({});
  const token = await kit.run(kit.founder.cluster.createToken({ uses: 1, ttlMs: 60_000, limitedTo: "worker" }));
  const addresses = ["192.0.2.5:7400"];
  await expect(ask(kit, token, { addresses, dialBack: "always" })).rejects.toThrow("was not admitted");
  await ask(kit, token, { addresses, dialBack: "unlimited" });
  expect(isMember(kit)).toBe(true);
});

test("without a valid token, nobody is dialled", async () => {
  const { kit, dialled } = await clusterThatFinds({});
  const token = { ...(await kit.token()), seed: new Uint8Array(32) };
  await expect(ask(kit, token, { addresses: ["192.0.2.5:7400"], dialBack: "always" })).rejects.toMatchObject({
    code: "JOIN_REFUSED",
  });
  expect(dialled).toEqual([]);
});

test("a newcomer refuses a cluster whose release lacks the protocol, before it is admitted", async () => {
  const kit = new ClusterKit();
  const { layers } = kit.founder;
  const open = layers.transport;
  const transport = async () => {
    const opened = await open();
    const { handle } = opened;
    opened.handle = (protocol, handler) =>
      protocol.name === "/revoada/join/3" ? () => undefined : handle.call(opened, protocol, handler);
    return opened;
  };
  Object.assign(layers, { transport, identify: async () => ({ why: "no answer" }) });
  await kit.run(kit.founder.cluster.start());
  const asked = ask(kit, await kit.token(), { addresses: ["192.0.2.5:7400"] });
  await expect(asked).rejects.toMatchObject({ code: "CLUSTER_RELEASE_TOO_OLD" });
  expect(isMember(kit)).toBe(false);
});
