import { allocateBytes } from "@revoada/fabric";

const scratch = new ArrayBuffer(65_536);
/** Short views of `scratch`, by length. */
const views = Array.from({ length: 1_024 }, (): Uint8Array | undefined => undefined);

/** Returns bytes with arbitrary content that are valid only until the next call. A new typed array costs more than encoding a small record. */
export function transientBytes(length: number): Uint8Array {
  if (length < views.length) return (views[length] ??= new Uint8Array(scratch, 0, length));
  return length <= scratch.byteLength ? new Uint8Array(scratch, 0, length) : allocateBytes(length);
}
