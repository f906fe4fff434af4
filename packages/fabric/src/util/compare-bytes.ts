/** Compares byte strings in lexicographic order, which is the catalog's key order. The bytes before `from` must be equal. */
export function compareBytes(left: Uint8Array, right: Uint8Array, from = 0): number {
  const length = Math.min(left.length, right.length);
  for (let index = from; index < length; index++) {
    const difference = (left[index] as number) - (right[index] as number);
    if (difference !== 0) return difference;
  }
  return left.length - right.length;
}

/** Not constant-time, so do not use it for secrets. */
export function equalBytes(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && compareBytes(left, right) === 0;
}

/** The smallest byte string above `bytes`. */
export function keyAfter(bytes: Uint8Array): Uint8Array {
  const next = new Uint8Array(bytes.length + 1);
  next.set(bytes);
  return next;
}
