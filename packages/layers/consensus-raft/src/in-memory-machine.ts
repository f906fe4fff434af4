import {
  type AppliedEntry,
  InvalidValueError,
  type MachinePosition,
  parseLogIndex,
  parseTerm,
  type StateMachine,
} from "@revoada/fabric";
import { concatBytes, isThenable } from "@revoada/utils";

/** The part of a state machine that differs between applications. A method may return a promise: no other is called until it has settled. */
export interface InMemoryState<Command, Result> {
  /** Applies a committed command. It must be deterministic. A throw or a rejection stops the replica, so refuse a command by its result. */
  apply(command: Command): Result | PromiseLike<Result>;
  /** Encodes the whole state, as bytes that later commands do not change. */
  save(): Uint8Array | PromiseLike<Uint8Array>;
  /** Replaces the whole state with one that `save` encoded. If it fails, it must have changed nothing. */
  readonly load: ((bytes: Uint8Array) => void) | ((bytes: Uint8Array) => PromiseLike<void>);
}

/**
 * Makes a state machine whose state is in memory. After a restart, Raft rebuilds it from its snapshot and its log.
 *
 * `save` and `load` block the event loop. For more than a few megabytes, implement `StateMachine` and stream the snapshot.
 */
export function inMemoryMachine<Command, Result>(state: InMemoryState<Command, Result>): StateMachine<Command, Result> {
  let position: MachinePosition = { index: parseLogIndex(0), term: parseTerm(0) };
  const advance = (entry: AppliedEntry<Command>): void => {
    const { configuration } = entry.kind === "configuration" ? entry : position;
    position = { index: entry.index, term: entry.term, ...(configuration && { configuration }) };
  };
  /** Stays synchronous until a command is not. */
  const applyFrom = (
    entries: readonly AppliedEntry<Command>[],
    results: (Result | undefined)[],
  ): readonly (Result | undefined)[] | Promise<readonly (Result | undefined)[]> => {
    while (results.length < entries.length) {
      const entry = entries[results.length] as AppliedEntry<Command>;
      const result = entry.kind === "command" ? state.apply(entry.command) : undefined;
      if (isThenable(result))
        return Promise.resolve(result).then((settled) => {
          results.push(settled);
          advance(entry);
          return applyFrom(entries, results);
        });
      results.push(result);
      advance(entry);
    }
    return results;
  };
  return {
    durable: false,
    position: () => position,
    flushedIndex: () => parseLogIndex(0),
    async flush() {},
    apply: (entries) => applyFrom(entries, []),
    async snapshot() {
      const bytes: unknown = await state.save();
      if (!(bytes instanceof Uint8Array)) throw new InvalidValueError("the result of save", bytes, "bytes");
      return {
        position,
        async *chunks() {
          yield bytes;
        },
        dispose() {},
      };
    },
    async restore(restored, chunks) {
      // A chunk can end at any byte, even within a character, and the transfer can fail.
      const parts: Uint8Array[] = [];
      for await (const chunk of chunks) parts.push(chunk);
      await state.load(concatBytes(parts));
      position = restored;
    },
  };
}
