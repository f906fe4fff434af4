import { FabricError } from "../errors.ts";
import type { Formation, FormationCommand, OperatorSignature } from "./formation.ts";
import { shortId, type ClusterId, type Hash, type NodeId } from "../ids.ts";
import { replicasOf } from "./replicas.ts";
import type { ApprovalStatement, ChainHead, Genesis } from "../seams/attestor.ts";
import { applyFormationCommand, genesisFormation, isRecovery, type FormationStep } from "./transition.ts";

/**
 * The required signers of the next seal: its leader and a majority of `voters`. A voter change applies to seals only
 * once the previous voters have sealed its last block. Until then they keep sealing, and no second voter change is
 * allowed. This prevents a minority of voter keys from voting itself in.
 */
export interface SealingVoters {
  readonly voters: readonly NodeId[];
  readonly pending?: { readonly endHeight: number; readonly voters: readonly NodeId[] };
}

/** The state that the chain rules read. Replicas store it; verifiers derive it from the blocks. */
export interface ChainRuleState {
  readonly formation: Formation;
  /** The last block; genesis if there is none. */
  readonly head: ChainHead;
  /** Committed time, the largest of all commands so far: milliseconds since the epoch. */
  readonly timeMs: number;
  readonly sealing: SealingVoters;
  /** The recovery blocks, by which one node continued alone after a majority was lost, in order; usually none. */
  readonly recoveries: readonly ChainHead[];
  /** The highest head that an operator signed or approved the command of; genesis if there is none. */
  readonly operatorSigned: ChainHead;
}

/** A command that the rules allow, and its effects. */
export interface AllowedCommand {
  readonly command: FormationCommand;
  /** The command's time, or the committed one where that is later. */
  readonly timeMs: number;
  /** One for each block; empty if the command changes nothing. */
  readonly steps: readonly FormationStep[];
  readonly sealing: SealingVoters;
}

/** A command that the rules of the chain refuse, beyond those of the transition table. */
class ChainRuleError extends FabricError {}

/** The state after genesis. */
export function genesisRuleState(genesis: Genesis): ChainRuleState {
  const head = { height: 0, hash: genesis.clusterId as string as Hash };
  return {
    formation: genesisFormation({ ...genesis, id: genesis.founder }),
    head,
    timeMs: genesis.createdMs,
    sealing: { voters: [genesis.founder] },
    recoveries: [],
    operatorSigned: head,
  };
}

/**
 * Checks a command against the rules shared by replicas and verifiers. The caller verifies its signature.
 *
 * Throws `CLUSTER_OTHER_COMMAND`, `CLUSTER_NOT_A_VOTER`, `CHAIN_OTHER_APPROVAL`, `CHAIN_UNSEALED_VOTER_CHANGE`, and the
 * errors of {@link applyFormationCommand}.
 */
export function allowCommand(
  state: ChainRuleState,
  command: FormationCommand,
  options: {
    readonly clusterId: ClusterId;
    readonly checkApproval: (statement: ApprovalStatement, approval: OperatorSignature) => boolean;
  },
): AllowedCommand {
  const { formation, head } = state;
  const { clusterId, proposer, transitions, reason, approval } = command;
  if (clusterId !== options.clusterId)
    throw new ChainRuleError("CLUSTER_OTHER_COMMAND", `the command is of cluster ${shortId(clusterId)}`);
  // The transition table decides who may recover: any node with a replica.
  if (!isRecovery(command) && formation.nodes.get(proposer)?.replica !== "voter")
    throw new ChainRuleError("CLUSTER_NOT_A_VOTER", `proposer ${shortId(proposer)} does not vote`);
  const timeMs = Math.max(state.timeMs, command.timeMs);
  const steps = applyFormationCommand(formation, { ...command, timeMs });
  if (approval !== undefined && !options.checkApproval({ clusterId, head, transitions, reason }, approval))
    throw new ChainRuleError(
      "CHAIN_OTHER_APPROVAL",
      `${shortId(approval.operator)} did not approve of this upon height ${head.height}`,
    );
  return { command, timeMs, steps, sealing: sealingAfter(state, command, steps) };
}

function sealingAfter(
  { formation, head, sealing }: ChainRuleState,
  command: FormationCommand,
  steps: readonly FormationStep[],
): SealingVoters {
  // No other voter is left to seal.
  if (isRecovery(command)) return { voters: [command.proposer] };
  const after = steps.at(-1)?.formation ?? formation;
  if (votersOf(formation) === votersOf(after)) return sealing;
  const { voters, pending } = sealing;
  if (pending !== undefined)
    throw new ChainRuleError(
      "CHAIN_UNSEALED_VOTER_CHANGE",
      `voters change again, the change up to height ${pending.endHeight} is not sealed yet`,
    );
  return { voters, pending: { endHeight: head.height + steps.length, voters: replicasOf(after, "voter") } };
}

/** The voters with their stores. The same key with a different store is a different voter. */
function votersOf(formation: Formation): string {
  return replicasOf(formation, "voter")
    .map((id) => `${id}:${formation.nodes.get(id)?.storeId}`)
    .join();
}

/** The state after one block of an allowed command. */
export function afterBlock(
  state: ChainRuleState,
  { command, timeMs, sealing }: AllowedCommand,
  { formation }: FormationStep,
  head: ChainHead,
): ChainRuleState {
  return {
    formation,
    head,
    timeMs,
    sealing,
    recoveries: isRecovery(command) ? [...state.recoveries, head] : state.recoveries,
    operatorSigned: command.approval === undefined ? state.operatorSigned : head,
  };
}

/** The sealing voters after a seal at `height`. */
export function afterSeal(sealing: SealingVoters, height: number): SealingVoters {
  const { pending } = sealing;
  return pending === undefined || height < pending.endHeight ? sealing : { voters: pending.voters };
}
