/** The address at which visitors reach a machine, where it is not the one that its peers use. */

/** A node with a public address gossips it under this key. */
export const publicAddressKey = "public-address";

/** What a node gossips about its public address. */
export interface PublicAddress {
  readonly address: string;
  /** True if no link of the machine has it. */
  readonly isBehindNat: boolean;
}

const octet = String.raw`(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`;
const ipv4 = new RegExp(String.raw`^${octet}(\.${octet}){3}$`);

/** True for an IPv4 address at which another machine can be reached: not unspecified, loopback, link-local, multicast or reserved. */
export function isVisitable(address: string): boolean {
  return ipv4.test(address) && !/^(0|127|169\.254)\./.test(address) && Number.parseInt(address) < 224;
}

/** The value for {@link publicAddressKey}. */
export function encodePublicAddress({ address, isBehindNat }: PublicAddress): string {
  return isBehindNat ? `${address} nat` : address;
}

/** Undefined for a node without one, and for one that gossip has not heard. */
export function publicAddressOf(facts: ReadonlyMap<string, string> | undefined): PublicAddress | undefined {
  const [address = "", ...marks] = facts?.get(publicAddressKey)?.split(" ") ?? [];
  return isVisitable(address) ? { address, isBehindNat: marks.includes("nat") } : undefined;
}
