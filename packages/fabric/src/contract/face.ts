/**
 * What every `Face` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of faceContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import { type ContractCase, contractCases } from "./case.ts";
import type { FaceFixture } from "./face/kit.ts";
import { leaseCases } from "./face/leases.ts";
import { lifeCases } from "./face/life.ts";
import { resourceCases } from "./face/resources.ts";
import { watchCases } from "./face/watches.ts";

export { type ContractCase, type ContractTime, realTime, virtualTime } from "./case.ts";
export type { FaceFixture, SampleResource } from "./face/kit.ts";

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function faceContract(create: () => Promise<FaceFixture>): readonly ContractCase[] {
  return contractCases(create, { ...lifeCases, ...resourceCases, ...watchCases, ...leaseCases });
}
