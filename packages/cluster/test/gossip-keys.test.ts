import { type Formation, type Member, type NodeId, type NodeRecord, parseNodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { replicasByPreference } from "../src/gossip-keys.ts";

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
