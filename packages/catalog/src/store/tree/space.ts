/** A byte range of the file. */
export interface Extent {
  readonly at: number;
  readonly length: number;
}

/** Extents are aligned to the smallest sector size. */
const unitBytes = 512;
/** Larger allocations do not advance the cursor, so they skip no extents that small ones can use. */
const largeBytes = 65_536;
/** Free extents that a large allocation tries. */
const largeTries = 256;

function roundUp(length: number): number {
  return Math.ceil(length / unitBytes) * unitBytes;
}

/** A next-fit allocator of file space. Each release resets the cursor. */
export class Space {
  /** Sorted by offset and coalesced. */
  #free: { at: number; length: number }[] = [];
  #cursor = 0;
  #end: number;

  constructor(end: number) {
    this.#end = roundUp(end);
  }

  /** The end of the last allocated extent. */
  get end(): number {
    return this.#end;
  }

  /** Builds the free list from the extents in use. */
  static around(used: Extent[], start: number): Space {
    const space = new Space(start);
    for (const { at, length } of used.toSorted((one, other) => one.at - other.at)) {
      if (at > space.#end) space.#free.push({ at: space.#end, length: at - space.#end });
      space.#end = Math.max(space.#end, at + roundUp(length));
    }
    return space;
  }

  take(length: number): number {
    const needed = roundUp(length);
    const last = needed > largeBytes ? Math.min(this.#free.length, this.#cursor + largeTries) : this.#free.length;
    for (let index = this.#cursor; index < last; index++) {
      const piece = this.#free[index] as { at: number; length: number };
      if (piece.length < needed) continue;
      if (needed <= largeBytes) this.#cursor = index;
      const { at } = piece;
      piece.at += needed;
      piece.length -= needed;
      return at;
    }
    if (needed <= largeBytes) this.#cursor = this.#free.length;
    const at = this.#end;
    this.#end += needed;
    return at;
  }

  release(pieces: readonly Extent[]): void {
    const all = [...this.#free, ...pieces.map(({ at, length }) => ({ at, length: roundUp(length) }))]
      .filter(({ length }) => length > 0)
      .toSorted((one, other) => one.at - other.at);
    const joined: { at: number; length: number }[] = [];
    for (const piece of all) {
      const before = joined.at(-1);
      if (before !== undefined && before.at + before.length === piece.at) before.length += piece.length;
      else joined.push({ ...piece });
    }
    const last = joined.at(-1);
    if (last !== undefined && last.at + last.length === this.#end) {
      this.#end = last.at;
      joined.pop();
    }
    this.#free = joined;
    this.#cursor = 0;
  }
}
