import { FabricError } from "@revoada/fabric";
import { defaultPodRange } from "@revoada/fabric/internal";
import { formatIpv4, ipv4Number } from "@revoada/utils";

/** Nodes gossip one character for each address. */
export const maxPoolSize = 256;
const octet = String.raw`(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`;
const addressPattern = new RegExp(String.raw`^${octet}(\.${octet}){3}$`);
const reservedRanges = ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3"];

/** What a pool must not overlap. */
export interface PoolSurroundings {
  /** With a prefix length, as in `192.0.2.7/24`, the first and the last address of the subnet are refused too. */
  readonly nodeAddresses: readonly string[];
  /** The gateways of the nodes' routes. */
  readonly routers?: readonly string[] | undefined;
  readonly podRange?: string | undefined;
  readonly serviceRange?: string | undefined;
}

export function isAddress(value: unknown): value is string {
  return typeof value === "string" && addressPattern.test(value);
}

export function refuse(message: string): never {
  throw new FabricError("ADDRESS_INVALID", message);
}

function boundsOf(range: string): readonly [first: number, last: number] | undefined {
  const [, from, to = from, bits = "32"] = /^([\d.]+)(?:\s*-\s*([\d.]+)|\/(\d\d?))?$/.exec(range.trim()) ?? [];
  if (!isAddress(from) || !isAddress(to) || Number(bits) > 32) return undefined;
  const size = 2 ** (32 - Number(bits));
  const startOf = (address: string): number => ipv4Number(address) - (ipv4Number(address) % size);
  return [startOf(from), startOf(to) + size - 1];
}

function obstaclesOf(around: PoolSurroundings): readonly (readonly [range: string, name: string])[] {
  const { nodeAddresses, routers = [], podRange = defaultPodRange, serviceRange = "10.96.0.0/16" } = around;
  const edges = nodeAddresses.flatMap((cidr) => {
    const [first = 0, last = 0] = boundsOf(cidr) ?? [];
    return last - first > 1 ? [first, last] : [];
  });
  return [
    ...nodeAddresses.map((one) => [one.replace(/\/.*/, ""), "the node address"] as const),
    [podRange, "the pod range"],
    ...routers.map((one) => [one, "the router"] as const),
    [serviceRange, "the Service range"],
    ...reservedRanges.map((one) => [one, "the reserved range"] as const),
    ...edges.map((one) => [formatIpv4(one), "the network or broadcast address"] as const),
  ];
}

/** The addresses of a pool, in order. A range is `FIRST-LAST`, a CIDR or one address. Throws `ADDRESS_INVALID` with the reason. */
export function checkAddressPool(pool: readonly string[], surroundings: PoolSurroundings): readonly string[] {
  const obstacles = [...obstaclesOf(surroundings)];
  const addresses: string[] = [];
  for (const range of pool) {
    const [first, last] =
      boundsOf(range) ??
      refuse(
        `the pool ${JSON.stringify(range)} is not an IPv4 address, a CIDR or a range such as 192.0.2.100-192.0.2.110`,
      );
    if (first > last) refuse(`the pool ${range} ends before it begins`);
    for (const [other, name] of obstacles) {
      const [from, to] = boundsOf(other) ?? [Infinity, 0];
      if (first <= to && from <= last) refuse(`the pool ${range} overlaps ${name} ${other}`);
    }
    if (range.includes("/") && !range.trim().startsWith(`${formatIpv4(first)}/`))
      refuse(`the pool ${range} would begin at ${formatIpv4(first)}: write that, or a range FIRST-LAST`);
    if (addresses.length + last - first >= maxPoolSize)
      refuse(`with ${range}, the pool has more than ${maxPoolSize} addresses`);
    for (let number = first; number <= last; number += 1) addresses.push(formatIpv4(number));
    obstacles.push([range, "its own range"]);
  }
  return addresses;
}
