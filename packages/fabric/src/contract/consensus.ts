/**
 * What every `Consensus` and every `StateMachine` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of consensusContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import { type ContractCase, contractCases } from "./case.ts";
import { agreementCases } from "./consensus/agreement.ts";
import { configurationCases } from "./consensus/configurations.ts";
import { failureCases } from "./consensus/failures.ts";
import { type ConsensusFixture, Replicas } from "./consensus/replicas.ts";

export { type ContractCase, type ContractTime, realTime, virtualTime } from "./case.ts";
export type { ConsensusFixture } from "./consensus/replicas.ts";
export { stateMachineContract, type StateMachineFixture } from "./consensus/state-machine.ts";

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function consensusContract(create: () => Promise<ConsensusFixture>): readonly ContractCase[] {
  const started = async (): Promise<Replicas> => {
    const replicas = new Replicas(await create());
    await replicas.startAll();
    return replicas;
  };
  return contractCases(started, { ...agreementCases, ...failureCases, ...configurationCases });
}
