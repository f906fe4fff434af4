import type { SignedItem } from "./items.ts";
import { limits } from "./limits.ts";
import { ItemBasket } from "./reconcile.ts";
import { tagHighOf } from "./tags.ts";

interface Entry {
  readonly item: SignedItem;
  readonly bucket: number;
  /** Heads go first, because a page is valid only with its head. */
  readonly afterHeads: boolean;
  roundsLeft: number;
}

/**
 * How many rounds an update is piggybacked. Push-pull reaches all nodes in about log₃ n rounds; digests repair the
 * rest.
 */
export function newsRounds(population: number): number {
  return Math.ceil(Math.log2(population + 1) / 2) + 3;
}

/** How many rounds an update ages when it is received again. */
const heardAgainRounds = 0.5;

/**
 * Recent updates, piggybacked on each round, newest first.
 *
 * Receiving an update again shortens its life (Demers et al., rumour mongering with feedback and a counter), so it
 * costs little once it has spread.
 */
export class News {
  readonly #items = new Map<string, Entry>();
  /** Indexed by the first 32 signature bits. A collision only retires an update early. */
  readonly #bySignature = new Map<number, Entry>();

  get isEmpty(): boolean {
    return this.#items.size === 0;
  }

  /** Queues an item, replacing any older one with the same `key`. */
  add(key: string, entry: Pick<Entry, "item" | "bucket" | "afterHeads">, population: number): void {
    this.#drop(key);
    const added = { ...entry, roundsLeft: newsRounds(population) };
    this.#items.set(key, added);
    this.#bySignature.set(tagHighOf(entry.item), added);
    const oldest = this.#items.keys().next();
    if (this.#items.size > limits.itemsPerFrameMax && oldest.done !== true) this.#drop(oldest.value);
  }

  #drop(key: string): void {
    const entry = this.#items.get(key);
    if (entry === undefined) return;
    this.#items.delete(key);
    this.#bySignature.delete(tagHighOf(entry.item));
  }

  /** Ages an update that was received again. */
  heardAgain(item: SignedItem): void {
    const entry = this.#bySignature.get(tagHighOf(item));
    if (entry !== undefined) entry.roundsLeft -= heardAgainRounds;
  }

  /** Drops all news about a subject. */
  remove(id: string): void {
    for (const key of this.#items.keys()) if (key.startsWith(id)) this.#drop(key);
  }

  /** Collects updates for a frame, limited to the differing buckets if those are known. */
  collect(differs: (bucket: number) => boolean = () => true): readonly SignedItem[] {
    if (this.#items.size === 0) return [];
    const basket = new ItemBasket(limits.newsBudgetBytes);
    const wanted: Entry[] = [];
    for (const entry of this.#items.values()) if (differs(entry.bucket)) wanted.push(entry);
    wanted.reverse();
    for (const late of [false, true])
      for (const { item, afterHeads } of wanted) if (afterHeads === late && !basket.add(item)) return basket.items;
    return basket.items;
  }

  /** Ages all updates by one round. */
  age(): void {
    for (const [key, entry] of this.#items) {
      entry.roundsLeft -= 1;
      if (entry.roundsLeft <= 0) this.#drop(key);
    }
  }
}
