import type { Clock, StoreReader } from "@revoada/fabric";
import { compareBytes, copyBytes } from "@revoada/utils";
import { readState } from "./core/read.ts";
import { slotTrees } from "./core/store-keys.ts";
import type { KeySpan } from "./key-span.ts";
import { keyOf, type RevisionEvents } from "./recent-revisions.ts";

/** The first byte of private keys and of key spaces. */
const mark = 255;
const keysPerTurn = 2_048;

/**
 * Counts the keys that are no resources. Older replicas must reach the same stored state, so the count is kept in memory: the first read scans the
 * keys, a part in each turn, and commits keep it current.
 */
export class PrivateCount {
  readonly #store: StoreReader;
  readonly #clock: Clock;
  /** `keys` lie below `next`, which is undefined once the scan has ended. */
  #scan: { keys: number; next: Uint8Array | undefined } | undefined;
  #isClosed = false;

  constructor(store: StoreReader, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Too low until the scan has ended. */
  read(): number {
    if (this.#scan === undefined) {
      this.#scan = { keys: 0, next: Uint8Array.of(mark) };
      this.#advance();
    }
    return this.#scan.keys;
  }

  committed(revisions: readonly RevisionEvents[], span: KeySpan | undefined): void {
    const scan = this.#scan;
    if (scan === undefined || span?.last[0] !== mark) return;
    for (const { events } of revisions)
      for (const event of events) {
        const key = keyOf(event);
        if (key[0] !== mark || (scan.next !== undefined && compareBytes(key, scan.next) >= 0)) continue;
        scan.keys += event.type === "delete" ? -1 : Number(event.entry.version === 1);
      }
  }

  /** Call after the keys were replaced. */
  reset(): void {
    this.#scan = undefined;
  }

  close(): void {
    this.#isClosed = true;
  }

  #advance(): void {
    const scan = this.#scan;
    if (scan?.next === undefined || this.#isClosed) return;
    const range = { start: scan.next, limit: keysPerTurn + 1 };
    let found = 0;
    let next: Uint8Array | undefined;
    try {
      for (const { key } of this.#store.range(slotTrees[readState(this.#store).slot].current, range))
        if (found < keysPerTurn) found += 1;
        else next = copyBytes(key);
    } catch {
      // The status of a node with a damaged store must stay readable.
      return;
    }
    [scan.keys, scan.next] = [scan.keys + found, next];
    if (next !== undefined) this.#clock.nextTurn(() => this.#advance());
  }
}
