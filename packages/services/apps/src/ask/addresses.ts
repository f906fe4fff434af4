import { type OverviewAddress, overviewKey } from "@revoada/fabric";
import { hostOf } from "@revoada/utils";
import { addressPoolRef, type Cache, listAt, readAddressPool, textAt } from "@revoada/workload/internal/objects";
import type { AppsHost } from "../host.ts";
import { addressesOf, isWeb, serviceKind } from "../survey/services.ts";
import { type Entrance, readEntrances } from "./entrances.ts";
import { isWithin } from "./sender.ts";

/** The addresses of the cluster, beside those of its nodes. */
export interface Addresses {
  readonly pool: readonly string[];
  readonly used: ReadonlyMap<string, OverviewAddress>;
  /** Those at which the Service of port 80 or 443 does not admit all nodes. */
  readonly filtered: ReadonlySet<string>;
  /** Empty while load balancers use the pool, or are left to another program. */
  readonly entrances: ReadonlyMap<string, Entrance>;
}

export async function readAddresses(
  { nodes, service }: Pick<AppsHost, "nodes" | "service">,
  cache: Cache,
): Promise<Addresses> {
  const { addresses: pool, loadBalancer } = readAddressPool(cache.get(addressPoolRef)?.value);
  const used = pool.length === 0 ? [] : ((await service(overviewKey)?.addresses()) ?? []);
  const keepsNodesOut = (value: unknown): boolean => {
    const ranges = listAt(value, "spec", "loadBalancerSourceRanges").map((range) => textAt(range).trim());
    return (
      isWeb(value) &&
      ranges.length > 0 &&
      nodes.list().some(({ addresses }) => !addresses.some((one) => isWithin(hostOf(one), ranges)))
    );
  };
  const filtered = cache.list(serviceKind).flatMap(({ value }) => (keepsNodesOut(value) ? addressesOf(value) : []));
  const entrances = pool.length === 0 && loadBalancer ? readEntrances({ nodes }, cache) : new Map<string, Entrance>();
  return { pool, entrances, used: new Map(used.map((one) => [one.address, one])), filtered: new Set(filtered) };
}
