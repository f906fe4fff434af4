const blockBytes = 4_096;
const stepBytes = 8;
const multiplier = 0x9e37_79b1;

/** Reading words from a copy is cheaper than creating a view of each value. */
const block = new Uint8Array(blockBytes + stepBytes);
const words = new DataView(block.buffer);

/**
 * A one-byte hash of a value. Different fingerprints prove that two values differ. Part of the replicated state: the function must never change.
 */
export function fingerprintOf(value: Uint8Array): number {
  // Two lanes, so that the multiplications overlap.
  let even = value.length;
  let odd = 0;
  for (let start = 0; start < value.length; start += blockBytes) {
    const part = value.length <= blockBytes ? value : value.subarray(start, start + blockBytes);
    const { length } = part;
    block.set(part);
    words.setFloat64(length, 0);
    for (let at = 0; at < length; at += stepBytes) {
      even = Math.imul(even ^ words.getInt32(at, true), multiplier);
      odd = Math.imul(odd ^ words.getInt32(at + 4, true), multiplier);
    }
  }
  return Math.imul(even ^ (odd >>> 16) ^ (odd << 16), multiplier) >>> 24;
}
