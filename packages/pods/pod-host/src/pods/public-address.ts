/** What keeps a node's public address from serving visitors. */
import type { ClusterNode, ServiceProblem } from "@revoada/fabric";
import { hostOf, publicAddressOf } from "@revoada/utils";

export interface PublicAddressFacts {
  readonly node: { readonly name: string; readonly address: string; readonly publicAddress: string | undefined };
  readonly members: readonly ClusterNode[];
  /** The word of such a node fails no health. */
  readonly isWorker: (member: ClusterNode) => boolean;
  readonly pool: readonly string[];
  /** Why the node forwards no Services in the kernel, although it should. */
  readonly whyNoRules: string | undefined;
  /** True if a Service has the address. */
  readonly isUsed: boolean;
}

/** A router or a provider's load balancer can lead one address to several machines. The address of a machine itself gets only to that one. */
function ownerOf(address: string, { node, members }: PublicAddressFacts): ClusterNode | undefined {
  const hasHost = ({ addresses }: ClusterNode, host: string): boolean => addresses.some((one) => hostOf(one) === host);
  return members.find((other) => {
    const declared = publicAddressOf(other.facts);
    const isOnLink = declared?.address === address && !declared.isBehindNat;
    return other.name !== node.name && !hasHost(other, node.address) && (isOnLink || hasHost(other, address));
  });
}

export function publicAddressProblems(facts: PublicAddressFacts): readonly ServiceProblem[] {
  const { node, pool, whyNoRules, isUsed } = facts;
  const { publicAddress: address } = node;
  if (address === undefined) return [];
  const problem = (rest: string, failsHealth: boolean): readonly ServiceProblem[] => [
    { subject: "network", message: `the public address ${address} of node ${node.name} ${rest}`, failsHealth },
  ];
  const owner = ownerOf(address, facts);
  if (owner !== undefined)
    return problem(`belongs to node ${owner.name}: correct publicAddress`, !facts.isWorker(owner));
  if (pool.includes(address)) return problem("is in the pool: correct publicAddress", true);
  if (whyNoRules !== undefined) return problem(`serves no load balancer: ${whyNoRules}`, true);
  if (pool.length === 0 || isUsed) return [];
  const remedy = "add it to the externalIPs of a Service, or run: revoada address set --pool none";
  return problem(`serves nothing, because load balancers use the pool: ${remedy}`, false);
}
