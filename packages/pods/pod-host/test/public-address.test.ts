import type { ClusterNode, NodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { type PublicAddressFacts, publicAddressProblems } from "../src/pods/public-address.ts";

const outer = "203.0.113.11";
const other = (host: string, declared = ""): Pick<PublicAddressFacts, "members"> => {
  const facts = new Map([["public-address", declared]]);
  const member: ClusterNode = { id: "b" as NodeId, name: "b", addresses: [`${host}:7400`], isAlive: true, facts };
  return { members: [member] };
};

test.for<[string, Partial<PublicAddressFacts>, string]>([
  ["another node's link has", other("192.0.2.12", outer), "true belongs to node b"],
  ["peers reach another node at", other(outer), "true belongs to node b"],
  ["a worker claims", { ...other(outer), isWorker: () => true }, "false belongs to node b"],
  ["a router leads to two nodes", other("192.0.2.12", `${outer} nat`), ""],
  ["the kernel does not forward", { whyNoRules: "nftables needs root" }, "true serves no load balancer"],
  ["a pool leaves unused", { pool: ["192.0.2.100"] }, "false serves nothing, because load balancers use the pool"],
  ["a Service has beside the pool", { pool: ["192.0.2.100"], isUsed: true }, ""],
])("a public address that %s is reported as it should be", ([, given, expected]) => {
  const node = { name: "a", address: "192.0.2.11", publicAddress: outer };
  const facts = { node, members: [], isWorker: () => false, pool: [], whyNoRules: undefined, isUsed: false };
  const problems = publicAddressProblems({ ...facts, ...given });
  expect(
    problems.map(({ failsHealth, message }) => `${failsHealth} ${/node a ([^:]+)/.exec(message)?.[1]}`).join(),
  ).toBe(expected);
});
