import { fieldOf } from "@revoada/utils";
import type { NodeAddresses } from "../addresses/node-addresses.ts";
import { listAddresses } from "../addresses/orders.ts";
import type { PodHostNeeds } from "../needs.ts";
import { networkReport } from "./core/network-report.ts";
import type { NetworkReport } from "./report.ts";

/** Answers `revoada network check`. Needs no quorum. */
export async function checkNetwork(
  host: PodHostNeeds,
  { pool, unreachable }: Pick<NodeAddresses, "pool" | "unreachable">,
  signal: AbortSignal,
): Promise<NetworkReport> {
  const { items } = await host.objects.list({ group: "", kind: "Node" }, { consistency: "stale", signal });
  const networked = items
    .filter(({ value }) => fieldOf(fieldOf(value["metadata"], "annotations"), "revoada.dev/pod-network") !== undefined)
    .map(({ ref }) => ref.name);
  const { addresses } = await listAddresses({ ...host, signal }, pool);
  const used = addresses.map(({ address, holder }) => ({
    address,
    holder,
    position: pool.addresses.indexOf(address),
    isOverdue: unreachable.has(address),
  }));
  return networkReport(host.nodes, new Set(networked), used);
}
