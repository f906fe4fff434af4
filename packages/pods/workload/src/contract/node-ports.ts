import type { KubernetesObject } from "../types/meta.ts";

/** The node ports of Services. */
export const nodePortRange: { readonly first: number; readonly count: number } = { first: 30_000, count: 2768 };

/** Small enough that allocations rarely conflict, and large enough that all blocks fit into one transaction. */
const portsPerBlock = 32;

/**
 * The object that orders allocations in a port's block, for API servers and controllers. A transaction that gives a Service a new port also rewrites
 * this object, and expects the revision that it had when the port was seen to be free.
 */
export function nodePortBlock(port: number): KubernetesObject {
  const first = port - ((port - nodePortRange.first) % portsPerBlock);
  return { apiVersion: "v1", kind: "RangeAllocation", metadata: { name: `node-ports-${first}` } };
}
