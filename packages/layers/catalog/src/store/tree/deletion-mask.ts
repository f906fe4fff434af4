/*
 * The reference to a leaf may mask records that were deleted after the leaf was written. Bit `n` stands for the leaf's `n`th stored record.
 */
import { writeUint32 } from "@revoada/utils";
import { headBytes, TreeNode } from "./node.ts";

/** A mask of this many bits is a small integer in every build of V8. */
const maskBits = 30;
const starts = new Int32Array(maskBits + 1);

export function isMasked(mask: number, index: number): boolean {
  return ((mask >>> index) & 1) === 1;
}

/** True if a mask has a bit for each record of a leaf with `count` visible records. */
export function isMaskable(mask: number, count: number): boolean {
  return mask !== 0 || count <= maskBits;
}

/** Adds `deleted` to `mask`. The bits of `deleted` stand for the records that `mask` leaves visible. */
export function extendMask(mask: number, deleted: number): number {
  let extended = mask;
  for (let stored = 0, visible = 0; deleted >>> visible !== 0; stored++)
    if (!isMasked(mask, stored) && isMasked(deleted, visible++)) extended |= 1 << stored;
  return extended;
}

/** Removes the masked records from a verified leaf, in place. `count` records remain. */
export function applyMask(bytes: Uint8Array, mask: number, count: number): void {
  const leaf = new TreeNode(bytes);
  for (let index = 0; index <= leaf.count; index++) starts[index] = leaf.startAt(index);
  writeUint32(bytes, 0, count);
  let end = headBytes + 4 * count;
  for (let index = 0, kept = 0; index < leaf.count; index++) {
    if (isMasked(mask, index)) continue;
    const from = starts[index] as number;
    const to = starts[index + 1] as number;
    bytes.copyWithin(end, from, to);
    end += to - from;
    writeUint32(bytes, headBytes + 4 * kept++, end);
  }
}
