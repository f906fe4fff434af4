/** The task of the hashing thread. */
import { hashGroups } from "./blake3.ts";

/** Returns a copy, because cloning a view would send its whole buffer. */
export function hash(bytes: Uint8Array, firstGroup: number): Uint8Array {
  return new Uint8Array(hashGroups(bytes, firstGroup));
}
