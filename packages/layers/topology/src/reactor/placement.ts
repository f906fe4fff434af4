import type { FabricStrategy } from "@revoada/fabric";

/** The zone and the rack of a node. */
export interface Place {
  readonly zone: string;
  readonly rack?: string | undefined;
}

/**
 * The failure domain that votes are spread over: the rack where the strategy is rack-aware, else the zone. Nodes of a zone without a rack share one.
 */
export function failureDomainOf({ zone, rack = "" }: Place, { placement }: Pick<FabricStrategy, "placement">): string {
  return placement.policy === "rack-aware" ? `${zone}/${rack}` : zone;
}

/** The least number of failure domains for the voters: `minZones` or `minRacks`, but at most the number of voters. */
export function leastDomains({ placement }: Pick<FabricStrategy, "placement">, voters: number): number {
  if (placement.policy === "zone-aware") return Math.min(placement.minZones, voters);
  return placement.policy === "rack-aware" ? Math.min(placement.minRacks, voters) : 1;
}

/**
 * Why these nodes cannot hold the seats of the first shape; undefined if they are in enough zones or racks. If all are in one, the cluster is
 * assumed not to use any.
 */
export function placementFault(
  strategy: Pick<FabricStrategy, "placement">,
  nodes: readonly Place[],
  voters: number,
): string | undefined {
  const least = leastDomains(strategy, voters);
  const domains = new Set(nodes.map((node) => failureDomainOf(node, strategy))).size;
  if (domains >= least || domains <= 1) return undefined;
  const what = strategy.placement.policy === "rack-aware" ? "racks" : "zones";
  return `nodes stand in ${domains} of ${least} ${what} that the strategy asks for`;
}
