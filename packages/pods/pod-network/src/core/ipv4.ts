import { formatIpv4, ipv4Number } from "@revoada/utils";

/** An IPv4 network. */
export interface Cidr {
  /** Its first address, as a number. */
  readonly base: number;
  readonly bits: number;
}

const octet = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
const addressPattern = new RegExp(`^${octet}(\\.${octet}){3}$`);

export function isAddress(value: unknown): value is string {
  return typeof value === "string" && addressPattern.test(value);
}

export function isLoopback(address: string): boolean {
  return address.startsWith("127.");
}

function sizeOf(bits: number): number {
  return 2 ** (32 - bits);
}

/** Clears the host bits. Undefined for anything but `a.b.c.d/n`. */
export function parseCidr(value: unknown): Cidr | undefined {
  const [, address, length] = (typeof value === "string" ? /^(.*)\/(\d\d?)$/.exec(value.trim()) : null) ?? [];
  const bits = Number(length);
  if (!isAddress(address) || bits > 32) return undefined;
  return { base: ipv4Number(address) - (ipv4Number(address) % sizeOf(bits)), bits };
}

export function formatCidr({ base, bits }: Cidr): string {
  return `${formatIpv4(base)}/${bits}`;
}

export function addressAt({ base }: Cidr, offset: number): string {
  return formatIpv4(base + offset);
}

export function contains({ base, bits }: Cidr, address: string): boolean {
  const offset = ipv4Number(address) - base;
  return offset >= 0 && offset < sizeOf(bits);
}

export function isWithin(inner: Cidr, outer: Cidr): boolean {
  return inner.bits >= outer.bits && contains(outer, addressAt(inner, 0));
}

export function overlaps(a: Cidr, b: Cidr): boolean {
  return isWithin(a, b) || isWithin(b, a);
}

export function* subnets(range: Cidr, bits: number): Generator<Cidr> {
  for (let offset = 0; offset < sizeOf(range.bits); offset += sizeOf(bits)) yield { base: range.base + offset, bits };
}
