import type { KubernetesObject } from "../types/meta.ts";

/** The node ports of Services. */
export const nodePortRange: { readonly first: number; readonly count: number } = { first: 30_000, count: 2768 };

/**
 * Orders the allocations of node ports by API servers and controllers. A transaction that gives a Service a new port also rewrites this object, and
 * expects the revision that it had when the port was seen to be free.
 */
export const nodePortAllocation: KubernetesObject = {
  apiVersion: "v1",
  kind: "RangeAllocation",
  metadata: { name: "servicenodeports" },
};
