/**
 * What every `LogStore` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of logStoreContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import { type ContractCase, contractCases, ContractViolation } from "./case.ts";
import { baseCases } from "./log-store/bases.ts";
import { durabilityCases } from "./log-store/durability.ts";
import { entryCases, openingCases } from "./log-store/entries.ts";
import type { LogStoreFixture } from "./log-store/kit.ts";

export { type ContractCase, type ContractTime, realTime, virtualTime } from "./case.ts";
export type { LogStoreFixture } from "./log-store/kit.ts";

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function logStoreContract(create: () => Promise<LogStoreFixture>): readonly ContractCase[] {
  const distinct: ContractCase = {
    name: "two media have two store ids",
    async run() {
      await using one = await create();
      await using other = await create();
      const first = await one.time.run(one.store().open());
      const second = await other.time.run(other.store().open());
      if (first.storeId === second.storeId) throw new ContractViolation("both have the same store id");
    },
  };
  return [...contractCases(create, { ...openingCases, ...entryCases, ...baseCases, ...durabilityCases }), distinct];
}
