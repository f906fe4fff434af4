import {
  type Configuration,
  type LogBase,
  type LogIndex,
  type LogStore,
  type MachinePosition,
  type RecoveredLog,
  type StateMachine,
  type StoreId,
  type Term,
} from "@revoada/fabric";
import { decodeConfiguration } from "../core/configuration-codec.ts";
import { checkConfiguration } from "../core/configuration.ts";
import type { CoreLogState, IndexedConfiguration } from "../core/types.ts";
import {
  RaftLogCorruptError,
  RaftMachineBehindError,
  RaftOtherStoreError,
  RaftSnapshotDamagedError,
} from "../errors.ts";
import type { ResolvedOptions } from "./options.ts";
import { latestSnapshot, readSnapshot } from "./snapshot-files.ts";

/** An open log that is consistent with its machine. */
export interface OpenedLog {
  readonly store: LogStore;
  readonly storeId: StoreId;
  readonly state: CoreLogState;
  readonly isOnlyVoter: boolean;
}

const scanBytes = 4 * 1024 * 1024;

/**
 * Opens the log and reconciles it with the machine after a crash.
 *
 * Loads the snapshot of a non-durable machine. Resets a log that ends before the machine's position or conflicts with
 * it (an interrupted snapshot install, or entries applied before their sync), and one that starts after it if other voters can refill it.
 *
 * `failed` is the store whose log failed in this process. No other store may replace it, because an unmounted disk
 * looks like an empty one. Rejects with `RAFT_MACHINE_BEHIND`, `RAFT_SNAPSHOT_DAMAGED`, `RAFT_LOG_CORRUPT`,
 * `RAFT_OTHER_STORE`, or the log store's errors.
 */
export async function openLog<Command, Result>(
  options: ResolvedOptions<Command, Result>,
  machine: StateMachine<Command, Result>,
  failed?: StoreId,
): Promise<OpenedLog> {
  const store = options.logStore();
  try {
    const found = await store.open();
    if (failed !== undefined && found.storeId !== failed) throw new RaftOtherStoreError(failed, found.storeId);
    const recovered = await bootstrap(options, store, found);
    await loadSnapshot(options, machine, recovered);
    const scanned = await scanConfigurations(store, recovered);
    // Checked first, to leave the files untouched for the operator.
    refuseLoneCorruption(options, recovered, scanned);
    const log = await align(options, store, recovered, scanned, machine);
    const state: CoreLogState = {
      hardState: log.hardState,
      base: log.base,
      lastIndex: log.lastIndex,
      integrity: log.integrity,
      configurations: scanned.filter((known) => known.index > log.base.index && known.index <= log.lastIndex),
      term: (index) => store.term(index as LogIndex),
    };
    return { store, storeId: log.storeId, state, isOnlyVoter: isOnlyVoter(options, log, state.configurations) };
  } catch (error) {
    await store.close();
    throw error;
  }
}

/** Stores the first configuration in the base of an empty log. */
async function bootstrap<Command, Result>(
  options: ResolvedOptions<Command, Result>,
  store: LogStore,
  log: RecoveredLog,
): Promise<RecoveredLog> {
  const { bootstrap: initial } = options;
  const fresh =
    log.lastIndex === 0 && log.base.index === 0 && log.base.configuration === undefined && log.hardState.term === 0;
  if (initial === undefined || !fresh || log.integrity !== "ok") return log;
  const self = { id: options.id, storeId: log.storeId };
  const configuration = checkConfiguration(typeof initial === "function" ? initial(self) : initial, "bootstrap");
  const base: LogBase = { index: 0 as LogIndex, term: 0 as Term, configuration };
  await store.reset(base, { term: 0 as Term, commitIndex: 0 as LogIndex });
  return { ...log, base };
}

/** Loads the newest intact snapshot from which the log continues. */
async function loadSnapshot<Command, Result>(
  options: ResolvedOptions<Command, Result>,
  machine: StateMachine<Command, Result>,
  log: RecoveredLog,
): Promise<void> {
  if (machine.durable || machine.position().index > 0) return;
  const { found, bad } = await latestSnapshot(options);
  for (const path of bad) options.logger.error("skipping a corrupt snapshot file", { path });
  const index = found?.base.index ?? 0;
  const [newest] = bad;
  if (newest !== undefined && index < log.base.index) throw new RaftSnapshotDamagedError(newest, index, log.base.index);
  if (found !== undefined) await machine.restore(found.base, readSnapshot(options, found.path));
}

async function scanConfigurations(store: LogStore, log: RecoveredLog): Promise<readonly IndexedConfiguration[]> {
  const found: IndexedConfiguration[] = [];
  if (log.configurations !== undefined) {
    for (const index of log.configurations) {
      const [entry] = await store.read(index, (index + 1) as LogIndex, scanBytes);
      if (entry !== undefined) found.push({ index, configuration: decodeConfiguration(entry.payload) });
    }
    return found;
  }
  for (let from = log.base.index + 1; from <= log.lastIndex;) {
    const entries = await store.read(from as LogIndex, (log.lastIndex + 1) as LogIndex, scanBytes);
    for (const entry of entries) {
      if (entry.kind === "configuration")
        found.push({ index: entry.index, configuration: decodeConfiguration(entry.payload) });
    }
    from += Math.max(1, entries.length);
  }
  return found;
}

async function align<Command, Result>(
  options: ResolvedOptions<Command, Result>,
  store: LogStore,
  log: RecoveredLog,
  scanned: readonly IndexedConfiguration[],
  machine: StateMachine<Command, Result>,
): Promise<RecoveredLog> {
  const position = machine.position();
  if (position.index < log.base.index) return resetToMachine(options, store, log, scanned, position);
  if (position.index === 0 || store.term(position.index) === position.term) return log;
  const known = scanned.findLast((each) => each.index <= position.index)?.configuration ?? log.base.configuration;
  const configuration: Configuration | undefined = position.configuration ?? known;
  const { index, term } = position;
  const base: LogBase = configuration === undefined ? { index, term } : { index, term, configuration };
  const { vote } = log.hardState;
  const keepsVote = log.hardState.term >= term && vote !== undefined;
  const hardState = {
    term: Math.max(log.hardState.term, term) as Term,
    ...(keepsVote ? { vote } : {}),
    commitIndex: index,
  };
  // A machine that ran ahead of a failed log has not flushed what replaces the log.
  if (machine.durable && machine.flushedIndex() < index) await machine.flush();
  await store.reset(base, hardState);
  return { ...log, base, hardState, lastIndex: index };
}

/**
 * Resets the log to the machine's position after the machine lost compacted entries. The replica counts as corrupt
 * until a leader refills it; if it crashes before that, its peers still know that it had more.
 */
async function resetToMachine<Command, Result>(
  options: ResolvedOptions<Command, Result>,
  store: LogStore,
  log: RecoveredLog,
  scanned: readonly IndexedConfiguration[],
  { index, term }: MachinePosition,
): Promise<RecoveredLog> {
  if (isOnlyVoter(options, log, scanned)) throw new RaftMachineBehindError(index, log.base.index);
  options.logger.warn("the state machine is behind its log: a leader has to refill it", { index, log: log.base.index });
  const configuration = scanned.at(-1)?.configuration ?? log.base.configuration;
  const base: LogBase = configuration === undefined ? { index, term } : { index, term, configuration };
  const hardState = { ...log.hardState, commitIndex: index };
  await store.reset(base, hardState);
  return { ...log, base, hardState, lastIndex: index, integrity: "corrupt" };
}

/** A single voter cannot be refilled, and continuing would lose acknowledged entries. */
function refuseLoneCorruption<Command, Result>(
  options: ResolvedOptions<Command, Result>,
  log: RecoveredLog,
  scanned: readonly IndexedConfiguration[],
): void {
  if (log.integrity !== "ok" && isOnlyVoter(options, log, scanned)) throw new RaftLogCorruptError();
}

function isOnlyVoter<Command, Result>(
  options: ResolvedOptions<Command, Result>,
  { storeId, base }: RecoveredLog,
  scanned: readonly IndexedConfiguration[],
): boolean {
  const configuration = scanned.at(-1)?.configuration ?? base.configuration;
  const voters = [...(configuration?.voters ?? []), ...(configuration?.outgoing ?? [])];
  return voters.length > 0 && voters.every((voter) => voter.id === options.id && voter.storeId === storeId);
}
