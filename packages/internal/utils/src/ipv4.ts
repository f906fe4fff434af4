/** The number of a valid dotted IPv4 address. */
export function ipv4Number(address: string): number {
  return address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
}

/** The inverse of {@link ipv4Number}. */
export function formatIpv4(number: number): string {
  return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join(".");
}

/**
 * Networks that the internet does not route, after RFC 6890. Of the three for documentation, the manual and the tests take 192.0.2.0/24 for a LAN, and
 * the other two for the internet.
 */
const localNetworks = [
  ["0.0.0.0", 8],
  ["10.0.0.0", 8],
  ["100.64.0.0", 10],
  ["127.0.0.0", 8],
  ["169.254.0.0", 16],
  ["172.16.0.0", 12],
  ["192.0.0.0", 24],
  ["192.0.2.0", 24],
  ["192.168.0.0", 16],
  ["198.18.0.0", 15],
  ["224.0.0.0", 3],
] as const;

/**
 * True for an IPv4 address of the internet. False for those of LANs, VPNs and carriers' NAT, for loopback, and for text that is no IPv4 address.
 *
 * The length of the link's prefix says nothing: providers put strangers' servers into one subnet.
 */
export function isPublicIpv4(address: string): boolean {
  if (!/^\d{1,3}(\.\d{1,3}){3}$/.test(address) || formatIpv4(ipv4Number(address)) !== address) return false;
  return !localNetworks.some(([base, bits]) => (ipv4Number(address) ^ ipv4Number(base)) >>> (32 - bits) === 0);
}
