import type { HardState, LogBase, LogEntry } from "@revoada/fabric";
import { LogInvalidBatchError } from "./errors.ts";
import { maxIdBytes, maxMembers } from "./format.ts";

function isCounter(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

/** Checks that entries follow `last` without a gap or a decreasing term. */
export function checkEntries(entries: readonly LogEntry[], last: number, lastTerm: number): void {
  let index = last;
  let term = lastTerm;
  for (const entry of entries) {
    if (entry.index !== index + 1) throw new LogInvalidBatchError(`entry ${entry.index} cannot follow entry ${index}`);
    if (!isCounter(entry.term) || entry.term < term) {
      throw new LogInvalidBatchError(`entry ${entry.index} lowers the term from ${term} to ${entry.term}`);
    }
    if (entry.kind !== "command" && entry.kind !== "noop" && entry.kind !== "configuration") {
      throw new LogInvalidBatchError(`entry ${entry.index} is of an unknown kind`);
    }
    if (!(entry.payload instanceof Uint8Array))
      throw new LogInvalidBatchError(`the payload of entry ${entry.index} is not a Uint8Array`);
    index = entry.index;
    term = entry.term;
  }
}

export function checkHardState(state: HardState): void {
  if (!isCounter(state.term) || !isCounter(state.commitIndex)) {
    throw new LogInvalidBatchError(`invalid term ${state.term} or commit index ${state.commitIndex}`);
  }
  if (state.vote !== undefined) checkId(state.vote, "the vote");
}

export function checkBase(base: LogBase): void {
  if (!isCounter(base.index) || !isCounter(base.term)) {
    throw new LogInvalidBatchError(`invalid base index ${base.index} or term ${base.term}`);
  }
  if (base.configuration === undefined) return;
  const { voters, outgoing, learners } = base.configuration;
  for (const members of [voters, outgoing ?? [], learners]) {
    if (members.length > maxMembers) throw new LogInvalidBatchError(`a configuration of ${members.length} members`);
    for (const member of members) {
      checkId(member.id, "a member's id");
      checkId(member.storeId, "a member's store id");
    }
  }
}

function checkId(text: string, what: string): void {
  if (Buffer.byteLength(text) > maxIdBytes)
    throw new LogInvalidBatchError(`${what} is longer than ${maxIdBytes} bytes`);
}
