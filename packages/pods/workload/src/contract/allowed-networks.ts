/** The addresses that an allow list admits. */
import { formatIpv4, ipv4Number, isPublicIpv4 } from "@revoada/utils";
import type { Node } from "../types/core.ts";
import { underlayAnnotation } from "./visitor-addresses.ts";

/** Stands for {@link lanOf} in an allow list. */
export const lanWord = "lan";

/** On a load balancer: an allow list, with commas. Masters keep its `loadBalancerSourceRanges` at the {@link portRangesOf} of that list. */
export const allowAnnotation = "revoada.dev/allow";

interface Block {
  readonly first: number;
  readonly size: number;
}

/** Undefined for anything but an IPv4 address or network. */
function blockOf(text: string): Block | undefined {
  const [, address, bits = "32"] = /^(\d{1,3}(?:\.\d{1,3}){3})(?:\/(\d{1,2}))?$/.exec(text) ?? [];
  if (address === undefined || formatIpv4(ipv4Number(address)) !== address || Number(bits) > 32) return undefined;
  const size = 2 ** (32 - Number(bits));
  return { first: Math.floor(ipv4Number(address) / size) * size, size };
}

const format = ({ first, size }: Block): string => `${formatIpv4(first)}/${32 - Math.log2(size)}`;
const holds = (outer: Block, inner: Block): boolean =>
  outer.first <= inner.first && inner.first + inner.size <= outer.first + outer.size;

/** Whether an IPv4 address is one of these addresses, or in one of these networks. */
export function isWithinNetworks(address: string, networks: readonly string[]): boolean {
  const inner = blockOf(address);
  return inner !== undefined && networks.flatMap((text) => blockOf(text) ?? []).some((outer) => holds(outer, inner));
}

function without(block: Block, holes: readonly Block[]): readonly Block[] {
  if (holes.some((hole) => holds(hole, block))) return [];
  const inner = holes.filter((hole) => holds(block, hole));
  if (inner.length === 0) return [block];
  const size = block.size / 2;
  return [block.first, block.first + size].flatMap((first) => without({ first, size }, inner));
}

/** The private subnets of the nodes' links. Other private addresses may be those of a guest network, a provider or a container engine. */
export function lanOf(nodes: readonly Node[]): readonly string[] {
  const links = nodes.flatMap(
    ({ metadata }) => blockOf(metadata.annotations?.[underlayAnnotation]?.trim() ?? "") ?? [],
  );
  const subnets = links.filter(({ first, size }) => size > 2 && !isPublicIpv4(formatIpv4(first)));
  return [...new Set(subnets.map(format))].toSorted();
}

function ownAddressesOf({ metadata, spec, status }: Node): readonly string[] {
  const [underlay = ""] = (metadata.annotations?.[underlayAnnotation] ?? "").trim().split("/");
  return [underlay, spec?.podCIDR ?? "", ...(status?.addresses ?? []).map(({ address }) => address)];
}

/**
 * The networks of a list, without the addresses of nodes and pods, and without `floating`. A visitor who is forwarded by a node, or comes through a
 * tunnel, has one of those. An entry that lies wholly within them is meant as it is written.
 */
export function admittedNetworks(
  list: readonly string[],
  nodes: readonly Node[],
  floating: readonly string[],
): readonly string[] {
  const holes = [...nodes.flatMap(ownAddressesOf), ...floating].flatMap((text) => blockOf(text) ?? []);
  const admitted = list.flatMap((entry) =>
    (entry === lanWord ? lanOf(nodes) : [entry]).flatMap((text) => {
      const block = blockOf(text);
      if (block === undefined) return text.includes(":") ? text : [];
      const rest = without(block, holes);
      return (rest.length === 0 && entry !== lanWord ? [block] : rest).map(format);
    }),
  );
  return [...new Set(admitted)];
}

/** What the value of {@link allowAnnotation} admits. Load balancers have IPv4 only. */
export function portRangesOf(list: string, nodes: readonly Node[]): readonly string[] {
  return admittedNetworks(list.split(","), nodes, []).filter((one) => !one.includes(":"));
}
