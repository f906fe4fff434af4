/**
 * Remembers, in one bit each, which of the last swept revisions have no entry in the versions tree. Compaction can then drop them without reading their
 * record or touching that tree. It is only a cache: the stored result is the same without it.
 */
export class UnindexedRevisions {
  readonly #capacity: number;
  /** A ring that describes the revisions in `[#from, #to]`. */
  #bits: Uint8Array | undefined;
  #from = 0;
  #to = -1;

  /** `capacity` is a power of two, at least 8. */
  constructor(capacity: number = 4_194_304) {
    this.#capacity = capacity;
  }

  /** Records a revision. One that neither repeats nor follows the last, as after a restore or a rollback, discards all others. */
  add(revision: number, isUnindexed: boolean): void {
    const isConsecutive = revision === this.#to || revision === this.#to + 1;
    this.#from = isConsecutive ? Math.max(this.#from, revision - this.#capacity + 1) : revision;
    this.#to = revision;
    const bits = (this.#bits ??= new Uint8Array(this.#capacity / 8));
    const at = (revision & (this.#capacity - 1)) >> 3;
    const bit = 1 << (revision & 7);
    bits[at] = isUnindexed ? (bits[at] as number) | bit : (bits[at] as number) & ~bit;
  }

  /** False if the revision is indexed or unknown. */
  has(revision: number): boolean {
    if (this.#bits === undefined || revision < this.#from || revision > this.#to) return false;
    return ((this.#bits[(revision & (this.#capacity - 1)) >> 3] as number) & (1 << (revision & 7))) !== 0;
  }
}
