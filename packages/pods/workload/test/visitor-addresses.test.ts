import type { NodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { registeredNode } from "../src/contract/registered-node.ts";
import { entrancesOf, suitsPool } from "../src/contract/visitor-addresses.ts";
import type { Node } from "../src/types/core.ts";

function node(name: string, underlay: string, external?: string): Node {
  const annotations = { "revoada.dev/pod-network": "auto", "revoada.dev/underlay": underlay };
  const addresses = [
    { type: "InternalIP", address: underlay.replace(/\/.*/, "") },
    ...(external === undefined ? [] : [{ type: "ExternalIP", address: external }]),
  ];
  return { apiVersion: "v1", kind: "Node", metadata: { name, annotations }, status: { addresses } };
}

const home = node("home", "192.0.2.11/24");
const server = node("server", "192.0.2.12/24", "203.0.113.11");

test.for<[string, Node[], boolean]>([
  ["a LAN", [home], true],
  ["a LAN and a rented server", [home, node("b", "203.0.113.11/32")], true],
  ["rented servers", [node("a", "203.0.113.11/24"), node("b", "192.0.2.12/32")], false],
  ["a public machine in a VPN", [home, server], false],
])("for %s, whether a pool is advised is known", ([, nodes, expected]) => {
  expect(suitsPool(nodes)).toBe(expected);
});

test("a worker's public address takes no visitors away from the other nodes", () => {
  expect(entrancesOf([home, server], () => false)).toEqual([server]);
  expect(entrancesOf([home, server], (name) => name === "server")).toEqual([home, server]);
});

test("a node takes visitors again once it registers without none", () => {
  const registration = {
    id: "1" as NodeId,
    name: "home",
    capacity: {},
    runtimes: [],
    addresses: home.status?.addresses ?? [],
  };
  const closed = registeredNode(home, { ...registration, takesNoVisitors: true });
  expect(entrancesOf([closed], () => false)).toEqual([]);
  expect(entrancesOf([registeredNode(closed, registration)], () => false)).toHaveLength(1);
});
