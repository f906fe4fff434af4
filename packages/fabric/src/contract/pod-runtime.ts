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
import type { PodRuntime, RunSpec } from "../seams/pod-runtime.ts";
import { type ContractCase, contractCases, type ContractTime } from "./case.ts";
import { callCases } from "./pod-runtime/calls.ts";
import { logCases } from "./pod-runtime/logs.ts";
import { restartCases } from "./pod-runtime/restarts.ts";
import { runCases } from "./pod-runtime/runs.ts";

export { type ContractCase, type ContractTime, ContractViolation, realTime } from "./case.ts";

/** A runtime that holds no pods, on a machine with a POSIX shell. */
export interface PodRuntimeFixture extends AsyncDisposable {
  readonly time: ContractTime;
  readonly runtime: PodRuntime;
  /** A program that runs `script` with `sh -c`, as the runtime's default user. */
  shell(name: string, script: string): RunSpec;
  /** An echo server that listens on the port in `PORT`. */
  echo(name: string): RunSpec;
  /** Disposes of `runtime` and opens another one over the same programs, as a restart of the node does. */
  reopen(): Promise<PodRuntime>;
  /** How many processes of the machine have `text` in their command line, those in containers included. */
  processes(text: string): number;
}

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function podRuntimeContract(create: () => Promise<PodRuntimeFixture>): readonly ContractCase[] {
  return contractCases(create, { ...runCases, ...logCases, ...callCases, ...restartCases });
}
