import { FabricError, InvariantError, isFabricError, type StoreTransaction } from "@revoada/fabric";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import { CommandRefusedError } from "../errors.ts";

/** The result of a command of the cluster's own machine: facts, or a refusal with a code. After a refusal nothing has changed. */
export type CommandResult =
  | { readonly ok: true; readonly generation: number; readonly height: number }
  | { readonly ok: false; readonly code: string; readonly message: string };

/** A refusal that the machine itself pronounces: it follows from the command and the committed state alone. */
export class MachineRefusal extends FabricError {}

/**
 * Errors from decoding a command and checking it against the chain and transition rules. They are the same on every
 * replica.
 */
const deterministicCodes = [
  "CHAIN_INVALID",
  "CHAIN_OTHER_APPROVAL",
  "CHAIN_UNSEALED_VOTER_CHANGE",
  "CLUSTER_NOT_A_VOTER",
  "CLUSTER_OTHER_COMMAND",
  "FABRIC_INVALID_VALUE",
  "TOKEN_INVALID",
  "TOPOLOGY_COMMAND_REFUSED",
  "TOPOLOGY_ILLEGAL_TRANSITION",
  "TOPOLOGY_NOT_AN_OPERATOR",
  "TOPOLOGY_UNAPPROVED_SHIFT",
] as const;

/** A fully validated command: its result, and writes that can no longer be refused. */
export interface CheckedCommand {
  readonly result: CommandResult;
  write(): void;
}

/** The effect of a checked command: the next state, and further writes. */
export interface StateChange<State> {
  /** The height that the answer names. */
  readonly height: number;
  readonly next: State;
  readonly write?: (transaction: StoreTransaction) => void;
}

/**
 * Checks a command and then writes. A refusal writes nothing.
 *
 * Only deterministic errors may become refusals. Others, such as a store failure, are thrown: a replica that refused a
 * command that its peers accept would diverge.
 */
export function settle(check: () => CheckedCommand): Uint8Array {
  let checked: CheckedCommand;
  try {
    checked = check();
  } catch (error) {
    return encodeCanonical(refusalOf(error));
  }
  checked.write();
  return encodeCanonical(checked.result);
}

/** Decodes this replica's stored state. A failure means local corruption and must not become a refusal. */
export function readStored<T>(what: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!isFabricError(error, ...deterministicCodes)) throw error;
    throw new InvariantError(`the stored ${what} cannot be read`, { cause: error });
  }
}

function refusalOf(error: unknown): CommandResult {
  const refused = error instanceof MachineRefusal || isFabricError(error, ...deterministicCodes);
  if (!refused) throw error;
  return { ok: false, code: error.code, message: error.message.slice(0, 512).toWellFormed() };
}

/** Reads a result; throws the refusal as an error with the machine's code. */
export function openResult(bytes: Uint8Array): Extract<CommandResult, { ok: true }> {
  const result = decodeCanonical(bytes, "result") as CommandResult;
  if (!result.ok) throw new CommandRefusedError(result.code, result.message);
  return result;
}
