import { allocateBytes } from "@revoada/fabric";

const scratch = new ArrayBuffer(1_024);
/** Views of `scratch`, by length. */
const views = Array.from({ length: scratch.byteLength }, (): Uint8Array | undefined => undefined);

/** Returns bytes with arbitrary content that are valid only until the next call. A new typed array costs more than encoding a small record. */
export function transientBytes(length: number): Uint8Array {
  return length < views.length ? (views[length] ??= new Uint8Array(scratch, 0, length)) : allocateBytes(length);
}
