import {
  type ChainFault,
  type ChainHead,
  type ChainRecovery,
  type ClusterId,
  type Formation,
  type FormationCommand,
  type Hash,
  isFabricError,
  type SignatureVerifier,
} from "@revoada/fabric";
import { allowCommand, type AllowedCommand } from "@revoada/fabric/formation";
import { checkApproval } from "./approval.ts";
import type { BlockFields } from "./block.ts";
import type { CommittedState } from "./chain-state.ts";
import { openCommand } from "./command.ts";
import { refuse } from "./faults.ts";
import { hashOf } from "./hash.ts";
import { historyRoot } from "./history.ts";
import type { OpenedCommand, VerifierState } from "./verifier-state.ts";

/** Maps the error codes of the shared rules to verifier faults. */
const faultOfCode: Readonly<Record<string, ChainFault["reason"]>> = {
  CLUSTER_OTHER_COMMAND: "wrong-cluster",
  CLUSTER_NOT_A_VOTER: "not-a-voter",
  CHAIN_OTHER_APPROVAL: "bad-signature",
  CHAIN_UNSEALED_VOTER_CHANGE: "unsealed-voter-change",
  TOPOLOGY_UNAPPROVED_SHIFT: "unapproved-shift",
  TOPOLOGY_NOT_AN_OPERATOR: "not-an-operator",
  TOPOLOGY_ILLEGAL_TRANSITION: "illegal-transition",
  TOPOLOGY_COMMAND_REFUSED: "illegal-transition",
};

/** Opens the command that a block begins and derives its blocks. Throws `CHAIN_INVALID`. */
export function beginCommand(
  state: VerifierState,
  block: BlockFields,
  clusterId: ClusterId,
  verifier: SignatureVerifier,
): OpenedCommand {
  const { height } = block;
  if (block.command === undefined)
    refuse("missing-signature", height, "the first block of a command does not hold the signed command");
  if (hashOf(block.command) !== block.commandHash)
    refuse("malformed", height, "the command is not the one that the block names");
  const command = openCommand(block.command, verifier, height);
  checkPosition(state, block, command);
  const allowed = allowedBy(state, command, clusterId, verifier, height);
  if (allowed.steps.length === 0)
    refuse("illegal-transition", height, "the command changes nothing and makes no block");
  const { commandHash, term, index } = block;
  return { ...allowed, hash: commandHash, term, index, done: 0 };
}

function allowedBy(
  { rules }: VerifierState,
  command: FormationCommand,
  clusterId: ClusterId,
  verifier: SignatureVerifier,
  height: number,
): AllowedCommand {
  try {
    return allowCommand(rules, command, {
      clusterId,
      checkApproval: (statement, approval) => checkApproval(statement, approval, verifier),
    });
  } catch (error) {
    const reason = isFabricError(error) ? faultOfCode[error.code] : undefined;
    if (reason === undefined) throw error;
    return refuse(reason, height, (error as Error).message);
  }
}

/** A command comes after the previous one in the log, in the same term or a later one, and fits the present formation. */
function checkPosition({ rules, term, index }: VerifierState, block: BlockFields, command: FormationCommand): void {
  const { height } = block;
  if (block.index <= index || block.term < term)
    refuse("out-of-order", height, `log position (${block.term}, ${block.index}) after (${term}, ${index})`);
  if (block.term < command.term)
    refuse("out-of-order", height, `committed in term ${block.term}, signed in term ${command.term}`);
  const { generation } = rules.formation;
  if (command.baseGeneration !== generation)
    refuse(
      "generation-gap",
      height,
      `the command is made for generation ${command.baseGeneration}, the formation is at ${generation}`,
    );
}

/** Checks that a block belongs to the command whose blocks are being read. Throws `CHAIN_INVALID`. */
export function continueCommand(opened: OpenedCommand, block: BlockFields): OpenedCommand {
  const { height } = block;
  if (block.commandHash !== opened.hash || block.index !== opened.index || block.term !== opened.term) {
    const missing = opened.steps.length - opened.done;
    refuse(
      "out-of-order",
      height,
      `another command begins, ${missing} blocks of the one at index ${opened.index} are missing`,
    );
  }
  if (block.command !== undefined) refuse("malformed", height, "a later block of a command holds the command again");
  return opened;
}

/** The last block of a command commits to all blocks before it and to the state after it; no other block commits to anything. */
export function checkCommitment(
  { height, commitment }: BlockFields,
  history: readonly Hash[],
  committed: CommittedState | undefined,
): void {
  if (committed === undefined) {
    if (commitment !== undefined)
      refuse("wrong-commitment", height, "it commits to a state, and blocks of its command are still to come");
    return;
  }
  if (commitment === undefined) refuse("wrong-commitment", height, "the last block of a command commits to no state");
  if (commitment.history !== historyRoot(history))
    refuse("wrong-commitment", height, "it commits to other blocks than those before it");
  if (commitment.state !== committed.root)
    refuse("wrong-commitment", height, "it commits to another state than the one that its command leads to");
}

/** Describes a recovery, by its command and the formation before it. */
export function recoveryBy(command: FormationCommand, { nodes }: Formation, head: ChainHead): ChainRecovery {
  const { proposer, reason, timeMs } = command;
  const lost = [...nodes.keys()].filter((id) => id !== proposer).toSorted();
  return { ...head, node: proposer, lost, reason, timeMs };
}
