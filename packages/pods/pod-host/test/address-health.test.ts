import type { ClusterNode, LeaseId, Metrics } from "@revoada/fabric";
import { expect, test, vi } from "vitest";
import { AddressHealth } from "../src/addresses/address-health.ts";
import { problemAt } from "../src/addresses/core/offers.ts";
import { checkAddressPool } from "../src/addresses/core/pool.ts";
import { YieldDelay } from "../src/addresses/core/reach.ts";
import { routersIn } from "../src/addresses/core/routers.ts";
import { checkLink } from "../src/addresses/link-check.ts";

const address = "192.0.2.100";
const claim = { holder: "a", nodeId: "a", lease: 1 as LeaseId, witnesses: [], released: false };

function node(name: string, gossip: Record<string, string>): ClusterNode {
  const facts = new Map(Object.entries(gossip).map(([key, value]) => [`addresses.${key}`, value]));
  return { name, facts } as unknown as ClusterNode;
}

function sampled(seconds: number, ...alive: readonly ClusterNode[]) {
  const gauge = vi.fn<Metrics["gauge"]>();
  const health = new AddressHealth({ gauge });
  for (let second = 0; second < seconds; second += 1)
    health.sample({ pool: [address], used: new Map([[address, claim]]), alive });
  return { health, gauge };
}

test("a pool that no node can hold fails health and sets the gauge, until it is replaced", () => {
  const unable = { scores: "0", problems: "* no link" };
  const { health, gauge } = sampled(4, node("a", unable), node("b", unable));
  expect(health.problems).toMatchObject([{ failsHealth: true }]);
  expect(health.problems[0]?.message).toMatch(/^no node can hold 192.0.2.100 \(a, b: no link\).*--pool/);
  expect(gauge).toHaveBeenLastCalledWith("revoada_address_unreachable", 1, { address });
  health.sample({ pool: [], used: new Map(), alive: [] });
  expect(health.problems).toEqual([]);
  expect(gauge).toHaveBeenLastCalledWith("revoada_address_unreachable", 0, { address });
});

test("a node with an address of the pool is named, and fails health only once that address is in use", () => {
  const alive = [node("b", { scores: "0", offer: `subnets ${address}/24` })];
  const message = expect.stringMatching(/^192.0.2.100 is in the pool, but node b has it .*DHCP.*address set/);
  const health = new AddressHealth({ gauge: () => undefined });
  health.sample({ pool: [address], used: new Map(), alive });
  expect(health.problems).toMatchObject([{ message, failsHealth: false }]);
  expect(sampled(4, ...alive).health.problems).toMatchObject([{ message, failsHealth: true }]);
});

test("an address that no node has taken yet mentions the quorum only while there is no leader", () => {
  const alive = [node("a", { scores: "9" })];
  expect(problemAt(0, undefined, alive, true)).toBe("waiting for a node to take it");
  expect(problemAt(0, undefined, alive, false)).toContain("needs a quorum");
});

test("a pool with the address of the router is refused", () => {
  const routers = routersIn(
    "Iface\tDestination\tGateway \tFlags\neth0\t00000000\tFE0200C0\t0003\t0\neth0\t000200C0\t00000000\t0001\t0\n",
  );
  expect(routers).toEqual(["192.0.2.254"]);
  expect(() => checkAddressPool(["192.0.2.250-192.0.2.254"], { nodeAddresses: [], routers })).toThrow(
    "overlaps the router 192.0.2.254",
  );
});

function afterNewRouter(ownAddresses: readonly string[], gossip: Record<string, string> = {}, wasHeld = true) {
  const pool = [100, 101, 102].map((host) => `192.0.2.${host}`);
  const alive = ownAddresses.map((own, index) => ({
    ...node("abc"[index]!, { scores: "000", offer: `subnets 172.17.0.1/16 ${own}`, ...gossip }),
    addresses: [own.replace(/\/.*/, ":7400")],
  }));
  const health = new AddressHealth({ gauge: () => undefined });
  const used = new Map(pool.slice(0, 2).map((one) => [one, wasHeld ? claim : undefined]));
  for (let second = 0; second < 20; second += 1) health.sample({ pool, used, alive });
  return health.problems.map(({ message }) => message);
}

test("after a new router, one problem names the subnet and the pool with the same host numbers", () => {
  expect(afterNewRouter(["198.51.100.11/24", "198.51.100.12/24"])).toEqual([
    "no node can serve 192.0.2.100, 192.0.2.101: the nodes are now in 198.51.100.0/24, and the pool is not. " +
      "Check that the router's DHCP range leaves these addresses out, then run: revoada address set --pool 198.51.100.100-198.51.100.102",
  ]);
});

test.for([
  ["a node has one of those", "198.51.100.101/24", "198.51.100.248-198.51.100.250"],
  ["the subnet is larger", "10.0.5.7/16", "10.0.5.100-10.0.5.102"],
  ["the subnet is smaller", "198.51.100.2/26", "198.51.100.36-198.51.100.38"],
  ["the subnet has no room", "198.51.100.2/32", "RANGE"],
] as const)("the suggested pool differs if %s", ([, own, pool]) => {
  expect(afterNewRouter([own])[0]?.split("--pool ")[1]).toBe(pool);
});

test("a holder that keeps the old address on its named link gets the same advice", () => {
  const problems = `0 ${address} is outside the link's subnet, and not routed to it`;
  const gossip = { offer: "any 198.51.100.11/24", scores: "999", states: "hh-", outlooks: "200", problems };
  expect(afterNewRouter(["198.51.100.11/24"], gossip)).toEqual([expect.stringContaining("--pool 198.51.100.100-")]);
});

test("a pool that was never held is not taken for a change of the network", () => {
  expect(afterNewRouter(["198.51.100.11/24"], {}, false).join()).not.toContain("DHCP");
});

test.for([
  ["is held by an earlier release", node("a", { scores: "9", states: "h" }), []],
  ["another host has", node("a", { scores: "9", states: "c" }), [true]],
  ["a node holds without its claim", node("b", { scores: "9", states: "h" }), [true]],
  ["has a holder that is cut off", node("a", { scores: "4", states: "h", outlooks: "2" }), [true]],
  ["has only lost its witness", node("a", { scores: "6", states: "h", outlooks: "1" }), [false]],
] as const)("an address that %s is judged after the time of a move", ([, alive, fails]) => {
  expect(sampled(10, alive).health.problems).toEqual([]);
  expect(sampled(20, alive).health.problems.map(({ failsHealth }) => failsHealth)).toEqual(fails);
});

test.for([
  ["whole", "there is nobody to ask", undefined, [], undefined, []],
  ["whole", "a witness that drops IP packets answers ARP", "gateway", ["b"], undefined, ["gateway"]],
  ["whole", "the witness has begun to drop IP packets", "gateway", ["b"], false, ["gateway", "b"]],
  ["whole", "it has no witness and one node answers", undefined, ["b", "c"], undefined, ["c"]],
  ["no-witness", "only a node answers", "gateway", ["b"], false, ["b"]],
  ["cut", "nothing but the witness's ARP gets through", "gateway", ["b"], false, ["gateway"]],
  ["cut", "it has no witness and no node answers", undefined, ["b"], undefined, []],
] as const)("a link is %s if %s", async ([reach, , witness, peers, answersIp, answering]) => {
  const state = await checkLink({
    device: "eth1",
    witness,
    peers,
    witnessAnswersIp: async () => answersIp,
    answersArp: async (host) => answering.some((one) => one === host),
  });
  expect(state.reach).toBe(reach);
});

test("a holder without its witness yields only to a node that stays better, and any other holder at once", () => {
  const delay = new YieldDelay();
  const at = (seconds: number, isOutranked: boolean) =>
    delay.mayYield(address, isOutranked, "no-witness", seconds * 1000);
  expect([at(0, true), at(5, true), at(6, false), at(8, true), at(13, true)]).not.toContain(true);
  expect(at(16, true)).toBe(true);
  expect(new YieldDelay().mayYield(address, true, "whole", 0)).toBe(true);
});
