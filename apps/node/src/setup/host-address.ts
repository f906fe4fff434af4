import { BlockList, isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { formatIpv4, ipv4Number } from "@revoada/utils";
import { readIfPresent } from "../service/system.ts";

export interface HostAddress {
  readonly link: string;
  readonly address: string;
  /** The address with its prefix length. */
  readonly cidr: string;
}

/** The machine's own IPv4 addresses: not loopback, those of the pod network or floating ones. */
export function hostAddresses(): readonly HostAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([link, addresses = []]) =>
    addresses
      .filter(({ family, internal }) => family === "IPv4" && !internal && !/^revoada|:rv$/.test(link))
      .map(({ address, cidr }) => ({ link, address, cidr: cidr ?? `${address}/32` })),
  );
}

/** Whether a network contains an address, or the first address of a range. */
export function contains(cidr: string, addressOrRange: string): boolean {
  const [base = "", bits] = cidr.split("/");
  const [address = ""] = addressOrRange.split(/[-/]/);
  const network = new BlockList();
  network.addSubnet(base, Number(bits));
  return isIPv4(address) && network.check(address);
}

/** `192.0.2.0/24` for `192.0.2.11/24`. */
export function networkOf(cidr: string): string {
  const [address = "", bits] = cidr.split("/");
  const number = ipv4Number(address);
  return `${formatIpv4(number - (number % 2 ** (32 - Number(bits))))}/${bits}`;
}

/** Bridges of containers and virtual machines, link-local addresses, and those with which a host translates IPv4 to IPv6 (RFC 7335). */
function leadsNowhere({ link, address }: HostAddress): boolean {
  return (
    /^(docker\d|br-[\da-f]{12}$|podman|cni|virbr|lx[cd]br|incusbr)/.test(link) ||
    /^(169\.254|192\.0\.0)\./.test(address)
  );
}

/** False on a machine that has only IPv6, or no network. */
export function hasIpv4(addresses: readonly HostAddress[] = hostAddresses()): boolean {
  return !addresses.every(leadsNowhere);
}

/** The address in the network of one of `neighbours`, else on the link of the default route, else the only one that others may reach. */
export function chooseAddress(
  neighbours: readonly string[],
  addresses: readonly HostAddress[] = hostAddresses(),
  routes: string = readIfPresent("/proc/net/route") ?? "",
): string | undefined {
  // The kernel lists the default route with the lowest metric first. The eighth column is the mask.
  const defaultLink = /^(\S+)\t0{8}\t(?:\S+\t){5}0{8}\t/m.exec(routes)?.[1];
  // Docker's bridge has the same address on every machine.
  const isNear = ({ cidr, address }: HostAddress): boolean =>
    neighbours.some((other) => other !== address && contains(cidr, other));
  const usable = addresses.filter((address) => !leadsNowhere(address));
  const chosen = addresses.find(isNear) ?? usable.find(({ link }) => link === defaultLink);
  return (chosen ?? (usable.length === 1 ? usable[0] : undefined))?.address;
}
