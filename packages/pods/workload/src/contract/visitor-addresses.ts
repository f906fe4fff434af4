/** Where visitors reach a node, by its Node object. */
import { isPublicIpv4, isVisitable } from "@revoada/utils";
import type { Node } from "../types/core.ts";

/** Has the value `none` on a Node that visitors cannot reach. An address is in its status, as `ExternalIP`. */
export const publicAddressAnnotation = "revoada.dev/public-address";
/** The condition of a load balancer that has no address, because no node that visitors reach can serve it. */
export const noEntranceCondition = "NoPublicAddress";
/**
 * With the value `true` on a Service whose `externalTrafficPolicy` is `Local`: while none of its pods is on a node that visitors reach, those nodes
 * forward to pods elsewhere, which then do not see the visitor's address.
 */
export const forwardsElsewhereAnnotation = "revoada.dev/forward-without-local-pod";
/** Set by nodes that forward Services in the kernel. */
const networkAnnotation = "revoada.dev/pod-network";
/** Their address, with the prefix length of its link. Behind NAT that is 32. */
export const underlayAnnotation = "revoada.dev/underlay";
const exclusionLabel = "node.kubernetes.io/exclude-from-external-load-balancers";

export function internalAddressOf({ status }: Node): string | undefined {
  return status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
}

/** The node's setting `publicAddress`, if that is an address. */
export function externalAddressOf({ status }: Node): string | undefined {
  return status?.addresses?.find(({ type, address }) => type === "ExternalIP" && isVisitable(address))?.address;
}

/** The address at which a node serves load balancers, in a cluster without a pool. */
export function visitorAddressOf(node: Node): string | undefined {
  return externalAddressOf(node) ?? internalAddressOf(node);
}

export function isRouter({ metadata }: Node): boolean {
  return metadata.annotations?.[networkAnnotation] !== undefined;
}

/**
 * The nodes at which visitors come in, alive or not: those with a public address, or else all that do not refuse. A worker's public address only adds
 * to the others, or a compromised one could take all visitors away from the masters.
 */
export function entrancesOf(nodes: readonly Node[], isWorker: (name: string) => boolean): readonly Node[] {
  const able = nodes.filter((node) => {
    if (visitorAddressOf(node) === undefined) return false;
    const { labels = {}, annotations = {} } = node.metadata;
    return isRouter(node) && !(exclusionLabel in labels) && annotations[publicAddressAnnotation] !== "none";
  });
  const declared = able.filter((node) => externalAddressOf(node) !== undefined);
  return declared.some(({ metadata }) => !isWorker(metadata.name)) ? declared : able;
}

/**
 * False where floating addresses would get no visitors, who then need a DNS record for each machine: they come to a public address, or no machine
 * is in a LAN. A provider routes only a server's own address to it, even if the server's link has a whole subnet.
 */
export function suitsPool(nodes: readonly Node[]): boolean {
  if (nodes.some((node) => externalAddressOf(node) !== undefined)) return false;
  const isInLan = (node: Node): boolean =>
    !isPublicIpv4(internalAddressOf(node) ?? "") &&
    !/\/3[12]$/.test(node.metadata.annotations?.[underlayAnnotation] ?? "");
  const registered = nodes.filter((node) => internalAddressOf(node) !== undefined);
  const candidates = registered.some(isRouter) ? registered.filter(isRouter) : registered;
  return candidates.length === 0 || candidates.some(isInLan);
}
