import { expect, test } from "vitest";
import { checkAddressPool } from "../src/addresses/core/pool.ts";

const check = (pool: string) =>
  checkAddressPool(pool.split(","), { nodeAddresses: ["192.0.2.11/24", "::1", "node.example"] });

test("ranges, networks and single addresses are listed in their order", () => {
  expect(check("192.0.2.50,192.0.2.20 - 192.0.2.21,192.0.2.30/31")).toEqual(
    [50, 20, 21, 30, 31].map((last) => `192.0.2.${last}`),
  );
});

test.for([
  ["192.0.2.0/24", "overlaps the node address 192.0.2.11"],
  ["10.244.3.1", "overlaps the pod range 10.244.0.0/16"],
  ["10.95.255.250-10.96.0.0", "overlaps the Service range 10.96.0.0/16"],
  ["192.0.2.240/28", "broadcast address 192.0.2.255"],
  ["224.0.0.1", "reserved range"],
  ["192.0.2.20-192.0.2.30,192.0.2.30", "overlaps its own range"],
  ["192.0.2.30-192.0.2.20", "ends before it begins"],
  ["192.0.2.100/28", "would begin at 192.0.2.96"],
  ["172.16.0.0/12", "more than 256 addresses"],
  ["192.0.2.256", "is not an IPv4 address"],
  ["2001:db8::/120", "is not an IPv4 address"],
  ["", "is not an IPv4 address"],
] as const)("the pool %j is refused: %s", ([pool, reason]) => {
  expect(() => check(pool)).toThrow(reason);
});
