/**
 * What every `Catalog` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of catalogContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import { type ContractCase, contractCases } from "./case.ts";
import type { CatalogFixture } from "./catalog/kit.ts";
import { leaseCases } from "./catalog/leases.ts";
import { lifeCases } from "./catalog/life.ts";
import { rangeCases } from "./catalog/ranges.ts";
import { transactionCases } from "./catalog/transactions.ts";
import { watchCases } from "./catalog/watches.ts";

export { type ContractCase, type ContractTime, realTime, virtualTime } from "./case.ts";
export { keySpaceContract, type KeySpaceFixture } from "./catalog/key-space.ts";
export type { CatalogFixture } from "./catalog/kit.ts";

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function catalogContract(create: () => Promise<CatalogFixture>): readonly ContractCase[] {
  return contractCases(create, { ...transactionCases, ...rangeCases, ...watchCases, ...lifeCases, ...leaseCases });
}
