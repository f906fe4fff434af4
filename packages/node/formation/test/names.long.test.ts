import type { LimitedRole } from "@revoada/fabric";
import { memoryAddress } from "@revoada/fabric/memory";
import { describe, expect, test } from "vitest";
import { takeoverAfterMs } from "../src/join/name-rules.ts";
import { sealEnvelope } from "../src/machine/envelope.ts";
import { encodeNameCommand, removedName } from "../src/machine/names.ts";
import { openResult } from "../src/machine/result.ts";
import { ClusterKit, formed, TestNode } from "./doubles/cluster-kit.ts";
import { nodeId } from "./doubles/keys.ts";

const taken = { code: "CLUSTER_NAME_TAKEN", retryable: false };
const notYet = { code: "CLUSTER_NAME_TAKEN", retryable: true };

const namesOf = (node: TestNode) => node.cluster.running().names;

function claim(node: TestNode, name: string, isStarting = true): Promise<number> {
  return node.kit.run(namesOf(node).claim(name, { isStarting, signal: new AbortController().signal }));
}

async function join(kit: ClusterKit, key: string, name: string, limitedTo?: LimitedRole): Promise<TestNode> {
  const limits = limitedTo === undefined ? {} : { limitedTo };
  const token = await kit.run(kit.founder.cluster.createToken({ uses: 1, ttlMs: 60_000, ...limits }));
  const node = new TestNode(kit, key);
  node.joined = await kit.run(node.ask(token, { name }));
  await kit.run(node.cluster.start());
  return node;
}

async function die(node: TestNode): Promise<void> {
  await node.kit.run(node.cluster.shutdown());
  node.kit.gossip.say(nodeId(node.name), { status: "dead", evidence: "silent" });
}

function publish(kit: ClusterKit, key: string, keys: Readonly<Record<string, string>>): void {
  const before = kit.gossip.members.get(nodeId(key))?.keys ?? [];
  kit.gossip.say(nodeId(key), { keys: new Map([...before, ...Object.entries(keys)]) });
}

describe("a name", () => {
  test("is committed with the admission, and survives a restart of the replica", async () => {
    const kit = await ClusterKit.founded();
    await claim(kit.founder, "first");
    expect((await join(kit, "b", "db")).joined?.isNamed).toBe(true);
    await kit.run(kit.founder.cluster.shutdown());
    await kit.run(kit.founder.cluster.start());
    expect(["a", "b"].map((key) => namesOf(kit.founder).of(nodeId(key)))).toEqual(["first", "db"]);
  });

  test("of a live member is refused to a new node, which is not admitted", async () => {
    const kit = await ClusterKit.founded();
    await join(kit, "b", "db");
    await expect(join(kit, "c", "db")).rejects.toMatchObject({ ...taken, message: expect.stringContaining("alive") });
    expect(kit.founder.cluster.formation().nodes.has(nodeId("c"))).toBe(false);
  });

  test("goes to one of two nodes that join under it at once", async () => {
    const kit = await ClusterKit.founded();
    const token = await kit.token({ uses: 2 });
    const asked = ["b", "c"].map((key) => new TestNode(kit, key).ask(token, { name: "db" }));
    const results = await kit.run(Promise.allSettled(asked));
    expect(results.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
    expect(kit.founder.cluster.formation().nodes.size).toBe(2);
  });

  test("of another member, or a second one, is refused to a member", async () => {
    const { nodes } = await formed("b", "c");
    const [, b, c] = nodes as [TestNode, TestNode, TestNode];
    await claim(b, "db");
    await expect(claim(c, "db")).rejects.toMatchObject(taken);
    await expect(claim(b, "other")).rejects.toThrow("this node is named db, not other");
  });

  test("that another member has is refused by the state machine too", async () => {
    const kit = await ClusterKit.founded();
    await join(kit, "b", "db");
    const command = sealEnvelope("name", encodeNameCommand({ node: nodeId("a"), name: "db", replaces: [] }));
    const { result } = await kit.run(kit.founder.cluster.running().consensus.propose(command));
    expect(() => openResult(result)).toThrow(/belongs to node/);
  });

  test("passes to the next key of a rotation", async () => {
    const { kit } = await formed("b", "c");
    const node = await join(kit, "d", "db");
    await kit.run(node.cluster.nameSuccessor(nodeId("next"), { timeoutMs: 10_000 }));
    expect(["d", "next"].map((key) => namesOf(kit.founder).of(nodeId(key)))).toEqual(["db", "db"]);
  });

  test("is free at once after its node was removed", async () => {
    const { kit } = await formed("b", "c");
    await join(kit, "d", "db");
    await kit.run(kit.founder.cluster.remove(nodeId("d"), { timeoutMs: 10_000 }));
    await join(kit, "e", "db");
    expect(["d", "e"].map((key) => namesOf(kit.founder).of(nodeId(key)))).toEqual([undefined, "db"]);
  });

  test("reaches nodes without a replica", async () => {
    const { kit } = await formed("b", "c", "d", "e");
    const worker = await join(kit, "f", "edge", "worker");
    await kit.run(namesOf(worker).refresh());
    expect([worker.cluster.running().holdsReplica(), namesOf(worker).of(nodeId("f"))]).toEqual([false, "edge"]);
  });
});

describe("a dead voter of three that is removed", () => {
  async function removed() {
    const kit = await ClusterKit.founded();
    await join(kit, "b", "web");
    const dead = await join(kit, "c", "db");
    await kit.clock.advanceAsync(10_000);
    await die(dead);
    const remove = () => kit.run(kit.founder.cluster.remove(nodeId("c"), { timeoutMs: 30_000 }));
    await remove();
    return { kit, dead, remove };
  }

  test("keeps its seat until a node joins, which may have its name at once; then its key is banned", async () => {
    const { kit, remove } = await removed();
    const { cluster } = kit.founder;
    await remove();
    await kit.clock.advanceAsync(5_000);
    expect(cluster.formation().nodes.get(nodeId("c"))).toMatchObject({ replica: "voter", flags: ["quarantined"] });
    expect(namesOf(kit.founder).of(nodeId("c"))).toBeUndefined();
    await join(kit, "d", "db");
    await kit.clock.advanceAsync(20_000);
    expect(cluster.formation().nodes.get(nodeId("d"))?.replica).toBe("voter");
    expect([...cluster.formation().tombstones]).toEqual([nodeId("c")]);
  });

  test("is refused on every channel by every node, gets no chain with a token, and is not readmitted", async () => {
    const { kit, dead } = await removed();
    await expect(kit.run(dead.ask(await kit.token()))).rejects.toThrow("was removed");
    await kit.run(dead.cluster.start());
    const { transport } = dead.cluster.running();
    for (const peer of ["a", "b"].map(nodeId)) {
      transport.setAddresses(peer, [memoryAddress(peer)]);
      for (const channel of ["consensus", "gossip", "bulk"] as const) {
        const request = transport.request(peer, { name: "/test/any/1", channel }, Uint8Array.of(0));
        await expect(kit.run(request)).rejects.toMatchObject({ code: "TRANSPORT_NOT_ADMITTED" });
      }
    }
    await kit.clock.advanceAsync(10_000);
    expect(kit.founder.cluster.formation().nodes.get(nodeId("c"))?.state).toBe("failed");
  });

  test("gets no name if it returns, and no node may pose as removed", async () => {
    const { kit, dead } = await removed();
    await kit.run(dead.cluster.start());
    for (const name of ["db", removedName(nodeId("c"))])
      await expect(claim(dead, name)).rejects.toMatchObject({ code: "CLUSTER_NAME_LOST" });
    await expect(join(kit, "d", removedName(nodeId("b")))).rejects.toMatchObject(taken);
  });
});

describe("the name of a dead member", () => {
  test("is taken over after 30 s, and refused to that member if it returns", async () => {
    const { kit } = await formed("b", "c");
    const before = await join(kit, "d", "db");
    await die(before);
    await expect(join(kit, "e", "db")).rejects.toMatchObject(notYet);
    kit.clock.advance(takeoverAfterMs);
    await join(kit, "e", "db");
    const names = namesOf(kit.founder);
    expect([names.of(nodeId("e")), names.of(nodeId("d")), names.isDisplaced(nodeId("d"))]).toEqual([
      "db",
      undefined,
      true,
    ]);
    await kit.run(before.cluster.start());
    await expect(claim(before, "db")).rejects.toMatchObject({ code: "CLUSTER_NAME_LOST" });
  });

  test("that was taken over lets that member be forgotten after three days, unlike one that may return", async () => {
    const { kit, nodes } = await formed("b", "c");
    await die(await join(kit, "d", "db"));
    await die(await join(kit, "e", "web"));
    await kit.clock.advanceAsync(takeoverAfterMs);
    await join(kit, "f", "db");
    for (const { host } of nodes) host.jumpWall(4 * 24 * 3_600_000);
    await kit.clock.advanceAsync(60_000);
    expect(["d", "e"].map((key) => kit.founder.cluster.formation().nodes.has(nodeId(key)))).toEqual([false, true]);
  });

  test("is refused to a worker's token, unless that member was a worker too", async () => {
    const { kit } = await formed("b", "c");
    await die(await join(kit, "d", "db"));
    await die(await join(kit, "e", "edge", "worker"));
    kit.clock.advance(takeoverAfterMs);
    await expect(join(kit, "f", "db", "worker")).rejects.toMatchObject(taken);
    await join(kit, "f", "edge", "worker");
    expect(namesOf(kit.founder).of(nodeId("f"))).toBe("edge");
  });
});

test("a name that a member only gossips is refused to new nodes and to members that start", async () => {
  const { kit, nodes } = await formed("b", "c");
  publish(kit, "c", { name: "old" });
  await expect(join(kit, "d", "old")).rejects.toMatchObject(taken);
  await expect(claim(nodes[1] as TestNode, "old")).rejects.toMatchObject(taken);
});
