/** A byte range of the file. */
export interface Extent {
  readonly at: number;
  readonly length: number;
}

/** Extents are aligned to the smallest sector size. */
const unitBytes = 512;
const unitsPerWord = 32;
/** Larger allocations do not advance the cursor, so they skip no extents that small ones can use. */
const largeBytes = 65_536;
/** Free extents that a large allocation tries. */
const largeTries = 256;

function unitsOf(bytes: number): number {
  return Math.ceil(bytes / unitBytes);
}

function countBits(word: number): number {
  let count = 0;
  for (let rest = word; rest !== 0; rest &= rest - 1) count++;
  return count;
}

/**
 * A next-fit allocator of file space. Each release resets the cursor.
 *
 * It keeps one bit per unit, because random updates leave a large file with more free extents than a flush can afford to visit as objects.
 */
export class Space {
  /** A set bit is a used unit. */
  #words = new Int32Array(1_024);
  #cursor = 0;
  /** The unit after the last used one. */
  #end = 0;

  /** The first `reservedBytes` are never allocated. */
  constructor(reservedBytes: number) {
    this.reserve({ at: 0, length: reservedBytes });
  }

  /** The end of the last allocated extent. */
  get end(): number {
    return this.#end * unitBytes;
  }

  /** Marks an extent as used. */
  reserve({ at, length }: Extent): void {
    const end = unitsOf(at + length);
    if (end > unitsPerWord * this.#words.length) {
      const larger = new Int32Array(2 * Math.ceil(end / unitsPerWord));
      larger.set(this.#words);
      this.#words = larger;
    }
    this.#mark(at / unitBytes, end, true);
    this.#end = Math.max(this.#end, end);
  }

  take(length: number): number {
    const needed = unitsOf(length);
    const isLarge = length > largeBytes;
    let start = this.#find(false, this.#cursor, this.#end);
    for (let tries = 1; start < this.#end; tries++) {
      const used = this.#find(true, start, start + needed);
      if (used === start + needed) break;
      start = isLarge && tries === largeTries ? this.#end : this.#find(false, used, this.#end);
    }
    if (!isLarge) this.#cursor = start + needed;
    const at = start * unitBytes;
    this.reserve({ at, length });
    return at;
  }

  /** Takes the first free extent in `[from, to)` that fits, if there is one. */
  takeWithin(length: number, from: number, to: number): number | undefined {
    const needed = unitsOf(length);
    const end = Math.min(unitsOf(to), this.#end);
    for (let start = this.#find(false, unitsOf(from), end); start + needed <= end;) {
      const used = this.#find(true, start, start + needed);
      if (used === start + needed) {
        this.reserve({ at: start * unitBytes, length });
        return start * unitBytes;
      }
      start = this.#find(false, used, end);
    }
    return undefined;
  }

  usedBytes(): number {
    return unitBytes * this.#words.reduce((units, word) => units + countBits(word), 0);
  }

  /** The offset above which about `bytes` are in use. */
  startOfLast(bytes: number): number {
    let word = Math.ceil(this.#end / unitsPerWord);
    for (let units = unitsOf(bytes); word > 0 && units > 0;) units -= countBits(this.#words[--word] as number);
    return word * unitsPerWord * unitBytes;
  }

  release(pieces: readonly Extent[]): void {
    for (const { at, length } of pieces) this.#mark(at / unitBytes, unitsOf(at + length), false);
    let word = Math.ceil(this.#end / unitsPerWord);
    while (word > 0 && this.#words[word - 1] === 0) word--;
    this.#end = word === 0 ? 0 : unitsPerWord * word - Math.clz32(this.#words[word - 1] as number);
    this.#cursor = 0;
  }

  /** The first used or free unit in `[from, to)`, or `to`. */
  #find(isUsed: boolean, from: number, to: number): number {
    const flipped = isUsed ? 0 : -1;
    for (let unit = from; unit < to; unit += unitsPerWord - (unit % unitsPerWord)) {
      const bits = ((this.#words[Math.floor(unit / unitsPerWord)] as number) ^ flipped) >> (unit % unitsPerWord);
      if (bits !== 0) return Math.min(to, unit + 31 - Math.clz32(bits & -bits));
    }
    return to;
  }

  #mark(from: number, to: number, isUsed: boolean): void {
    const words = this.#words;
    for (let unit = from; unit < to;) {
      const word = Math.floor(unit / unitsPerWord);
      const offset = unit % unitsPerWord;
      const count = Math.min(to - unit, unitsPerWord - offset);
      const mask = (-1 >>> (unitsPerWord - count)) << offset;
      words[word] = isUsed ? (words[word] as number) | mask : (words[word] as number) & ~mask;
      unit += count;
    }
  }
}
