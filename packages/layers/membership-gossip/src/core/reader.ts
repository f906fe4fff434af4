import type { ClusterId } from "@revoada/fabric";
import { decodeFrame, type Frame } from "./frames.ts";
import { ItemMemory } from "./item-memory.ts";
import { decodeItem, type Item, type SignedItem } from "./items.ts";
import { limits } from "./limits.ts";
import { KnownItem } from "./subject.ts";

/** A decoded item and its retained bytes. */
export interface ReadItem {
  readonly signed: SignedItem;
  readonly item: Item;
}

/**
 * Decodes untrusted frames and items, or throws a `Refusal`.
 *
 * Injectable, so that simulated nodes can share decoded results.
 */
export interface Reader {
  frame(bytes: Uint8Array, clusterId: ClusterId): Frame;
  item(signed: SignedItem, clusterId: ClusterId): ReadItem;
  /** Called for each encoded frame. It may retain `frame`, which is immutable. */
  wrote?(bytes: Uint8Array, frame: Frame): void;
}

/** A caching reader. Use one per cluster: cached items are not checked against the cluster id again. */
export class CachingReader implements Reader {
  readonly #memory: ItemMemory;

  constructor(rememberedMax: number | (() => number) = limits.rememberedItemsMax) {
    this.#memory = new ItemMemory(rememberedMax);
  }

  frame(bytes: Uint8Array, clusterId: ClusterId): Frame {
    return decodeFrame(bytes, clusterId, this.#memory);
  }

  item(signed: SignedItem, clusterId: ClusterId): ReadItem {
    const known = signed instanceof KnownItem ? signed : this.#memory.recall(signed);
    return known ?? this.#memory.remember(signed, decodeItem(signed.payload, clusterId));
  }
}

const rememberedPerMember = 32;

/** A reader whose cache follows the cluster's size. In a small cluster, the full one would fill for hours with items that nobody sends again. */
export function readerFor(memberCount: () => number): Reader {
  return new CachingReader(() => Math.min(limits.rememberedItemsMax, rememberedPerMember * (memberCount() + 1)));
}
