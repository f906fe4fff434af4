/**
 * What every `Membership` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of membershipContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import { type ContractCase, contractCases } from "./case.ts";
import { factCases } from "./membership/facts.ts";
import type { MembershipFixture } from "./membership/kit.ts";
import { statusCases } from "./membership/statuses.ts";

export { type ContractCase, type ContractTime, realTime, virtualTime } from "./case.ts";
export type { MembershipFixture } from "./membership/kit.ts";

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function membershipContract(create: () => Promise<MembershipFixture>): readonly ContractCase[] {
  return contractCases(create, { ...factCases, ...statusCases });
}
