import { parseNodeId, silentLogger, type Member, type MembershipChange, type NodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { followMembers } from "../src/loop/member-connections.ts";

const [first, second] = ["aa", "bb"].map((byte) => parseNodeId(byte.repeat(32))) as [NodeId, NodeId];

function member(id: NodeId, status: Member["status"], generation = 1): Member {
  return { id, status, generation, incarnation: 1, addresses: [], keys: new Map(), statusSinceMs: 0 };
}

function snapshot(...members: readonly Member[]): MembershipChange {
  return { type: "snapshot", view: { self: first, members: new Map(members.map((each) => [each.id, each])) } };
}

async function follow(changes: readonly MembershipChange[], holdsReplica = true) {
  const closed: unknown[] = [];
  const dialled: NodeId[] = [];
  await followMembers({
    membership: {
      async *changes() {
        yield* changes;
      },
    },
    transport: { redial: (id) => void dialled.push(id), disconnect: (...target) => void closed.push(target) },
    holdsReplica: () => holdsReplica,
    logger: silentLogger,
    signal: new AbortController().signal,
  });
  return { dialled, closed };
}

const redialled = async (...changes: readonly MembershipChange[]) => (await follow(changes)).dialled;

test("only a node without a replica closes its bulk connection to a member, once, when it is declared dead", async () => {
  const changes = (["alive", "suspect", "dead", "dead"] as const).map((status) => snapshot(member(second, status)));
  expect((await follow(changes, false)).closed).toEqual([[second, "bulk"]]);
  expect((await follow(changes.slice(0, 2), false)).closed).toEqual([]);
  expect((await follow(changes, true)).closed).toEqual([]);
});

test("a member that was dead and lives again is redialled, one that only falls silent is not", async () => {
  const dead = { type: "changed", member: member(second, "dead") } as const;
  const alive = { type: "changed", member: member(second, "alive") } as const;
  expect(await redialled(snapshot(member(second, "alive")), dead)).toEqual([]);
  expect(await redialled(snapshot(member(second, "alive")), dead, alive, alive)).toEqual([second]);
});

test("a member that restarted before its failure was detected is redialled", async () => {
  const anew = { type: "changed", member: member(second, "alive", 2) } as const;
  expect(await redialled(snapshot(member(second, "alive")), anew)).toEqual([second]);
});

test("a new member, or one that was forgotten, is not redialled", async () => {
  const alive = { type: "changed", member: member(second, "alive") } as const;
  expect(await redialled(snapshot(member(first, "alive")), alive)).toEqual([]);
  expect(await redialled(snapshot(member(second, "dead")), { type: "forgotten", id: second }, alive)).toEqual([]);
});

test("a snapshot after an overflow is compared with the previous view", async () => {
  const states = [snapshot(member(second, "suspect")), snapshot(member(second, "alive"))];
  expect(await redialled(...states)).toEqual([second]);
  expect(await redialled(snapshot(member(second, "dead")), snapshot(), snapshot(member(second, "alive")))).toEqual([]);
});
