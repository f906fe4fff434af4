/** What a node tells the others about the floating addresses that it could hold. It names no pool, so it is still true when the pool changes. */
import { ipv4Number } from "@revoada/utils";

/** The fact in gossip. */
export const addressOfferKey: string = "addresses.offer";
/** As many as fit into a gossiped value. */
const maxSubnets = 24;
const kinds = ["unchecked", "none", "subnets", "any"] as const;

/** The floating addresses that a node could hold. */
export interface AddressOffer {
  /** `unchecked` while there is no pool: the check starts programs. `any` on a node that was given its link. */
  readonly holds: (typeof kinds)[number];
  /** The node's own addresses on links with ARP, as in `192.0.2.11/24`. */
  readonly subnets: readonly string[];
}

/** The text of an offer. A node with too many subnets does not rule any address out. */
export function encodeAddressOffer({ holds, subnets }: AddressOffer): string {
  const isCut = holds === "subnets" && subnets.length > maxSubnets;
  return [isCut ? "any" : holds, ...subnets.slice(0, maxSubnets)].join(" ");
}

/** Undefined if the text is missing or malformed. */
export function readAddressOffer(text: string | undefined): AddressOffer | undefined {
  const [first, ...words] = text?.split(" ") ?? [];
  const holds = kinds.find((kind) => kind === first);
  const subnets = words.filter((word) => /^\d{1,3}(\.\d{1,3}){3}\/([12]?\d|3[012])$/.test(word));
  return holds && { holds, subnets };
}

/** Whether an IPv4 address is in a subnet such as `192.0.2.11/24`. */
export function isInSubnet(address: string, subnet: string): boolean {
  const [base = "", bits] = subnet.split("/");
  const size = 2 ** (32 - Number(bits));
  return Math.floor(ipv4Number(address) / size) === Math.floor(ipv4Number(base) / size);
}

/** False only if the node has ruled the address out. */
export function mayHoldAddress(offer: AddressOffer | undefined, address: string): boolean {
  if (offer?.holds === "subnets") return offer.subnets.some((subnet) => isInSubnet(address, subnet));
  return offer?.holds !== "none";
}
