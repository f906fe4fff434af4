const scratch = new ArrayBuffer(65_536);
/** Grows to the largest record, which the limit on values bounds. */
let large = scratch;
/** Short views of `scratch`, by length. */
const views = Array.from({ length: 1_024 }, (): Uint8Array | undefined => undefined);

/** Returns bytes with arbitrary content that are valid only until the next call. A new typed array costs more than encoding a small record. */
export function transientBytes(length: number): Uint8Array {
  if (length < views.length) return (views[length] ??= new Uint8Array(scratch, 0, length));
  if (length > large.byteLength) large = new ArrayBuffer(length);
  return new Uint8Array(large, 0, length);
}
