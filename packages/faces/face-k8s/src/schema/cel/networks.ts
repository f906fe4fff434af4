/**
 * Addresses and networks in expressions: `ip("10.0.0.1")`, `cidr("10.0.0.0/8")`.
 */
import type { Environment } from "@marcbachmann/cel-js";
import { isIP } from "node:net";

function bitsOf(text: string): bigint {
  const [head = "", tail] = text.split("::");
  const groups = (part: string): string[] => part.split(":").filter((group) => group !== "");
  const before = groups(head);
  const after = groups(tail ?? "");
  const gap = tail === undefined ? [] : Array.from({ length: 8 - before.length - after.length }, () => "0");
  return [...before, ...gap, ...after].reduce((bits, group) => (bits << 16n) | BigInt(`0x${group}`), 0n);
}

/** An IP address. Throws for invalid and IPv4-mapped addresses. */
class Address {
  readonly text: string;
  readonly bits: bigint;
  readonly length: 32 | 128;

  constructor(text: string) {
    const version = text.includes("%") ? 0 : isIP(text);
    if (version === 0) throw new Error(`IP Address ${JSON.stringify(text)} parse error during conversion from string`);
    this.length = version === 4 ? 32 : 128;
    this.text = version === 4 ? text : new URL(`http://[${text}]`).hostname.slice(1, -1);
    this.bits =
      version === 4 ? text.split(".").reduce((bits, part) => (bits << 8n) | BigInt(part), 0n) : bitsOf(this.text);
    if (version === 6 && this.bits >> 32n === 0xffffn)
      throw new Error(`IPv4-mapped IPv6 address ${JSON.stringify(text)} is not allowed`);
  }
}

/** A network: an address in it and the length of its prefix. */
class Network {
  readonly address: Address;
  readonly prefix: number;

  constructor(text: string) {
    const [address = "", prefix = "", ...rest] = text.split("/");
    const isWhole = /^(0|[1-9]\d{0,2})$/.test(prefix) && rest.length === 0;
    if (!isWhole || isIP(address) === 0 || Number(prefix) > new Address(address).length)
      throw new Error(`network address parse error during conversion from string: ${JSON.stringify(text)}`);
    this.address = new Address(address);
    this.prefix = Number(prefix);
  }

  contains({ length, bits }: Address): boolean {
    const free = BigInt(this.address.length - this.prefix);
    return length === this.address.length && bits >> free === this.address.bits >> free;
  }

  /** The same network without the bits of a host. */
  masked(): Network {
    const free = BigInt(this.address.length - this.prefix);
    const bits = (this.address.bits >> free) << free;
    const size = this.address.length === 32 ? 8n : 16n;
    const groups = Array.from({ length: this.address.length / Number(size) }, (_, index) => {
      const group = (bits >> (BigInt(this.address.length) - size * BigInt(index + 1))) & ((1n << size) - 1n);
      return group.toString(size === 8n ? 10 : 16);
    });
    return new Network(`${groups.join(size === 8n ? "." : ":")}/${this.prefix}`);
  }
}

const isIn = (...texts: readonly string[]): ((address: Address) => boolean) => {
  const networks = texts.map((text) => new Network(text));
  return (address) => networks.some((network) => network.contains(address));
};

const isUnspecified = isIn("0.0.0.0/32", "::/128");
const isLoopback = isIn("127.0.0.0/8", "::1/128");
const isLinkLocalUnicast = isIn("169.254.0.0/16", "fe80::/10");
const isNoUnicast = isIn("224.0.0.0/4", "255.255.255.255/32", "ff00::/8");
const isGlobalUnicast = (address: Address): boolean =>
  ![isUnspecified, isLoopback, isLinkLocalUnicast, isNoUnicast].some((test) => test(address));

function works(make: () => unknown): boolean {
  try {
    make();
    return true;
  } catch {
    return false;
  }
}

/** Holds the function `ip.isCanonical`. */
class AddressFunctions {
  readonly name = "ip";
}

function addAddresses(environment: Environment): void {
  environment
    .registerType("IP", { ctor: Address, fields: {} })
    .registerType("AddressFunctions", { ctor: AddressFunctions, fields: {} })
    .registerConstant("ip", "AddressFunctions", new AddressFunctions())
    .registerFunction("ip(string): IP", (text: string) => new Address(text))
    .registerFunction("isIP(string): bool", (text: string) => works(() => new Address(text)))
    .registerFunction(
      "AddressFunctions.isCanonical(string): bool",
      (_: unknown, text: string) => new Address(text).text === text,
    )
    .registerFunction("string(IP): string", (own: Address) => own.text)
    .registerOperator("IP == IP", (one: Address, other: Address) => one.text === other.text)
    .registerFunction("IP.family(): int", (own: Address) => (own.length === 32 ? 4n : 6n))
    .registerFunction("IP.isUnspecified(): bool", isUnspecified)
    .registerFunction("IP.isLoopback(): bool", isLoopback)
    .registerFunction("IP.isLinkLocalMulticast(): bool", isIn("224.0.0.0/24", "ff02::/16"))
    .registerFunction("IP.isLinkLocalUnicast(): bool", isLinkLocalUnicast)
    .registerFunction("IP.isGlobalUnicast(): bool", isGlobalUnicast);
}

export function addNetworks(environment: Environment): void {
  addAddresses(environment);
  const covers = (own: Network, other: Network): boolean => other.prefix >= own.prefix && own.contains(other.address);
  environment
    .registerType("CIDR", { ctor: Network, fields: {} })
    .registerFunction("cidr(string): CIDR", (text: string) => new Network(text))
    .registerFunction("isCIDR(string): bool", (text: string) => works(() => new Network(text)))
    .registerFunction("string(CIDR): string", (own: Network) => `${own.address.text}/${own.prefix}`)
    .registerOperator(
      "CIDR == CIDR",
      (one: Network, other: Network) => one.prefix === other.prefix && one.address.text === other.address.text,
    )
    .registerFunction("CIDR.ip(): IP", (own: Network) => own.address)
    .registerFunction("CIDR.prefixLength(): int", (own: Network) => BigInt(own.prefix))
    .registerFunction("CIDR.masked(): CIDR", (own: Network) => own.masked())
    .registerFunction("CIDR.containsIP(string): bool", (own: Network, text: string) => own.contains(new Address(text)))
    .registerFunction("CIDR.containsIP(IP): bool", (own: Network, other: Address) => own.contains(other))
    .registerFunction("CIDR.containsCIDR(string): bool", (own: Network, text: string) => covers(own, new Network(text)))
    .registerFunction("CIDR.containsCIDR(CIDR): bool", covers);
}
