import { type Formation, type Member, type NodeId, type NodeRecord, parseNodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { gossipedLeadership, replicasByPreference } from "../src/gossip-keys.ts";

function member(byte: string, status: Member["status"], keys: Record<string, string> = {}): Member {
  const id = parseNodeId(byte.repeat(32));
  return {
    id,
    status,
    generation: 1,
    incarnation: 1,
    addresses: [],
    keys: new Map(Object.entries(keys)),
    statusSinceMs: 0,
  };
}

test("replicas are tried leader first, then API servers, and a suspected leader last", () => {
  const self = member("ee", "alive");
  const wanted = [
    member("dd", "alive", { leads: "2" }),
    member("cc", "alive", { duties: "api" }),
    member("bb", "alive"),
    member("aa", "suspect", { leads: "3", duties: "api" }),
  ];
  const members = new Map([self, ...wanted].toReversed().map((one) => [one.id, one]));
  const nodes: ReadonlyMap<NodeId, NodeRecord> = new Map(
    members.keys().map((id) => [id, { replica: "voter" } as NodeRecord]),
  );
  expect(replicasByPreference({ nodes } as Formation, { self: self.id, members })).toEqual(wanted.map(({ id }) => id));
});

test("a node with a role limit is neither taken for the leader nor asked, whatever it publishes", () => {
  const self = member("ee", "alive");
  const leader = member("dd", "alive", { leads: "2" });
  const observer = member("cc", "alive", { leads: "9", duties: "api" });
  const view = { self: self.id, members: new Map([self, leader, observer].map((one) => [one.id, one])) };
  const nodes: ReadonlyMap<NodeId, NodeRecord> = new Map([
    [leader.id, { replica: "voter" } as NodeRecord],
    [observer.id, { replica: "learner", limitedTo: "observer" } as NodeRecord],
  ]);
  expect(gossipedLeadership({ nodes } as Formation, view)).toEqual({ leader: leader.id, term: 2 });
  expect(replicasByPreference({ nodes } as Formation, view)).toEqual([leader.id]);
});
