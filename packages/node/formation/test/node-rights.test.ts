import { ClusterMember } from "@revoada/formation";
import type { Catalog, LimitedPeer, LimitedRole } from "@revoada/fabric";
import { describe, expect, test, vi } from "vitest";
import { type CommandKind, commandKinds, sealEnvelope } from "../src/machine/envelope.ts";
import type { ConsensusParts } from "../src/parts.ts";
import { protocols } from "../src/protocols.ts";
import { ClusterKit, TestNode } from "./doubles/cluster-kit.ts";
import { nodeId } from "./doubles/keys.ts";

/** A founder with a policy, and two further masters. */
async function setUp() {
  const kit = new ClusterKit();
  const { layers } = kit.founder;
  const seen: { parts?: ConsensusParts; peer?: LimitedPeer } = {};
  const view = {} as Catalog;
  const cluster = new ClusterMember(kit.declaration, {
    ...layers,
    consensus: (parts) => layers.consensus((seen.parts = parts)),
    nodePolicy: { catalogFor: (peer) => ((seen.peer = peer), view) },
  });
  await kit.run(cluster.start());
  const join = async (key: string, limits: { limitedTo?: LimitedRole; fullRights?: boolean } = {}) => {
    const node = new TestNode(kit, key);
    const token = await kit.run(cluster.createToken({ uses: 1, ttlMs: 60_000, ...limits }));
    node.joined = await kit.run(node.ask(token, { name: key }));
    await kit.run(node.cluster.start());
    return node;
  };
  await join("b");
  await join("c");
  await kit.clock.runUntil(() => cluster.running().machine.formation.state?.formed === true, { withinMs: 30_000 });
  const rights = () => cluster.running().rights;
  return {
    ...{ kit, cluster, seen, view, join, rights },
    isRestricted: (key: string) => rights().isRestricted(nodeId(key)),
    mayPropose: (key: string, kind: CommandKind) =>
      seen.parts?.mayPropose(nodeId(key), sealEnvelope(kind, new Uint8Array(1))),
  };
}

describe("a node that joins with a role limit", () => {
  test.each(["worker", "observer"] as const)("as %s proposes nothing but operators' signatures", async (limitedTo) => {
    const { join, mayPropose } = await setUp();
    await join("w", { limitedTo });
    const kinds = Object.keys(commandKinds) as CommandKind[];
    expect(kinds.filter((kind) => mayPropose("w", kind))).toEqual(["cosignature"]);
    expect(kinds.filter((kind) => mayPropose("b", kind))).toEqual(kinds);
  });

  test("is served the policy's catalog under its committed name, and a master the whole one", async () => {
    const { join, rights, seen, view } = await setUp();
    await join("w", { limitedTo: "worker" });
    const whole = {} as Catalog;
    expect(rights().catalogFor(nodeId("b"), whole)).toBe(whole);
    expect(rights().catalogFor(nodeId("w"), whole)).toBe(view);
    expect([seen.peer?.name(), seen.peer?.isRestricted()]).toEqual(["w", true]);
  });

  test.each([
    ["renew leases at the leader", protocols.lease, new Uint8Array(1)],
    ["order an operator key", protocols.approval, undefined],
  ])("cannot %s", async (_, protocol, payload) => {
    const { kit, join } = await setUp();
    const { transport, approvals } = (await join("w", { limitedTo: "worker" })).cluster.running();
    const asked =
      payload === undefined
        ? approvals.order("enrol", nodeId("key"), { signal: new AbortController().signal })
        : transport.request(nodeId("a"), protocol, payload);
    await expect(kit.run<unknown>(asked)).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });
  });

  test("stays restricted under its next key, after a restart of the replica, and once it is removed", async () => {
    const { kit, cluster, join, isRestricted } = await setUp();
    const node = await join("w", { limitedTo: "worker" });
    await join("x", { limitedTo: "worker" });
    await kit.run(node.cluster.nameSuccessor(nodeId("next"), { timeoutMs: 10_000 }));
    await kit.run(cluster.remove(nodeId("x"), { timeoutMs: 10_000 }));
    await kit.run(cluster.shutdown());
    await kit.run(cluster.start());
    expect(["w", "next", "x", "b"].map(isRestricted)).toEqual([true, true, true, false]);
  });
});

describe("full rights", () => {
  test("of a token pass to the next key, and are withdrawn from both keys at once", async () => {
    const { kit, join, rights, isRestricted, mayPropose } = await setUp();
    const node = await join("w", { limitedTo: "worker", fullRights: true });
    await join("x", { limitedTo: "worker" });
    await kit.run(node.cluster.nameSuccessor(nodeId("next"), { timeoutMs: 10_000 }));
    expect(["w", "next", "x"].map(isRestricted)).toEqual([false, false, true]);
    expect(["catalog" as const, "rights" as const].map((kind) => mayPropose("w", kind))).toEqual([true, false]);
    await kit.run(rights().restrict([nodeId("w")]));
    expect(["w", "next"].map(isRestricted)).toEqual([true, true]);
  });

  test("stay with a node that joined before the cluster restricted nodes, until it is restricted", async () => {
    const { kit, join, rights, isRestricted } = await setUp();
    vi.spyOn(rights(), "enforce").mockResolvedValueOnce();
    await join("old", { limitedTo: "worker" });
    await join("new", { limitedTo: "worker" });
    expect(rights().withFullRights()).toEqual([[nodeId("old"), "earlier-release"]]);
    expect(["old", "new"].map(isRestricted)).toEqual([false, true]);
    await kit.run(rights().restrict([nodeId("old")]));
    expect([rights().withFullRights(), isRestricted("old")]).toEqual([[], true]);
  });

  test("cannot be withdrawn from a node that may become a master", async () => {
    const { kit, rights } = await setUp();
    await expect(kit.run(rights().restrict([nodeId("b")]))).rejects.toMatchObject({ code: "CLUSTER_RESTRICT_REFUSED" });
  });
});
