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

function toNumber(address: string): number {
  return address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
}

function toAddress(number: number): string {
  return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join(".");
}

function sizeOf(bits: number): number {
  return 2 ** (32 - bits);
}

/** Clears the host bits. Undefined for anything but `a.b.c.d/n`. */
export function parseCidr(value: unknown): Cidr | undefined {
  const [, address, length] = (typeof value === "string" ? /^(.*)\/(\d\d?)$/.exec(value.trim()) : null) ?? [];
  const bits = Number(length);
  if (!isAddress(address) || bits > 32) return undefined;
  return { base: toNumber(address) - (toNumber(address) % sizeOf(bits)), bits };
}

export function formatCidr({ base, bits }: Cidr): string {
  return `${toAddress(base)}/${bits}`;
}

export function addressAt({ base }: Cidr, offset: number): string {
  return toAddress(base + offset);
}

export function contains({ base, bits }: Cidr, address: string): boolean {
  const offset = toNumber(address) - base;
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
