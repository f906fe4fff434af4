import {
  type ApplyContext,
  type CatalogEvent,
  type CatalogTransaction,
  type Lease,
  type ResultDetail,
  type Revision,
  type StoreReader,
  type StoreTransaction,
  type SubMachine,
} from "@revoada/fabric";
import { ChangeFilter } from "./core/change-filter.ts";
import { checkTransaction, writes } from "./core/check-transaction.ts";
import { decodeCommand, type CatalogCommand } from "./core/command.ts";
import { SweptChanges } from "./core/compacted-changes.ts";
import { sweep } from "./core/compaction.ts";
import { evaluate, evaluatePut, type Change, type PutChange } from "./core/evaluate.ts";
import { detachAllKeys, fenceRefusal } from "./core/lease-records.ts";
import { expireLeases, grantLease, revokeLease, type LeaseEnd } from "./core/leasing.ts";
import { catalogLimits } from "./core/limits.ts";
import { hintedRecord } from "./core/put-hints.ts";
import { entryOf, readState } from "./core/read.ts";
import { encodeState, type CatalogState } from "./core/records.ts";
import { beginStage, commitStage, stageChunk } from "./core/restoring.ts";
import { encodeOutcome, type CommandOutcome, type Refusal } from "./core/result.ts";
import { type Skip, skipByClock, skipUnrecorded } from "./core/skipping.ts";
import { applyInTrees } from "./core/space-trees/apply.ts";
import { applySpaceRequests, type SpaceEffects } from "./core/spaces/apply.ts";
import { allowSpaceTrees, dropRuns, requiredFormat, usesSpaceTrees } from "./core/spaces/counters.ts";
import { skipSpaceRevisions } from "./core/spaces/restoring.ts";
import { addedTrees, allTrees, metaTree, stateKey } from "./core/store-keys.ts";
import { UnindexedRevisions } from "./core/unindexed-revisions.ts";
import { writeChanges, writeLinkedPut } from "./core/write.ts";
import type { RevisionEvents } from "./recent-revisions.ts";
import { nextDigest } from "./restore-digest.ts";

/** Notified after changes to the catalog are committed. */
export interface CatalogMachineListener {
  /** A batch of commands was committed. Events carry `previous` only if the command had to read it, and share their bytes with the commands. */
  committed(revisions?: readonly RevisionEvents[], spaces?: readonly SpaceEffects[]): void;
  /** The store was replaced as a whole. */
  restored(): void;
  /** Leases were granted or have ended. Called before `committed`. */
  leasesChanged?(change: LeaseChange): void;
}

/** The leases that one batch granted and ended. */
export interface LeaseChange {
  readonly granted: readonly Lease[];
  readonly ended: readonly Lease[];
}

/** The catalog's deterministic state machine. */
export interface CatalogMachine extends SubMachine {
  readonly name: "catalog";
  /** Calls the listener until the returned function is called. */
  subscribe(listener: CatalogMachineListener): () => void;
}

function writeState(transaction: StoreTransaction, state: CatalogState): void {
  transaction.put(metaTree, stateKey, encodeState(state, requiredFormat(transaction)));
}

function refused(refusal: Refusal): CommandOutcome {
  return { type: "refused", refusal };
}

const readOnly: CommandOutcome = refused({
  code: "CATALOG_READ_ONLY",
  message: "the cluster is still forming: start the other nodes",
});

const malformed: CommandOutcome = refused({ code: "CATALOG_INVALID_COMMAND", message: "malformed catalog command" });

function eventOf(state: CatalogState, change: Change): CatalogEvent {
  const modRevision = state.revision as Revision;
  if (change.type === "delete") return { type: "delete", key: change.key, modRevision };
  const { key, value, createRevision, version, lease, previous } = change;
  const entry = entryOf(state, key, { createRevision, modRevision, version, place: 0, lease }, value);
  return previous === undefined ? { type: "put", entry } : { type: "put", entry, previous };
}

/** Collects the effects of one batch, for the listeners. */
class BatchEffects {
  readonly granted: Lease[] = [];
  readonly ended: Lease[] = [];
  readonly revisions: RevisionEvents[] = [];
  readonly spaces: SpaceEffects[] = [];
  /** Shared with the earlier batches on the same store. */
  readonly changedKeys: ChangeFilter;

  constructor(changedKeys = new ChangeFilter()) {
    this.changedKeys = changedKeys;
  }

  /** Writes the changes of one transaction as one revision. */
  readonly write = (
    transaction: StoreTransaction,
    state: CatalogState,
    changes: readonly Change[],
    isFingerprinted = false,
  ): CatalogState => {
    const after = writeChanges(transaction, state, changes, isFingerprinted);
    for (const { key } of changes) this.changedKeys.add(key, after.revision);
    const events = changes.map((one) => eventOf(after, one));
    const replaced = changes.map((one) => one.replaced);
    this.revisions.push({ revision: after.revision as Revision, events, replaced });
    return after;
  };
}

/** Consecutive commands in one store transaction. They share `state`, which is stored once after the last. */
interface Run {
  readonly transaction: StoreTransaction;
  readonly effects: BatchEffects;
  readonly unindexed: UnindexedRevisions;
  readonly detail: ResultDetail;
  state: CatalogState;
}

function applyTransaction(run: Run, command: CatalogTransaction, isFingerprinted: boolean): CommandOutcome {
  const { transaction, state } = run;
  const fault = checkTransaction(command);
  if (fault !== undefined) return refused(fault);
  const evaluation = evaluate(transaction, state, command, run.detail === "full");
  if ("refusal" in evaluation) return refused(evaluation.refusal);
  const { succeeded, results, changes } = evaluation;
  if (changes.length > 0) run.state = run.effects.write(transaction, state, changes, isFingerprinted);
  return { type: "txn", result: { succeeded, revision: run.state.revision as Revision, results } };
}

function writePut(run: Run, change: PutChange, isFingerprinted: boolean): void {
  run.state = writeLinkedPut(run.transaction, run.state, change, isFingerprinted);
  run.effects.changedKeys.add(change.key, run.state.revision);
  const events = [eventOf(run.state, change)];
  run.effects.revisions.push({ revision: run.state.revision as Revision, events, replaced: [change.replaced] });
}

function applySpace(run: Run, command: Extract<CatalogCommand, { type: "space" }>, term: number): CommandOutcome {
  const { transaction, state } = run;
  const write = (changes: readonly Change[]): CatalogState => {
    if (changes.length === 1 && changes[0]?.type === "put") writePut(run, changes[0], false);
    else run.state = run.effects.write(transaction, run.state, changes);
    return run.state;
  };
  const around = { transaction, state, term, write, needsAnswers: run.detail !== "none" };
  if (command.allowsTrees === true) allowSpaceTrees(transaction);
  // A command without requests only records the format.
  const apply = command.requests.length > 0 && usesSpaceTrees(transaction) ? applyInTrees : applySpaceRequests;
  const { answers, effects } = apply(around, command.owner, command.requests);
  run.effects.spaces.push(effects);
  return { type: "space", answers };
}

function applyPuts(
  run: Run,
  command: Extract<CatalogCommand, { type: "puts" }>,
  context: ApplyContext,
): CommandOutcome {
  const { puts, hints, isFingerprinted = false } = command;
  if (hints !== undefined && context.trustsHints !== true) return malformed;
  const { transaction, effects } = run;
  const { revision } = run.state;
  const succeeded = puts.map((put, index) => {
    const isKnown = hints !== undefined && effects.changedKeys.isUnchanged(put.key, hints.revision, run.state.revision);
    const change = evaluatePut(transaction, run.state, put, isKnown ? hintedRecord(hints, index, put) : undefined);
    if (change === undefined) return false;
    writePut(run, change, isFingerprinted);
    return true;
  });
  return { type: "puts", revision, succeeded };
}

/** Compacting to a revision at or below the floor succeeds. */
function applyCompaction(run: Run, command: Extract<CatalogCommand, { type: "compact" }>): CommandOutcome {
  const { transaction, state } = run;
  const fenced = fenceRefusal(transaction, command.fence);
  if (fenced !== undefined) return refused(fenced);
  if (command.revision > state.revision) {
    const message = `revision ${command.revision} is ahead of the newest one, ${state.revision}`;
    return refused({ code: "CATALOG_FUTURE_REVISION", message, numbers: [command.revision, state.revision] });
  }
  const raised = { ...state, floor: Math.max(state.floor, command.revision) };
  const changes = new SweptChanges();
  const swept = sweep(transaction, raised, Math.min(command.sweep, catalogLimits.sweep), run.unindexed, changes);
  changes.write(transaction, state, swept);
  run.state = swept;
  dropRuns(transaction, swept.swept, catalogLimits.sweep);
  return { type: "compacted", floor: swept.floor, done: swept.swept >= swept.floor };
}

function applyGrant(
  transaction: StoreTransaction,
  command: Extract<CatalogCommand, { type: "grant" }>,
  context: ApplyContext,
  effects: BatchEffects,
): CommandOutcome {
  const granted = grantLease(transaction, command, context);
  if ("refusal" in granted) return refused(granted.refusal);
  effects.granted.push(granted);
  return { type: "granted", lease: granted };
}

function settleEnd(run: Run, end: LeaseEnd | { readonly refusal: Refusal }): CommandOutcome {
  if ("refusal" in end) return refused(end.refusal);
  run.state = end.state;
  run.effects.ended.push(...end.ended);
  return { type: "ended", leases: end.ended.map(({ id }) => id), revision: end.state.revision };
}

function applyRestoreCommit(run: Run, command: Extract<CatalogCommand, { type: "restore-commit" }>): CommandOutcome {
  const committed = commitStage(run.transaction, run.state, command);
  if (committed.state !== run.state) detachAllKeys(run.transaction);
  run.state = committed.state;
  return committed.outcome;
}

function applyCommand(run: Run, command: CatalogCommand, context: ApplyContext): CommandOutcome {
  if (!context.writable && (command.type !== "txn" || writes(command.transaction))) return readOnly;
  const { transaction, state, effects } = run;
  switch (command.type) {
    case "txn":
      return applyTransaction(run, command.transaction, command.isFingerprinted === true);
    case "puts":
      return applyPuts(run, command, context);
    case "space":
      return applySpace(run, command, context.term);
    case "compact":
      return applyCompaction(run, command);
    case "restore-begin":
      return beginStage(transaction, state, command);
    case "restore-chunk":
      return stageChunk(transaction, state, command, nextDigest);
    case "restore-commit":
      return applyRestoreCommit(run, command);
    case "grant":
      return applyGrant(transaction, command, context, effects);
    case "revoke":
      return settleEnd(run, revokeLease(transaction, state, command.lease, effects.write));
    case "expire":
      return settleEnd(run, expireLeases(transaction, state, command, context, effects.write));
  }
}

/**
 * Creates the state machine that applies catalog commands to the store.
 *
 * An invalid or malformed command changes nothing and has a refusal as its result.
 */
export function catalogMachine(): CatalogMachine {
  const listeners = new Set<CatalogMachineListener>();
  let changed = false;
  let effects = new BatchEffects();
  let unindexed = new UnindexedRevisions();
  const applyAll: NonNullable<SubMachine["applyAll"]> = (transaction, commands, detail) => {
    const state = readState(transaction);
    const run: Run = { transaction, effects, unindexed, detail, state };
    const outcomes = commands.map(({ command: bytes, context }) => {
      const command = decodeCommand(bytes);
      return command === undefined ? malformed : applyCommand(run, command, context);
    });
    changed ||= outcomes.some((outcome) => outcome !== malformed);
    if (run.state !== state || outcomes.some(({ type }) => type === "space")) writeState(transaction, run.state);
    return detail === "none" ? [] : outcomes.map(encodeOutcome);
  };
  const machine: CatalogMachine = {
    name: "catalog",
    trees: allTrees,
    addedTrees,
    apply: (transaction, command, context) => applyAll(transaction, [{ command, context }], "full")[0] as Uint8Array,
    skipRevisions(transaction, count, wallMs) {
      const skip: Skip = wallMs === undefined ? (known) => known + count : skipByClock(wallMs);
      const state = readState(transaction);
      const revision = skip(state.revision);
      skipSpaceRevisions(transaction, skip);
      if (wallMs !== undefined) skipUnrecorded(transaction, skip);
      writeState(transaction, { ...state, revision, floor: revision });
      changed = true;
    },
    committed() {
      if (!changed) return;
      changed = false;
      const batch = effects;
      effects = new BatchEffects(batch.changedKeys);
      if (batch.granted.length > 0 || batch.ended.length > 0) {
        for (const listener of listeners) listener.leasesChanged?.(batch);
      }
      for (const listener of listeners) listener.committed(batch.revisions, batch.spaces);
    },
    restored(_store: StoreReader) {
      changed = false;
      effects = new BatchEffects();
      unindexed = new UnindexedRevisions();
      for (const listener of listeners) listener.restored();
    },
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  // Not enumerable, so that it does not bypass a wrapper that spreads the machine and overrides `apply`.
  return Object.defineProperty(machine, "applyAll", { value: applyAll });
}
