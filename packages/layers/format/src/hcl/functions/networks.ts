import type { PlainValue } from "@revoada/fabric";
import { HclValueError } from "../errors.ts";
import { hclFunction, type HclFunction, variadic } from "../scope.ts";
import { asInteger, asString } from "../values.ts";

interface Network {
  readonly base: bigint;
  readonly prefixBits: number;
  readonly addressBits: 32 | 128;
}

export const networkFunctions: Readonly<Record<string, HclFunction>> = {
  cidrhost: hclFunction((prefix, number) => {
    const network = parseNetwork(prefix);
    const host = BigInt(asInteger(number));
    const size = sizeOf(network);
    if (host >= size || host < -size) throw new HclValueError(`a /${network.prefixBits} network has no host ${host}`);
    return formatAddress(network.base + ((host + size) % size), network);
  }),
  cidrnetmask: hclFunction((prefix) => {
    const network = parseNetwork(prefix);
    return formatAddress((1n << BigInt(network.addressBits)) - sizeOf(network), network);
  }),
  cidrsubnet: hclFunction((prefix, newBits, number) => {
    const network = parseNetwork(prefix);
    const subnet = extend(network, newBits);
    return formatSubnet(network, subnet, BigInt(asInteger(number)) * sizeOf(subnet));
  }),
  cidrsubnets: variadic(1, ([prefix, ...allNewBits]) => {
    const network = parseNetwork(prefix);
    let used = 0n;
    return allNewBits.map((newBits) => {
      const subnet = extend(network, newBits);
      const size = sizeOf(subnet);
      const offset = ((used + size - 1n) / size) * size;
      used = offset + size;
      return formatSubnet(network, subnet, offset);
    });
  }),
};

function sizeOf({ addressBits, prefixBits }: Network): bigint {
  return 1n << BigInt(addressBits - prefixBits);
}

function extend(network: Network, newBits: PlainValue): Network {
  const prefixBits = network.prefixBits + asInteger(newBits);
  if (prefixBits < network.prefixBits || prefixBits > network.addressBits)
    throw new HclValueError(`cannot extend a /${network.prefixBits} prefix to /${prefixBits}`);
  return { ...network, prefixBits };
}

function formatSubnet(network: Network, { prefixBits }: Network, offset: bigint): string {
  if (offset < 0n || offset >= sizeOf(network)) throw new HclValueError("the subnet is outside the network");
  return `${formatAddress(network.base + offset, network)}/${prefixBits}`;
}

function parseNetwork(value: PlainValue | undefined): Network {
  const [, address = "", length] = /^([\da-f:.]+)\/(\d+)$/i.exec(asString(value)) ?? [];
  const [addressBits, hex] = address.includes(":")
    ? ([128, ipv6Hex(address)] as const)
    : ([32, ipv4Hex(address)] as const);
  if (hex.length * 4 !== addressBits || Number(length) > addressBits)
    throw new HclValueError(`invalid CIDR address "${asString(value)}"`);
  const network = { base: BigInt(`0x${hex}`), prefixBits: Number(length), addressBits };
  return { ...network, base: network.base - (network.base % sizeOf(network)) };
}

function ipv4Hex(address: string): string {
  if (!/^\d{1,3}(?:\.\d{1,3}){3}$/.test(address)) return "";
  return address
    .split(".")
    .map((byte) => Number(byte).toString(16).padStart(2, "0"))
    .join("");
}

function ipv6Hex(address: string): string {
  const halves = normalizeIpv6(address).split("::");
  const [head = "", tail] = halves.map((half) =>
    half
      .split(":")
      .map((group) => group.padStart(4, "0"))
      .join(""),
  );
  return tail === undefined ? head : head + tail.padStart(32 - head.length, "0");
}

/** The URL parser validates IPv6 addresses and compresses them as RFC 5952 asks. */
function normalizeIpv6(address: string): string {
  return URL.parse(`http://[${address}]`)?.hostname.slice(1, -1) ?? "";
}

function formatAddress(address: bigint, { addressBits }: Network): string {
  if (addressBits === 32) return [24n, 16n, 8n, 0n].map((shift) => (address >> shift) & 255n).join(".");
  return normalizeIpv6(
    address
      .toString(16)
      .padStart(32, "0")
      .replaceAll(/.{4}(?!$)/g, "$&:"),
  );
}
