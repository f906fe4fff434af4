import { formatIpv4 } from "@revoada/utils";
import { type Cidr, contains } from "../ipv4.ts";
import type { NetworkNode } from "../nodes.ts";
import type { BlockPeer } from "./policy.ts";

function endOf({ base, bits }: Cidr): number {
  return base + 2 ** (32 - bits);
}

/**
 * The addresses of an `ipBlock` as disjoint intervals.
 *
 * Through a tunnel, a node sends from the start of its pod range. Those two addresses follow the node's own, so that a policy means the same in
 * every routing mode.
 */
export function intervalsOf({ cidr, except }: BlockPeer, senders: readonly NetworkNode[]): readonly string[] {
  const named = senders.filter(({ address }) => contains(cidr, address));
  const aliasOf = ({ pods }: NetworkNode): Cidr => ({ base: pods.base, bits: 31 });
  const intervals: (readonly [number, number])[] = named
    .filter(({ address }) => !except.some((hole) => contains(hole, address)))
    .map(aliasOf)
    .map((alias) => [alias.base, endOf(alias)]);
  let start = cidr.base;
  for (const hole of [...except, ...named.map(aliasOf)].toSorted((a, b) => a.base - b.base)) {
    intervals.push([start, Math.min(hole.base, endOf(cidr))]);
    start = Math.max(start, endOf(hole));
  }
  intervals.push([start, endOf(cidr)]);
  return intervals
    .filter(([first, end]) => first < end)
    .map(([first, end]) => (end - first === 1 ? formatIpv4(first) : `${formatIpv4(first)}-${formatIpv4(end - 1)}`));
}
