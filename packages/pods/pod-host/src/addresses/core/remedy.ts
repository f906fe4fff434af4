/** What to do about an address that the nodes' network has no place for. */
import type { ClusterNode } from "@revoada/fabric";
import { formatIpv4, hostOf, ipv4Number } from "@revoada/utils";
import {
  type AddressOffer,
  addressOfferKey,
  isInSubnet,
  mayHoldAddress,
  readAddressOffer,
} from "@revoada/workload/internal/objects";
import type { Claim } from "./claim.ts";
import { holderAt, problemAt, unrouted } from "./offers.ts";

/** Routers and switches are often at the end of a subnet. */
const spareAtEnd = 5;

/** The cluster's addresses at one moment. */
export interface AddressSample {
  readonly pool: readonly string[];
  /** The claims of the addresses in use. */
  readonly used: ReadonlyMap<string, Claim | undefined>;
  readonly alive: readonly ClusterNode[];
}

/** Both are sentences without their full stops. */
export interface PoolRemedy {
  /** The addresses in use that it is about. */
  readonly addresses: readonly string[];
  readonly cause: string;
  readonly action: string;
}

const offerOf = ({ facts }: ClusterNode): AddressOffer | undefined => readAddressOffer(facts.get(addressOfferKey));

/** The subnet in which most nodes reach each other. Others may be those of Docker's bridges. */
function commonSubnet(alive: readonly ClusterNode[]): string | undefined {
  const own = alive.flatMap((node) =>
    (offerOf(node)?.subnets ?? []).filter((one) => node.addresses.some((at) => one.startsWith(`${hostOf(at)}/`))),
  );
  const peersIn = (subnet: string): number => own.filter((one) => isInSubnet(one.replace(/\/.*/, ""), subnet)).length;
  return own.toSorted((one, other) => peersIn(other) - peersIn(one))[0];
}

function asRanges(numbers: readonly number[]): string {
  const runs: [first: number, last: number][] = [];
  for (const number of numbers) {
    const run = runs.at(-1);
    if (run?.[1] === number - 1) run[1] = number;
    else runs.push([number, number]);
  }
  return runs.map((run) => [...new Set(run)].map(formatIpv4).join("-")).join(",");
}

/** The pool with the same host numbers in the subnet, or else with a block near its end. Undefined if there is no room. */
function suggestPool(
  pool: readonly string[],
  moving: readonly string[],
  subnet: string,
  nodeAddresses: readonly string[],
): string | undefined {
  const [own = "", bits] = subnet.split("/");
  const size = Math.min(256, 2 ** (32 - Number(bits)));
  const start = ipv4Number(own) - (ipv4Number(own) % size);
  const taken = new Set([start, start + size - 1, ...[...nodeAddresses, ...pool].map(ipv4Number)]);
  const candidates = [moving.map((one) => start + (ipv4Number(one) % size))];
  for (let first = start + size - spareAtEnd - moving.length; first > start + 1; first -= 1)
    candidates.push(moving.map((_, index) => first + index));
  const found = candidates.find((all) => new Set(all).size === all.length && !all.some((one) => taken.has(one)));
  return found && asRanges(pool.map((one) => found[moving.indexOf(one)] ?? ipv4Number(one)));
}

/** Undefined unless addresses that were held once are now outside the subnets of all nodes, as after a change of the router. */
export function subnetRemedy({ pool, used, alive }: AddressSample): PoolRemedy | undefined {
  const subnets = alive.flatMap((node) => offerOf(node)?.subnets ?? []);
  const isOutside = (address: string): boolean => !subnets.some((one) => isInSubnet(address, one));
  const isLost = (address: string): boolean => {
    if (alive.every((node) => !mayHoldAddress(offerOf(node), address))) return true;
    // A node that was given its link goes on holding the address there.
    const position = pool.indexOf(address);
    const holder = holderAt(position, used.get(address), alive);
    return holder !== undefined && problemAt(position, holder, alive)?.endsWith(unrouted) === true;
  };
  const addresses = [...used.keys()].filter((one) => isOutside(one) && isLost(one));
  if (addresses.every((one) => used.get(one) === undefined)) return undefined;
  const subnet = commonSubnet(alive);
  if (subnet === undefined) return undefined;
  const nodeAddresses = subnets.map((one) => one.replace(/\/.*/, ""));
  const [own = "", bits] = subnet.split("/");
  const network = formatIpv4(ipv4Number(own) - (ipv4Number(own) % 2 ** (32 - Number(bits))));
  const suggestion = suggestPool(pool, pool.filter(isOutside), subnet, nodeAddresses) ?? "RANGE";
  return {
    addresses,
    cause: `the nodes are now in ${network}/${bits}, and the pool is not`,
    action: `Check that the router's DHCP range leaves these addresses out, then run: revoada address set --pool ${suggestion}`,
  };
}

/** For each address of the pool that is a node's own, as after a new lease of DHCP: what that means, and what to do. */
export function overlapsOf(pool: readonly string[], alive: readonly ClusterNode[]): ReadonlyMap<string, string> {
  const action =
    "Keep the pool out of the router's DHCP range and renew that machine's lease, or run: revoada address set --pool RANGE";
  const overlaps = alive.flatMap((node) =>
    (offerOf(node)?.subnets ?? [])
      .map((one) => one.replace(/\/.*/, ""))
      .filter((own) => pool.includes(own))
      .map(
        (own) => [own, `${own} is in the pool, but node ${node.name} has it as its own address. ${action}`] as const,
      ),
  );
  return new Map(overlaps);
}

/** What to do about an address that all nodes have ruled out; undefined for any other. */
export function remedyAt(
  address: string,
  moved: PoolRemedy | undefined,
  alive: readonly ClusterNode[],
): string | undefined {
  if (moved?.addresses.includes(address)) return `${moved.cause}. ${moved.action}`;
  const overlap = overlapsOf([address], alive).get(address);
  if (overlap !== undefined) return overlap;
  if (alive.length === 0 || alive.some((node) => mayHoldAddress(offerOf(node), address))) return undefined;
  return "no node can hold it. To see why, run: revoada address list";
}
