import { expect, test } from "vitest";
import { isCompatible } from "../src/core/cut-off.ts";
import { isTunnelled, type NetworkNode, readNodes } from "../src/core/nodes.ts";
import { RuleCache } from "../src/core/port-rules.ts";
import { serviceRules } from "../src/core/service-rules.ts";
import { peersToTest, strandedFlows } from "../src/core/switching.ts";
import { cidr, input } from "./rules.ts";

const steps = {
  plain: ["auto", ""],
  untested: ["auto", "KEY SIGNATURE untested"],
  tested: ["vxlan", "KEY SIGNATURE"],
  required: ["wireguard", "KEY SIGNATURE"],
} as const;

function nodeAt(step: keyof typeof steps, index = 1): NetworkNode {
  const [mode, key] = steps[step];
  const annotations = {
    "revoada.dev/pod-network": mode,
    "revoada.dev/wireguard-key": key,
    "revoada.dev/underlay": `192.0.2.${index}/24`,
  };
  const value = { metadata: { annotations }, spec: { podCIDR: `10.244.${index}.0/24` } };
  return readNodes([{ ref: { kind: "Node", name: `${step}-${index}` }, value }])[0] as NetworkNode;
}

test.for([
  ["plain", "plain", "clear"],
  ["plain", "untested", "clear"],
  ["plain", "tested", "clear"],
  ["untested", "untested", "clear"],
  ["untested", "tested", "clear"],
  ["tested", "tested", "tunnel"],
  ["untested", "required", "tunnel"],
  ["tested", "required", "tunnel"],
  ["required", "required", "tunnel"],
  ["plain", "required", "no route"],
] as const)("both ends of a %s and a %s node choose: %s", ([one, other, expected]) => {
  const routeOf = (a: NetworkNode, b: NetworkNode) =>
    isTunnelled(a, b) ? "tunnel" : isCompatible(a, b) ? "clear" : "no route";
  expect([routeOf(nodeAt(one), nodeAt(other)), routeOf(nodeAt(other), nodeAt(one))]).toEqual([expected, expected]);
});

test("a key is tested against all that it would be used with, except dead nodes that will test their own", () => {
  const others = [nodeAt("plain"), nodeAt("untested"), nodeAt("untested", 2), nodeAt("tested"), nodeAt("required")];
  const awaited = peersToTest(others, new Set(["untested-2", "tested-1"]));
  expect(awaited.map(({ name }) => name)).toEqual(["untested-1", "tested-1"]);
});

test("only the mode wireguard drops pod traffic outside the tunnel", () => {
  const chainsOf = (self: NetworkNode) => {
    const own = { ...input, self };
    const { chains } = serviceRules(new RuleCache().rulesOf([], own), own).table;
    return [...chains.keys()].filter((name) => name.startsWith("wireguard-"));
  };
  expect(chainsOf(nodeAt("plain"))).toEqual([]);
  expect(chainsOf(nodeAt("tested"))).toEqual(["wireguard-source", "wireguard-mss"]);
  expect(chainsOf(nodeAt("required"))).toEqual(expect.arrayContaining(["wireguard-in", "wireguard-out"]));
});

test("the flows that a change to the tunnel strands are those from the node's own address to the peer's pods", () => {
  const flow = (client: string, server: string, source: string) =>
    `udp      17 29 src=${client} dst=10.96.0.5 sport=4000 dport=53 [UNREPLIED] src=${server} dst=${source} sport=53 dport=4000 mark=0 use=1\n`;
  const listing = [
    flow("203.0.113.9", "10.244.1.7", "192.0.2.10"),
    flow("10.244.0.4", "10.244.1.8", "10.244.0.4"),
    flow("203.0.113.9", "10.244.2.7", "192.0.2.10"),
  ];
  expect(strandedFlows(listing.join(""), [nodeAt("tested")], cidr("10.244.0.0/16"))).toEqual([
    "--reply-src 10.244.1.7 --reply-dst 192.0.2.10",
  ]);
});
