import type { StoreTransaction } from "@revoada/fabric";
import { compareBytes, equalBytes } from "@revoada/utils";
import { type CatalogCommand, decodeChunk, digestBytes, type StagedEntry } from "./command.ts";
import { fingerprintOf } from "./fingerprint.ts";
import { catalogLimits, keyFault } from "./limits.ts";
import {
  decodeStage,
  encodeCurrent,
  encodeHistory,
  encodeStage,
  encodeVersion,
  type CatalogState,
  type StageRecord,
} from "./records.ts";
import type { CommandOutcome, Refusal } from "./result.ts";
import { skipBlindly, skipByClock, skipUnrecorded } from "./skipping.ts";
import { isUnreadableExport, stagedInTrees, stageTrees } from "./space-trees/snapshots.ts";
import { stagedCounters, usesSpaces, usesSpaceTrees } from "./spaces/counters.ts";
import { isExported, valueLimitOf } from "./spaces/layout.ts";
import { commitSpaces, stageSpaces } from "./spaces/restoring.ts";
import { historyKey, metaTree, slotTrees, spaceTrees, stageKey, versionKey, type Slot } from "./store-keys.ts";

const noKey = new Uint8Array(0);

function refused(code: Refusal["code"], message: string): CommandOutcome {
  return { type: "refused", refusal: { code, message } };
}

/** The start of the hash chain over the chunks. */
export function firstDigest(): Uint8Array {
  return new Uint8Array(digestBytes);
}

function clearSlot(transaction: StoreTransaction, slot: Slot): void {
  const trees = slotTrees[slot];
  transaction.clear(trees.current);
  transaction.clear(trees.history);
  transaction.clear(trees.versions);
  if (usesSpaceTrees(transaction)) for (const tree of Object.values(spaceTrees[slot])) transaction.clear(tree);
}

function spare(state: CatalogState): Slot {
  return state.slot === 0 ? 1 : 0;
}

/** Clears the spare slot and starts staging a restore. */
export function beginStage(
  transaction: StoreTransaction,
  state: CatalogState,
  command: { readonly id: Uint8Array; readonly digest: Uint8Array; readonly entries: number },
): CommandOutcome {
  clearSlot(transaction, spare(state));
  stagedCounters.clear(transaction);
  const stage: StageRecord = {
    id: command.id,
    expectedDigest: command.digest,
    expectedEntries: command.entries,
    next: 0,
    entries: 0,
    digest: firstDigest(),
    lastKey: noKey,
  };
  transaction.put(metaTree, stageKey, encodeStage(stage));
  return { type: "staged" };
}

function openStage(transaction: StoreTransaction, id: Uint8Array): StageRecord | undefined {
  const bytes = transaction.get(metaTree, stageKey);
  const stage = bytes === undefined ? undefined : decodeStage(bytes);
  return stage !== undefined && equalBytes(stage.id, id) ? stage : undefined;
}

function checkEntries(
  entries: readonly StagedEntry[],
  lastKey: Uint8Array,
  hasSpaces: boolean,
  hasTrees: boolean,
): string | undefined {
  let before = lastKey;
  for (const { key, value } of entries) {
    if (keyFault(key) !== undefined) return "a staged key is empty or too long";
    if (value.length > (hasSpaces ? valueLimitOf(key, hasTrees) : catalogLimits.valueBytes))
      return "a staged value is too large";
    if (compareBytes(before, key) >= 0) return "staged keys are out of order";
    if (hasTrees && isUnreadableExport({ key, value })) return "a staged entry of a key space cannot be read";
    before = key;
  }
  return undefined;
}

/** Writes the next chunk into the spare slot, with revision 0. */
export function stageChunk(
  transaction: StoreTransaction,
  state: CatalogState,
  command: Extract<CatalogCommand, { type: "restore-chunk" }>,
  nextDigest: (digest: Uint8Array, chunk: Uint8Array) => Uint8Array,
): CommandOutcome {
  const stage = openStage(transaction, command.id);
  if (stage === undefined) return refused("CATALOG_RESTORE_SUPERSEDED", "superseded by another restore");
  if (command.sequence !== stage.next) return refused("CATALOG_INVALID_COMMAND", "a staged chunk is out of order");
  const entries = decodeChunk(command.chunk);
  if (entries === undefined) return refused("CATALOG_INVALID_COMMAND", "a staged chunk cannot be read");
  // Until spaces are in use, a replica may run an older release, and all must apply the chunk alike.
  const hasSpaces = usesSpaces(transaction);
  const hasTrees = usesSpaceTrees(transaction);
  const fault = checkEntries(entries, stage.lastKey, hasSpaces, hasTrees);
  if (fault !== undefined) return refused("CATALOG_INVALID_COMMAND", fault);
  if (hasSpaces) stageSpaces(transaction, entries);
  if (hasTrees) stageTrees(transaction, { ...state, slot: spare(state) }, entries);
  const trees = slotTrees[spare(state)];
  let place = stage.entries;
  for (const { key, value } of entries) {
    if (hasTrees && isExported(key)) continue;
    transaction.put(
      trees.history,
      historyKey(0, place),
      encodeHistory({ type: "put", key, createRevision: 0, version: 1, value }),
    );
    transaction.put(trees.versions, versionKey(key, 0), encodeVersion({ place, deleted: false }));
    const fingerprint = command.isFingerprinted === true ? fingerprintOf(value) : undefined;
    transaction.put(
      trees.current,
      key,
      encodeCurrent({ createRevision: 0, modRevision: 0, version: 1, place, fingerprint }),
    );
    place++;
  }
  const next: StageRecord = {
    ...stage,
    next: stage.next + 1,
    entries: stage.entries + entries.length,
    digest: nextDigest(stage.digest, command.chunk),
    lastKey: entries.at(-1)?.key ?? stage.lastKey,
  };
  transaction.put(metaTree, stageKey, encodeStage(next));
  return { type: "staged" };
}

/** Atomically switches to the spare slot at a new revision. Refused unless every entry has arrived. */
export function commitStage(
  transaction: StoreTransaction,
  state: CatalogState,
  command: Extract<CatalogCommand, { type: "restore-commit" }>,
): { readonly outcome: CommandOutcome; readonly state: CatalogState } {
  const stage = openStage(transaction, command.id);
  if (stage === undefined) {
    return { outcome: refused("CATALOG_RESTORE_SUPERSEDED", "superseded by another restore"), state };
  }
  if (stage.entries !== stage.expectedEntries || !equalBytes(stage.digest, stage.expectedDigest)) {
    return {
      outcome: refused("CATALOG_INVALID_COMMAND", "the staged entries do not match the announced count and digest"),
      state,
    };
  }
  const { wallMs, foreignRevision } = command;
  const skip = wallMs === undefined ? skipBlindly : skipByClock(wallMs);
  const revision = foreignRevision === undefined ? state.revision + 1 : skip(Math.max(state.revision, foreignRevision));
  clearSlot(transaction, state.slot);
  const keys = stage.entries - stagedInTrees(transaction, spare(state));
  transaction.delete(metaTree, stageKey);
  commitSpaces(transaction, skip);
  if (foreignRevision !== undefined) skipUnrecorded(transaction, skip);
  return {
    outcome: { type: "restored", revision },
    state: { slot: spare(state), revision, floor: revision, base: revision, keys, swept: revision },
  };
}
