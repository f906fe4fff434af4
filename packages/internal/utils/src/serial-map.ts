/**
 * A map for short-lived entries with ascending integer keys, such as calls by id.
 *
 * A `Map` reallocates its table as entries come and go. Discarded tables stay in the old generation of V8's heap and keep their values alive until a
 * full collection. This one reuses its slots.
 */
export class SerialMap<Value extends object> {
  #keys: number[] = [0];
  #values: (Value | undefined)[] = [undefined];
  /** Entries that were displaced from their slot by a later key. */
  readonly #displaced = new Map<number, Value>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: number): Value | undefined {
    const slot = this.#slotOf(key);
    if (this.#keys[slot] === key) return this.#values[slot];
    return this.#displaced.size === 0 ? undefined : this.#displaced.get(key);
  }

  set(key: number, value: Value): void {
    this.delete(key);
    if (2 * this.#size > this.#keys.length) this.#grow();
    const slot = this.#slotOf(key);
    const occupant = this.#values[slot];
    if (occupant !== undefined) this.#displaced.set(this.#keys[slot] as number, occupant);
    this.#keys[slot] = key;
    this.#values[slot] = value;
    this.#size += 1;
  }

  delete(key: number): void {
    if (this.get(key) === undefined) return;
    const slot = this.#slotOf(key);
    if (this.#keys[slot] === key) this.#values[slot] = undefined;
    else this.#displaced.delete(key);
    this.#size -= 1;
  }

  /** Visits the entries in no particular order. `visit` may delete entries. */
  forEach(visit: (value: Value, key: number) => void): void {
    if (this.#size === 0) return;
    this.#displaced.forEach((value, key) => visit(value, key));
    this.#values.forEach((value, slot) => {
      if (value !== undefined) visit(value, this.#keys[slot] as number);
    });
  }

  #slotOf(key: number): number {
    return key & (this.#keys.length - 1);
  }

  #grow(): void {
    const entries: [number, Value][] = [];
    this.forEach((value, key) => entries.push([key, value]));
    const length = 2 * this.#keys.length;
    this.#keys = Array.from({ length }, () => 0);
    this.#values = Array.from({ length }, () => undefined);
    this.#displaced.clear();
    this.#size = 0;
    for (const [key, value] of entries) this.set(key, value);
  }
}
