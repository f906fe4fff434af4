/**
 * What every `PodRuntime` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of podRuntimeContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import { type ContractCase, contractCases } from "./case.ts";
import { callCases } from "./pod-runtime/calls.ts";
import type { PodRuntimeFixture } from "./pod-runtime/kit.ts";
import { logCases } from "./pod-runtime/logs.ts";
import { restartCases } from "./pod-runtime/restarts.ts";
import { runCases } from "./pod-runtime/runs.ts";

export { type ContractCase, type ContractTime, realTime } from "./case.ts";
export type { PodRuntimeFixture } from "./pod-runtime/kit.ts";

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function podRuntimeContract(create: () => Promise<PodRuntimeFixture>): readonly ContractCase[] {
  return contractCases(create, { ...runCases, ...logCases, ...callCases, ...restartCases });
}
