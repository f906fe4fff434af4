import {
  type ChainHead,
  type ChainRecovery,
  type Formation,
  type Genesis,
  type Hash,
  type LogIndex,
  type NodeId,
  replicasOf,
  type Term,
  type Transition,
} from "@revoada/fabric";
import type { AllowedCommand, ChainRuleState } from "@revoada/fabric/formation";
import { genesisRuleState } from "@revoada/fabric/internal";
import type { CommittedState } from "./chain-state.ts";
import type { CheckpointParts, OpenedCheckpoint } from "./checkpoint.ts";

/** A command whose blocks are being read. */
export interface OpenedCommand extends AllowedCommand {
  readonly hash: Hash;
  readonly term: Term;
  readonly index: LogIndex;
  /** How many of its steps have their block. */
  readonly done: number;
}

/** A block above the sealed head. */
export interface UnsealedBlock {
  readonly hash: Hash;
  readonly transition: Transition;
  readonly timeMs: number;
}

/** How far hops have led on the way to a checkpoint. */
export interface Leap {
  readonly head: ChainHead;
  /** The voters that must sign the next seal. */
  readonly voters: ReadonlySet<NodeId>;
  /** The required signers of the last hop. Only they can have sealed its checkpoint. */
  readonly sealers: ReadonlySet<NodeId>;
}

/** All that a verifier has derived from a chain so far. */
export interface VerifierState {
  rules: ChainRuleState;
  /** The peaks over all blocks below the head. */
  history: readonly Hash[];
  /** The state that the last whole command led to; undefined before the first. */
  committed: CommittedState | undefined;
  /** The header of the last block; undefined for genesis. */
  header: Uint8Array | undefined;
  /** The last sealed head from which another verifier could resume. */
  mark: CheckpointParts | undefined;
  /** Log position of the last command. */
  term: number;
  index: number;
  opened: OpenedCommand | undefined;
  sealed: ChainHead | undefined;
  sealedFormation: Formation;
  unsealed: UnsealedBlock[];
  /** Recoveries whose blocks were read; of those before a checkpoint only the heads are known. */
  recoveries: readonly ChainRecovery[];
  /** Present from a hop until the checkpoint that it is on the way to. */
  leap: Leap | undefined;
}

export function stateAtGenesis(genesis: Genesis): VerifierState {
  const rules = genesisRuleState(genesis);
  return {
    rules,
    history: [],
    committed: undefined,
    header: undefined,
    mark: undefined,
    term: 0,
    index: 0,
    opened: undefined,
    sealed: undefined,
    sealedFormation: rules.formation,
    unsealed: [],
    recoveries: [],
    leap: undefined,
  };
}

/** The state at a checkpoint. `before` contributes what a checkpoint does not hold. */
export function stateAtCheckpoint(
  before: VerifierState,
  { head, header, parts, seal }: OpenedCheckpoint,
  committed: CommittedState,
): VerifierState {
  const { formation, timeMs, recoveries } = parts.state;
  const { operatorSigned } = before.rules;
  return {
    rules: {
      formation,
      head: { height: head.height, hash: head.hash },
      timeMs,
      sealing: { voters: replicasOf(formation, "voter") },
      recoveries,
      operatorSigned,
    },
    history: head.history,
    committed,
    header: parts.header,
    mark: parts,
    term: header.term,
    index: header.index,
    opened: undefined,
    sealed: seal.head,
    sealedFormation: formation,
    unsealed: [],
    recoveries: before.recoveries,
    leap: undefined,
  };
}

/** Values are replaced and never changed, except for the one list that grows in place. */
export function copyOfState(state: VerifierState): VerifierState {
  return { ...state, unsealed: [...state.unsealed] };
}
