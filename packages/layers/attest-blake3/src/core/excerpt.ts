import type { ChainRecord, FormationCommand, Hash, IncidentBlock } from "@revoada/fabric";
import { readBlock } from "./block.ts";
import { readCommand } from "./command.ts";
import { refuse } from "./faults.ts";
import { hashOf } from "./hash.ts";
import { readSeal } from "./seal.ts";

/** What a block says. */
export interface ExcerptBlock extends Omit<IncidentBlock, "name"> {
  /** The same for all blocks of one command. */
  readonly commandHash: Hash;
}

/**
 * Reads runs of blocks, each from the first block of a command up to a seal; the last may lack its seal. Checks the hashes that lead from each
 * command to its seal, and no signature. Throws `CHAIN_INVALID`.
 */
export function readExcerpt(records: readonly ChainRecord[]): readonly ExcerptBlock[] {
  const sealed: ExcerptBlock[] = [];
  let run: ExcerptBlock[] = [];
  let opened: { readonly command: FormationCommand; readonly hash: Hash } | undefined;
  for (const { kind, bytes } of records) {
    const last = run.at(-1);
    if (kind === "seal") {
      const { height, hash } = readSeal(bytes).head;
      if (last?.hash !== hash || last.height !== height) refuse("bad-seal", height, "the seal is over another block");
      for (const block of run) sealed.push({ ...block, sealHeight: height });
      run = [];
    } else if (kind === "block") {
      const { height, hash, previous, ordinal, commandHash, command } = readBlock(bytes, (last?.height ?? 0) + 1);
      if (last !== undefined && previous !== last.hash) refuse("broken-link", height, "it follows another block");
      if (command !== undefined) opened = { command: readCommand(command, height), hash: hashOf(command) };
      const transition = opened?.command.transitions[ordinal];
      if (opened?.hash !== commandHash || transition === undefined)
        refuse("malformed", height, "the command is not the one that the block names");
      const { verb, node } = transition;
      const role = "role" in transition ? transition.role : undefined;
      const replica = "replica" in transition ? transition.replica : undefined;
      const { timeMs, reason } = opened.command;
      run.push({ height, hash, timeMs, verb, node, role, replica, reason, commandHash });
    }
  }
  return [...sealed, ...run];
}
