import type { Segment } from "./segment.ts";

/** The offsets of a contiguous range of one group's entries in one segment. A non-empty extent pins its segment. */
export class Extent {
  readonly segment: Segment;
  /** The index of the first entry, if there is one. */
  first: number;
  count = 0;
  /** Bytes of every entry that was pushed, heads included. */
  #bytes = 0;
  #pushed = 0;
  #offsets: Uint32Array<ArrayBuffer> = new Uint32Array(4);
  #start = 0;

  constructor(segment: Segment, first: number) {
    this.segment = segment;
    this.first = first;
    segment.pins++;
  }

  /** The index after the last entry. */
  get end(): number {
    return this.first + this.count;
  }

  /** Approximate size of the remaining entries. */
  get liveBytes(): number {
    return this.#pushed === 0 ? 0 : (this.#bytes * this.count) / this.#pushed;
  }

  push(offset: number, bytes: number): void {
    const at = this.#start + this.count;
    if (at === this.#offsets.length) {
      const grown = new Uint32Array(this.#offsets.length * 2);
      grown.set(this.#offsets);
      this.#offsets = grown;
    }
    this.#offsets[at] = offset;
    this.count++;
    this.#pushed++;
    this.#bytes += bytes;
  }

  /** The offset of an entry's record in the segment. */
  offsetOf(index: number): number {
    return this.#offsets[this.#start + index - this.first] as number;
  }

  /** Drops the entries from `from` on. */
  truncate(from: number): void {
    this.count = Math.min(this.count, Math.max(0, from - this.first));
  }

  /** Drops the entries below `index`. */
  dropBelow(index: number): void {
    const dropped = Math.min(this.count, Math.max(0, index - this.first));
    this.#start += dropped;
    this.first += dropped;
    this.count -= dropped;
  }

  /** Unpins the segment. */
  release(): void {
    this.segment.pins--;
  }
}
