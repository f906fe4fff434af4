/** BLAKE3 with access to the inner nodes of its tree. Section numbers refer to the BLAKE3 specification. */

/** The length of a hash, and of the chaining value of any node. */
export const hashBytes = 32;
/** The unit of verification: a subtree of 64 chunks. */
export const groupBytes = 65_536;

const blockBytes = 64;
const chunkBytes = 1024;
const chunkStart = 1;
const chunkEnd = 2;
const parent = 4;
const root = 8;
const isBigEndian = new Uint8Array(Uint16Array.of(1).buffer)[0] === 0;

/** Scratch space: one group as words, padded with zeros, and the chaining values of its chunks. */
const input = new Int32Array(groupBytes / 4);
const inputBytes = Buffer.from(input.buffer);
const chunkValues = new Int32Array((groupBytes / chunkBytes) * 8);

const rotate = (word: number, bits: number): number => (word >>> bits) | (word << (32 - bits));

/**
 * Compresses the `length` bytes of a chunk or parent node at `words[at]` into a chaining value at `out[outAt]` (§2.2).
 *
 * State and message are local variables so that V8 keeps them out of arrays. Each pair of lines in a round is the function G.
 */
// prettier-ignore
function compress(words: Int32Array, at: number, length: number, counter: number, lastFlags: number, out: Int32Array, outAt: number): void {
  let v0 = 0x6a09e667, v1 = 0xbb67ae85 | 0, v2 = 0x3c6ef372, v3 = 0xa54ff53a | 0;
  let v4 = 0x510e527f, v5 = 0x9b05688c | 0, v6 = 0x1f83d9ab, v7 = 0x5be0cd19;
  let flags = lastFlags & parent ? 0 : chunkStart;
  do {
    let m0 = words[at] as number, m1 = words[at + 1] as number, m2 = words[at + 2] as number, m3 = words[at + 3] as number;
    let m4 = words[at + 4] as number, m5 = words[at + 5] as number, m6 = words[at + 6] as number, m7 = words[at + 7] as number;
    let m8 = words[at + 8] as number, m9 = words[at + 9] as number, m10 = words[at + 10] as number, m11 = words[at + 11] as number;
    let m12 = words[at + 12] as number, m13 = words[at + 13] as number, m14 = words[at + 14] as number, m15 = words[at + 15] as number;
    let v8 = 0x6a09e667, v9 = 0xbb67ae85 | 0, v10 = 0x3c6ef372, v11 = 0xa54ff53a | 0;
    // The high word of the counter is 0 below 4 TiB.
    let v12 = counter | 0, v13 = 0, v14 = Math.min(length, blockBytes), v15 = length > blockBytes ? flags : flags | lastFlags;
    for (let round = 0; ; round++) {
      v0 = (v0 + m0 + v4) | 0; v12 = rotate(v12 ^ v0, 16); v8 = (v8 + v12) | 0; v4 = rotate(v4 ^ v8, 12);
      v0 = (v0 + m1 + v4) | 0; v12 = rotate(v12 ^ v0, 8); v8 = (v8 + v12) | 0; v4 = rotate(v4 ^ v8, 7);
      v1 = (v1 + m2 + v5) | 0; v13 = rotate(v13 ^ v1, 16); v9 = (v9 + v13) | 0; v5 = rotate(v5 ^ v9, 12);
      v1 = (v1 + m3 + v5) | 0; v13 = rotate(v13 ^ v1, 8); v9 = (v9 + v13) | 0; v5 = rotate(v5 ^ v9, 7);
      v2 = (v2 + m4 + v6) | 0; v14 = rotate(v14 ^ v2, 16); v10 = (v10 + v14) | 0; v6 = rotate(v6 ^ v10, 12);
      v2 = (v2 + m5 + v6) | 0; v14 = rotate(v14 ^ v2, 8); v10 = (v10 + v14) | 0; v6 = rotate(v6 ^ v10, 7);
      v3 = (v3 + m6 + v7) | 0; v15 = rotate(v15 ^ v3, 16); v11 = (v11 + v15) | 0; v7 = rotate(v7 ^ v11, 12);
      v3 = (v3 + m7 + v7) | 0; v15 = rotate(v15 ^ v3, 8); v11 = (v11 + v15) | 0; v7 = rotate(v7 ^ v11, 7);
      v0 = (v0 + m8 + v5) | 0; v15 = rotate(v15 ^ v0, 16); v10 = (v10 + v15) | 0; v5 = rotate(v5 ^ v10, 12);
      v0 = (v0 + m9 + v5) | 0; v15 = rotate(v15 ^ v0, 8); v10 = (v10 + v15) | 0; v5 = rotate(v5 ^ v10, 7);
      v1 = (v1 + m10 + v6) | 0; v12 = rotate(v12 ^ v1, 16); v11 = (v11 + v12) | 0; v6 = rotate(v6 ^ v11, 12);
      v1 = (v1 + m11 + v6) | 0; v12 = rotate(v12 ^ v1, 8); v11 = (v11 + v12) | 0; v6 = rotate(v6 ^ v11, 7);
      v2 = (v2 + m12 + v7) | 0; v13 = rotate(v13 ^ v2, 16); v8 = (v8 + v13) | 0; v7 = rotate(v7 ^ v8, 12);
      v2 = (v2 + m13 + v7) | 0; v13 = rotate(v13 ^ v2, 8); v8 = (v8 + v13) | 0; v7 = rotate(v7 ^ v8, 7);
      v3 = (v3 + m14 + v4) | 0; v14 = rotate(v14 ^ v3, 16); v9 = (v9 + v14) | 0; v4 = rotate(v4 ^ v9, 12);
      v3 = (v3 + m15 + v4) | 0; v14 = rotate(v14 ^ v3, 8); v9 = (v9 + v14) | 0; v4 = rotate(v4 ^ v9, 7);
      if (round === 6) break;
      // The message permutation consists of two cycles.
      const first = m0, second = m1;
      m0 = m2; m2 = m3; m3 = m10; m10 = m12; m12 = m9; m9 = m11; m11 = m5; m5 = first;
      m1 = m6; m6 = m4; m4 = m7; m7 = m13; m13 = m14; m14 = m15; m15 = m8; m8 = second;
    }
    v0 ^= v8; v1 ^= v9; v2 ^= v10; v3 ^= v11; v4 ^= v12; v5 ^= v13; v6 ^= v14; v7 ^= v15;
    flags = 0; at += 16; length -= blockBytes;
  } while (length > 0);
  out[outAt] = v0; out[outAt + 1] = v1; out[outAt + 2] = v2; out[outAt + 3] = v3;
  out[outAt + 4] = v4; out[outAt + 5] = v5; out[outAt + 6] = v6; out[outAt + 7] = v7;
}

function load(bytes: Uint8Array): void {
  inputBytes.set(bytes);
  inputBytes.fill(0, bytes.length, Math.min(groupBytes, bytes.length + blockBytes));
  if (isBigEndian) inputBytes.swap32();
}

/** Merges chaining values in place, level by level. An odd one moves up unchanged, which gives the left-full tree of §2.1. */
function merge(values: Int32Array, count: number, isRoot: boolean): Buffer {
  for (; count > 1; count = (count + 1) >> 1) {
    const flags = isRoot && count === 2 ? parent | root : parent;
    const pairs = count >> 1;
    for (let pair = 0; pair < pairs; pair++) compress(values, pair * 16, blockBytes, 0, flags, values, pair * 8);
    if (count & 1) values.copyWithin(pairs * 8, pairs * 16, pairs * 16 + 8);
  }
  const value = Buffer.from(new Uint8Array(values.buffer, 0, hashBytes));
  return isBigEndian ? value.swap32() : value;
}

/** The chaining value of the group at `index`. With `isRoot`, the hash of an input that has only this group. */
export function hashGroup(bytes: Uint8Array, index: number, isRoot: boolean): Buffer {
  load(bytes);
  const chunks = Math.max(1, Math.ceil(bytes.length / chunkBytes));
  const flags = isRoot && chunks === 1 ? chunkEnd | root : chunkEnd;
  const firstChunk = index * (groupBytes / chunkBytes);
  for (let chunk = 0; chunk < chunks; chunk++) {
    const length = Math.min(chunkBytes, bytes.length - chunk * chunkBytes);
    compress(input, chunk * (chunkBytes / 4), length, firstChunk + chunk, flags, chunkValues, chunk * 8);
  }
  return merge(chunkValues, chunks, isRoot);
}

/** The concatenated chaining values of consecutive groups of an input that has more than one. */
export function hashGroups(bytes: Uint8Array, firstIndex: number): Buffer {
  const values: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += groupBytes)
    values.push(hashGroup(bytes.subarray(at, at + groupBytes), firstIndex + values.length, false));
  return Buffer.concat(values);
}

/** The common ancestor of up to 2,048 adjacent subtrees, given as concatenated chaining values. */
export function mergeValues(values: Uint8Array, isRoot: boolean): Buffer {
  load(values);
  return merge(input, values.length / hashBytes, isRoot);
}
