import { BlockList, isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { formatIpv4, ipv4Number } from "@revoada/fabric/util";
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

/** The address in the network of one of `neighbours`, else on the link of the default route, else the only one. */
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
  const chosen = addresses.find(isNear) ?? addresses.find(({ link }) => link === defaultLink);
  return (chosen ?? (addresses.length === 1 ? addresses[0] : undefined))?.address;
}
