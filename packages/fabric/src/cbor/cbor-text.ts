/**
 * True if the CBOR item at `offset` is a text that begins with U+FEFF. `TextDecoder` without `ignoreBOM` drops that character, so decoders that
 * use it must restore it.
 */
export function beginsWithByteOrderMark(bytes: Uint8Array, offset: number): boolean {
  const head = bytes[offset] as number;
  if (head >> 5 !== 3) return false;
  const additional = head & 31;
  const text = offset + 1 + (additional < 24 ? 0 : 2 ** (additional - 24));
  const isLongEnough = additional >= 3;
  return isLongEnough && bytes[text] === 0xef && bytes[text + 1] === 0xbb && bytes[text + 2] === 0xbf;
}
