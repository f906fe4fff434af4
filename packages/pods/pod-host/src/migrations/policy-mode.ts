import type { PodHostNeeds } from "../needs.ts";

/**
 * Stores the mode of NetworkPolicies in a catalog that has none: one from before 0.3.0, or a restored snapshot of such a one. Its policies were never
 * tried, so they wait for the operator.
 */
export async function writeMissingPolicyMode(context: PodHostNeeds, key: Uint8Array): Promise<void> {
  const { catalog, objects, logger, signal } = context;
  if ((await catalog.get(key, { signal })) !== undefined) return;
  const policies = { group: "networking.k8s.io", kind: "NetworkPolicy" };
  const { items } = await objects.list(policies, { limit: 1, count: false, signal });
  const value = Buffer.from(items.length === 0 ? "enforced" : "paused");
  const compare = [{ key, target: "modRevision", is: "=", value: 0 } as const];
  const { succeeded } = await catalog.txn({ compare, then: [{ type: "put", key, value }], else: [] }, { signal });
  if (succeeded && items.length > 0)
    logger.warn("the stored NetworkPolicies are not enforced until you run revoada network-policy enforce");
}
