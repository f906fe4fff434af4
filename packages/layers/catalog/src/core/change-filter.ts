const slotBits = 13;
/** Keys share long prefixes, so only their end is hashed. */
const hashedBytes = 24;

function slotOf(key: Uint8Array): number {
  let hash = key.length;
  for (let at = Math.max(0, key.length - hashedBytes); at < key.length; at++)
    hash = Math.imul(hash ^ (key[at] as number), 0x9e37_79b1);
  return hash >>> (32 - slotBits);
}

/** Proves, in constant memory, that a key has not changed since a recent revision. It errs only by failing to prove that. */
export class ChangeFilter {
  /** The last revision that changed any key of each slot. */
  readonly #slots = new Float64Array(1 << slotBits);
  /** All changes in `(#from, #to]` have been added. */
  #from = 0;
  #to = 0;

  /** Must be called for all keys of a revision or for none. A revision that is left out, such as a restore, counts as a change of every key. */
  add(key: Uint8Array, revision: number): void {
    if (revision !== this.#to && revision !== this.#to + 1) this.#from = revision - 1;
    this.#to = revision;
    this.#slots[slotOf(key)] = revision;
  }

  /** True only if no revision in `(since, newest]` changed the key. */
  isUnchanged(key: Uint8Array, since: number, newest: number): boolean {
    if (newest !== this.#to || since < this.#from || since > newest) return false;
    return (this.#slots[slotOf(key)] as number) <= since;
  }
}
