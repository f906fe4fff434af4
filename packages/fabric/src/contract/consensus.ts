/**
 * What every `Consensus` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of consensusContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import type { NodeId } from "../ids.ts";
import type { Consensus, ReplicaId } from "../seams/consensus.ts";
import { type ContractCase, contractCases, type ContractTime } from "./case.ts";
import { agreementCases } from "./consensus/agreement.ts";
import { configurationCases } from "./consensus/configurations.ts";
import { failureCases } from "./consensus/failures.ts";
import { Replicas } from "./consensus/replicas.ts";

export { type ContractCase, type ContractTime, ContractViolation, realTime, virtualTime } from "./case.ts";

/** Three voters and a spare, none of them started. Commands and results are bytes. */
export interface ConsensusFixture extends AsyncDisposable {
  readonly time: ContractTime;
  /** The three voters of the initial configuration. */
  readonly voters: readonly ReplicaId[];
  /** A reachable node that is in no configuration. */
  readonly spare: ReplicaId;
  /** Creates an unstarted replica on the node's disk. Called again for a node only after a crash. */
  replica(id: NodeId): Consensus<Uint8Array, Uint8Array>;
  /** Simulates a power cut: the node stops sending, and only durable data survives. */
  crash(id: NodeId): Promise<void>;
  /** Cuts a node off from every other, both ways. */
  isolate(id: NodeId): void;
  /** Removes all partitions. */
  heal(): void;
}

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function consensusContract(create: () => Promise<ConsensusFixture>): readonly ContractCase[] {
  const started = async (): Promise<Replicas> => {
    const replicas = new Replicas(await create());
    await replicas.startAll();
    return replicas;
  };
  return contractCases(started, { ...agreementCases, ...failureCases, ...configurationCases });
}
