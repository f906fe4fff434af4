import type { SignedItem } from "./items.ts";

/** Bytes of a tag: the first bytes of a signature, which name its content. */
export const tagBytes = 8;

// The tag of a set of items is the XOR of the first 8 bytes of their signatures. An ed25519 signature starts with a
// point unique to its message, so no hash is needed. A node that grinds a collision hides only its own updates, which
// are also piggybacked.

/** Four bytes as a signed integer of 32 bits. */
export function wordAt(bytes: Uint8Array, at: number): number {
  const byte = (index: number): number => bytes[at + index] ?? 0;
  return (byte(0) << 24) | (byte(1) << 16) | (byte(2) << 8) | byte(3);
}

/** The first half of an item's tag, as a signed integer of 32 bits. */
export function tagHighOf({ signature }: SignedItem): number {
  return wordAt(signature, 0);
}

/** The second half of an item's tag. */
export function tagLowOf({ signature }: SignedItem): number {
  return wordAt(signature, 4);
}

/** Puts a tag into the fingerprint that begins at `offset`, or takes it out again. */
export function toggleTag(tags: Uint8Array, offset: number, high: number, low: number): void {
  for (let index = 0; index < 4; index++) {
    const shift = 24 - 8 * index;
    tags[offset + index] = (tags[offset + index] ?? 0) ^ ((high >>> shift) & 255);
    tags[offset + 4 + index] = (tags[offset + 4 + index] ?? 0) ^ ((low >>> shift) & 255);
  }
}

/** True if two tags, each at its offset, are the same. */
export function equalTags(left: Uint8Array, right: Uint8Array, offset: number): boolean {
  for (let index = offset; index < offset + tagBytes; index++) if (left[index] !== right[index]) return false;
  return true;
}
