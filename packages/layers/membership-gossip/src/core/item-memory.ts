import { setBounded } from "@revoada/utils";
import type { Item, SignedItem } from "./items.ts";
import { KnownItem } from "./subject.ts";
import { tagHighOf, wordAt } from "./tags.ts";

/** An item's position in a frame: the payload up to `payloadEnd`, then a 64-byte signature. */
export interface ItemSpan {
  readonly payloadAt: number;
  readonly payloadEnd: number;
  readonly signatureAt: number;
}

function lieAt(expected: Uint8Array, bytes: Uint8Array, at: number): boolean {
  for (let index = 0; index < expected.length; index++) if (expected[index] !== bytes[at + index]) return false;
  return true;
}

/**
 * A cache of recently decoded items. Most items arrive several times; byte-identical ones are neither copied nor
 * decoded again.
 *
 * Bounded; evicts the oldest. Items whose signatures share their first 32 bits evict each other.
 */
export class ItemMemory {
  readonly #max: () => number;
  readonly #items = new Map<number, KnownItem>();

  constructor(max: number | (() => number)) {
    this.#max = typeof max === "number" ? () => max : max;
  }

  /** Looks up the item at a span of a frame. */
  find(frame: Uint8Array, { payloadAt, payloadEnd, signatureAt }: ItemSpan): KnownItem | undefined {
    const known = this.#items.get(wordAt(frame, signatureAt));
    if (known === undefined || known.payload.length !== payloadEnd - payloadAt) return undefined;
    return lieAt(known.signature, frame, signatureAt) && lieAt(known.payload, frame, payloadAt) ? known : undefined;
  }

  /** Looks up an identical item. */
  recall({ payload, signature }: SignedItem): KnownItem | undefined {
    const known = this.#items.get(wordAt(signature, 0));
    if (known === undefined || known.payload.length !== payload.length) return undefined;
    return lieAt(known.signature, signature, 0) && lieAt(known.payload, payload, 0) ? known : undefined;
  }

  /** Caches a decoded item. */
  remember(signed: SignedItem, item: Item): KnownItem {
    const known = new KnownItem(signed, item);
    setBounded(this.#items, tagHighOf(signed), known, this.#max());
    return known;
  }
}
