/**
 * What every `TopologyStrategy` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of topologyStrategyContract(() => myTopology())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import type { TopologyStrategy } from "../seams/topology-strategy.ts";
import type { ContractCase } from "./case.ts";
import { nodesAt, shapeCases, type PlaceOf } from "./topology-strategy/shapes.ts";

export type { ContractCase } from "./case.ts";

/** Options of {@link topologyStrategyContract}. */
export interface TopologyContractOptions {
  /**
   * The zone and rack of each test node. Default: three zones, round robin. A zone-aware topology needs enough zones to
   * survive the loss of any one node or of every second node.
   */
  readonly placeOf?: PlaceOf;
}

/** Returns the contract's cases, each with a fresh strategy. None waits, because strategies are pure. */
export function topologyStrategyContract(
  create: () => TopologyStrategy,
  { placeOf = (index) => ({ zone: `zone-${index % 3}` }) }: TopologyContractOptions = {},
): readonly ContractCase[] {
  return Object.entries(shapeCases).map(([name, body]) => ({
    name,
    async run() {
      body(create(), nodesAt(placeOf));
    },
  }));
}
