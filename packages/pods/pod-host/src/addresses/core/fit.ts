/** Decides whether the nodes could hold a pool, by what each has answered. */
import { type AddressOffer, mayHoldAddress } from "@revoada/workload/internal/objects";
import { refuse } from "./pool.ts";

/** The answer of one live node. */
export interface NodeFit {
  readonly name: string;
  readonly isRestricted: boolean;
  /** Undefined if it did not answer. */
  readonly offer: AddressOffer | undefined;
  /** Why it holds no address at all. */
  readonly problem?: string | undefined;
  /** Why it could not forward Services. */
  readonly forwardingProblem?: string | undefined;
}

export function someOf(words: readonly string[], maxNamed = 3): string {
  const more = words.length > maxNamed ? ` and ${words.length - maxNamed} more` : "";
  return words.slice(0, maxNamed).join(", ") + more;
}

function obstacleOf(node: NodeFit, address: string, isForwarded: boolean): string | undefined {
  if (!mayHoldAddress(node.offer, address)) return node.problem ?? "no link is in its subnet";
  if (isForwarded && node.forwardingProblem !== undefined)
    return `Services cannot be forwarded: ${node.forwardingProblem}`;
  return node.isRestricted ? "a worker holds only addresses that follow its own pods" : undefined;
}

function remedyOf(nodes: readonly NodeFit[], address: string): string {
  const trusted = nodes.filter(({ isRestricted }) => !isRestricted);
  const elsewhere = trusted.filter(({ offer }) => offer?.holds === "subnets" && !mayHoldAddress(offer, address));
  if (elsewhere.length === 0) return "Repair that on a master";
  const subnets = elsewhere.flatMap(({ offer }) => offer?.subnets ?? []).filter((one) => !/\/3[12]$/.test(one));
  const hook = "start the nodes with --address-interface lo --address-hook FILE";
  return subnets.length === 0
    ? `The nodes have no subnet with room for a pool. If the provider routes the address to them, ${hook}`
    : `Choose unused addresses in a subnet of the nodes (${someOf(subnets)}). If a provider routes the address to them, ${hook}`;
}

/** Throws `ADDRESS_INVALID` for the first address that every node has ruled out. `isForwarded`: Services will use the pool. */
export function checkPoolFit(addresses: readonly string[], nodes: readonly NodeFit[], isForwarded: boolean): void {
  if (nodes.length === 0) return;
  const address = addresses.find((one) => nodes.every((node) => obstacleOf(node, one, isForwarded) !== undefined));
  if (address === undefined) return;
  const told = nodes.filter(({ offer }) => offer !== undefined);
  const causes = [...Map.groupBy(told, (node) => obstacleOf(node, address, isForwarded))].map(
    ([obstacle, same]) => `${someOf(same.map(({ name }) => name))}: ${obstacle}`,
  );
  refuse(
    `no node can hold ${address} (${causes.join("; ")}). ${remedyOf(nodes, address)}. To set the pool ahead of its nodes, add --force`,
  );
}
