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
import type { LogStore } from "../seams/log-store.ts";
import { type ContractCase, contractCases, type ContractTime, ContractViolation } from "./case.ts";
import { baseCases } from "./log-store/bases.ts";
import { durabilityCases } from "./log-store/durability.ts";
import { entryCases } from "./log-store/entries.ts";

export { type ContractCase, type ContractTime, ContractViolation, realTime, virtualTime } from "./case.ts";

/** An initially empty medium and stores over it. Disposal closes open stores and frees the medium. */
export interface LogStoreFixture extends AsyncDisposable {
  readonly time: ContractTime;
  /** A store over the medium that has not been opened. One at a time is used. */
  store(): LogStore;
  /** Simulates a power cut: the current store stops working, and non-durable data is lost. */
  crash(): Promise<void>;
  /** Makes the next sync fail. Absent if the medium does not support fault injection. */
  readonly failNextSync?: () => void;
}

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
  return [...contractCases(create, { ...entryCases, ...baseCases, ...durabilityCases }), distinct];
}
