import { setImmediate } from "node:timers/promises";
import type { ContentHash } from "@revoada/fabric";
import { groupBytes, hashBytes, hashGroup, mergeValues } from "./blake3.ts";

/** The size of the largest blob, 64 GiB. Its leaves take 32 MiB. */
export const maxBlobBytes: number = 2 ** 36;

/** The number of groups of a blob. An empty blob has one empty group. */
export function groupCount(size: number): number {
  return Math.max(1, Math.ceil(size / groupBytes));
}

/** The root hash over a list of leaves. Yields to the event loop between subtrees of 2,048 leaves. */
async function rootOf(leaves: Buffer): Promise<Buffer> {
  if (leaves.length <= groupBytes) return mergeValues(leaves, true);
  const subtrees: Buffer[] = [];
  for (let at = 0; at < leaves.length; at += groupBytes) {
    subtrees.push(mergeValues(leaves.subarray(at, at + groupBytes), false));
    await setImmediate();
  }
  return rootOf(Buffer.concat(subtrees));
}

/** A blob's BLAKE3 tree down to its groups, with which each group can be verified on its own. */
export class HashTree {
  readonly hash: ContentHash;
  readonly size: number;
  readonly groups: number;
  /** The concatenated chaining values of the groups; for a blob of one group, its hash. */
  readonly leaves: Buffer;

  private constructor(root: Buffer, size: number, leaves: Buffer) {
    this.hash = root.toString("hex") as ContentHash;
    this.size = size;
    this.groups = groupCount(size);
    this.leaves = leaves;
  }

  /**
   * Builds a tree from its leaves.
   *
   * For untrusted leaves, compare `hash` and also verify the last group. Inner nodes passed off as leaves give the same root, so only the last
   * group, whose hash covers its position and length, proves the size.
   */
  static async from(size: number, leaves: Buffer): Promise<HashTree> {
    return new HashTree(await rootOf(leaves), size, leaves);
  }

  /** The number of bytes in `count` groups from `first`. */
  lengthOf(first: number, count = 1): number {
    return Math.min(count * groupBytes, this.size - first * groupBytes);
  }

  leaf(index: number): Buffer {
    return this.leaves.subarray(index * hashBytes, (index + 1) * hashBytes);
  }

  /** True if `bytes` are the group at `index`. */
  verify(index: number, bytes: Uint8Array): boolean {
    return bytes.length === this.lengthOf(index) && hashGroup(bytes, index, this.groups === 1).equals(this.leaf(index));
  }

  /** The index of the first wrong group in consecutive groups from `first`. */
  findBad(first: number, bytes: Uint8Array): number | undefined {
    for (let at = 0, index = first; at < bytes.length; at += groupBytes, index++)
      if (!this.verify(index, bytes.subarray(at, at + groupBytes))) return index;
    return undefined;
  }
}
