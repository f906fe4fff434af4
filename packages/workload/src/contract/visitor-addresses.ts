/** Where visitors reach a node, by its Node object. */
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
const exclusionLabel = "node.kubernetes.io/exclude-from-external-load-balancers";

export function internalAddressOf({ status }: Node): string | undefined {
  return status?.addresses?.find(({ type }) => type === "InternalIP")?.address;
}

/** The node's setting `publicAddress`, if that is an address. */
export function externalAddressOf({ status }: Node): string | undefined {
  return status?.addresses?.find(({ type }) => type === "ExternalIP")?.address;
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
    const { labels = {}, annotations = {} } = node.metadata;
    return isRouter(node) && !(exclusionLabel in labels) && annotations[publicAddressAnnotation] !== "none";
  });
  const declared = able.filter((node) => externalAddressOf(node) !== undefined);
  return declared.some(({ metadata }) => !isWorker(metadata.name)) ? declared : able;
}
