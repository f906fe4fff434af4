import { type AddressPool, readAddressOffer, readAddressPool } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { checkPoolFit, type NodeFit } from "../src/addresses/core/fit.ts";
import { type Balancer, changePool, type PoolOrder } from "../src/addresses/core/pool-change.ts";
import { checkAddressPool } from "../src/addresses/core/pool.ts";

const addressesOf = (pool: string) => checkAddressPool(pool.split(","), { nodeAddresses: [] });
const node = (name: string, offer: string | undefined, more: Partial<NodeFit> = {}): NodeFit => ({
  name,
  isRestricted: false,
  offer: readAddressOffer(offer),
  ...more,
});
const onLan = "subnets 192.0.2.11/24";

describe("a pool", () => {
  test.for([
    ["is in another subnet", "203.0.113.100", [node("a", onLan)], /a: no link is in its subnet.*192.0.2.11\/24/],
    ["is partly outside", "192.0.2.126-192.0.2.130", [node("a", "subnets 192.0.2.11/25")], /hold 192.0.2.128 /],
    ["meets /32 servers", "192.0.2.100", [node("a", "subnets 192.0.2.11/32")], /no subnet with room.*--address-hook/],
    ["meets no arping", "192.0.2.100", [node("a", "none", { problem: "install it" })], /\(a: install it\)/],
    ["meets no nft", "192.0.2.100", [node("a", onLan, { forwardingProblem: "no nft" })], /forwarded: no nft/],
    [
      "only a worker could hold",
      "192.0.2.100",
      [node("a", "none", { problem: "its address interface is none" }), node("w", onLan, { isRestricted: true })],
      /a: its address interface is none; w: a worker holds only/,
    ],
  ] as const)("that %s is refused, with the cause and the way round", ([, pool, nodes, cause]) => {
    const check = () => checkPoolFit(addressesOf(pool), nodes, true);
    expect(check).toThrow(cause);
    expect(check).toThrow(/add --force$/);
  });

  test.for([
    ["one node is on its link", [node("a", "none"), node("b", "subnets 203.0.113.11/24")]],
    ["a node was given its link", [node("a", "any 192.0.2.11/32")]],
    ["a node does not tell", [node("a", onLan), node("b", undefined)]],
  ] as const)("is accepted if %s", ([, nodes]) => {
    expect(() => checkPoolFit(["203.0.113.100"], nodes, true)).not.toThrow();
  });

  test("for the APIs alone needs no forwarding", () => {
    expect(() => checkPoolFit(["192.0.2.100"], [node("a", onLan, { forwardingProblem: "no" })], false)).not.toThrow();
  });
});

describe("a change of the pool", () => {
  const poolOf = (pool: string, more = {}) => readAddressPool({ spec: { addresses: addressesOf(pool), ...more } });
  const home = poolOf("192.0.2.100-192.0.2.109");
  const at = (service: string, ip: string | undefined, asked?: string): Balancer => ({ service, ip, asked });
  const pinned = (service: string, ip: string) => at(service, ip, ip);

  function change(before: AddressPool, pool: string, more: Partial<PoolOrder> = {}) {
    const given = { order: {}, addresses: addressesOf(pool), balancers: [], nodes: [], ...more };
    const { spec, moves } = changePool(before, given);
    const lines = moves.map(({ from, to, users }) => `${from} ${to} ${users.join()}`);
    return { next: readAddressPool({ spec }), lines };
  }

  test("to another subnet keeps each position", () => {
    const balancers = [pinned("web", "192.0.2.103"), at("db", "192.0.2.107")];
    const before = poolOf("192.0.2.100-192.0.2.109", { api: "192.0.2.103" });
    const { next, lines } = change(before, "198.51.100.20-198.51.100.29", { balancers });
    expect(lines).toEqual(["192.0.2.103 198.51.100.23 api,web", "192.0.2.107 198.51.100.27 db"]);
    expect(next).toMatchObject({ apiAddress: "198.51.100.23", moved: { "192.0.2.109": "198.51.100.29" } });
  });

  test("that is repeated leads the first addresses to the last, and forgets them when they return", () => {
    const second = change(change(home, "198.51.100.100-198.51.100.109").next, "203.0.113.10-203.0.113.19").next;
    expect(second.moved).toMatchObject({ "192.0.2.101": "203.0.113.11", "198.51.100.101": "203.0.113.11" });
    expect(change(second, "192.0.2.100-192.0.2.109").next.moved).not.toHaveProperty(["192.0.2.101"]);
    expect(change(second, "192.0.2.1", { addresses: undefined }).next).toEqual(second);
  });

  test("that grows it moves nothing", () => {
    const { next, lines } = change(home, "192.0.2.90-192.0.2.119", { balancers: [pinned("web", "192.0.2.101")] });
    expect([next.apiAddress, next.moved, lines]).toEqual(["192.0.2.100", undefined, []]);
  });

  test("that overlaps the old one moves nobody onto an address in use", () => {
    const balancers = [pinned("web", "192.0.2.101"), pinned("db", "192.0.2.106")];
    const { lines } = change(home, "192.0.2.105-192.0.2.114", { balancers });
    expect(lines).toEqual(["192.0.2.100 192.0.2.110 api", "192.0.2.101 192.0.2.111 web"]);
  });

  test("that has no place for a loadBalancerIP is refused, unless it is forced", () => {
    const balancers = [pinned("web", "192.0.2.107")];
    expect(change(home, "192.0.2.100-192.0.2.102", { balancers }).lines).toEqual(["192.0.2.107 192.0.2.102 web"]);
    expect(() => change(home, "192.0.2.100", { balancers })).toThrow("web would be down");
    expect(change(home, "192.0.2.100", { balancers, order: { force: true } }).lines).toHaveLength(1);
  });

  test("from none finds a place for a Service that asks for another address, unless that is pending already", () => {
    const balancers = [at("web", "192.0.2.11", "10.0.0.104"), at("typo", undefined, "10.0.0.9")];
    const { lines } = change(readAddressPool(undefined), "192.0.2.100-192.0.2.109", { balancers });
    expect(lines).toEqual(["10.0.0.104 192.0.2.104 web"]);
  });

  test.for([
    ["192.0.2.2", "auto"],
    ["10.0.0.2", "10.0.0.2"],
  ] as const)("turns the witness %s into %s", ([witness, expected]) => {
    const nodes = [node("a", "subnets 198.51.100.11/24 10.0.0.11/24")];
    expect(change(poolOf("192.0.2.100", { witness }), "198.51.100.100", { nodes }).next.witness).toBe(expected);
  });
});
