import { keySpaceLimits, type SpaceEntry, type StoreTransaction } from "@revoada/fabric";
import { isInSpaceRange, spaceEntryBytes } from "@revoada/fabric/internal";
import { versionKey } from "../store-keys.ts";
import { costOf, stepCost } from "./cost.ts";
import { firstAdoptedPlace, type Position, positionOf } from "./event-log.ts";
import { bytesOf, type Head, headOf } from "./head.ts";
import type { PendingDeletion } from "./layout.ts";
import { allKeys } from "./span.ts";
import type { TreeSpace } from "./tree-space.ts";

/** What the event of a deletion counts in history. */
export function deletionBytes(key: Uint8Array): number {
  return key.length + keySpaceLimits.entryBytes;
}

/** Changes keys, and keeps the indexes, the event log and the sizes in step. */
export class TreeWriter {
  readonly #transaction: StoreTransaction;
  readonly #space: TreeSpace;

  constructor(transaction: StoreTransaction, space: TreeSpace) {
    this.#transaction = transaction;
    this.#space = space;
  }

  /** Adds an entry without an event. Its key must not exist. */
  adopt(entry: SpaceEntry): void {
    this.#add(entry, firstAdoptedPlace + this.#space.status.adopted++);
  }

  /** Puts a key, or deletes it if there is no `entry`. `replaced` is its live version. */
  change(at: Position, key: Uint8Array, entry: SpaceEntry | undefined, replaced: Head | undefined): void {
    if (replaced === undefined) this.#overtake(key);
    else this.#retire(key, replaced, at.revision);
    if (entry !== undefined) return this.#add(entry, at.place);
    this.#space.layout.current.delete(this.#transaction, key);
    this.#logDeletion(at, key);
  }

  beginDeletion(deletion: PendingDeletion): void {
    const { layout, status, deletions } = this.#space;
    status.deletions = deletions.push(deletion);
    layout.writeDeletion(this.#transaction, deletion);
  }

  /** Writes out the next keys of the oldest pending deletion. */
  continueDeletion(): void {
    const { layout, status, deletions } = this.#space;
    const [deletion] = deletions;
    if (deletion === undefined) return;
    const deleted = [];
    let next: Uint8Array | undefined;
    let cost = 0;
    for (const version of this.#space.unvisited(deletion, allKeys)) {
      if (cost >= stepCost) {
        next = version.key;
        break;
      }
      cost += costOf(version.key);
      if (version.head.modRevision < deletion.revision) deleted.push(version);
    }
    let { place } = deletion;
    for (const { key, head, isOvertaken = false } of deleted) {
      const at = { revision: deletion.revision, place: place++ };
      if (isOvertaken) {
        layout.overtaken(deletion).delete(this.#transaction, key);
        this.#logDeletion(at, key);
      } else this.change(at, key, undefined, head);
    }
    if (next === undefined) {
      layout.endDeletion(this.#transaction, deletion);
      deletions.shift();
      status.deletions--;
    } else {
      deletions[0] = { ...deletion, key: next, place };
      layout.writeDeletion(this.#transaction, deletions[0]);
    }
  }

  /** Sets a hidden version aside, so that a put need not wait for the deletion, whose events must be in key order. */
  #overtake(key: Uint8Array): void {
    const { layout, deletions } = this.#space;
    for (const [at, one] of deletions.entries()) {
      if (!one.hidesAll || !isInSpaceRange(key, one)) continue;
      deletions[at] = { ...one, hidesAll: false };
      layout.writeDeletion(this.#transaction, deletions[at]);
    }
    const hidden = deletions.length === 0 ? undefined : layout.current.get(this.#transaction, key);
    const deletion = hidden && this.#space.deletionOf(key, hidden);
    if (hidden === undefined || deletion === undefined) return;
    this.#retire(key, hidden, deletion.revision);
    layout.overtaken(deletion).put(this.#transaction, key, hidden);
  }

  #add(entry: SpaceEntry, place: number): void {
    const { layout, counters } = this.#space;
    const head = headOf(entry, place);
    layout.events.add(this.#transaction, positionOf(head), entry.key, entry);
    layout.current.put(this.#transaction, entry.key, head);
    if (head.lease !== undefined) layout.attachedTo(head.lease).put(this.#transaction, entry.key, head);
    counters.bytes += spaceEntryBytes(entry);
  }

  #retire(key: Uint8Array, head: Head, revision: number): void {
    const { layout, counters, status } = this.#space;
    layout.past.put(this.#transaction, versionKey(key, revision), head);
    if (head.lease !== undefined) layout.attachedTo(head.lease).delete(this.#transaction, key);
    counters.bytes -= bytesOf(key, head);
    status.historyBytes += bytesOf(key, head);
  }

  #logDeletion(at: Position, key: Uint8Array): void {
    this.#space.layout.events.add(this.#transaction, at, key, undefined);
    this.#space.status.historyBytes += deletionBytes(key);
  }
}
