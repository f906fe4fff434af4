const pairs = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Lower-case hex of `bytes[start..end)`. */
export function toHex(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  let text = "";
  for (let at = start; at < end; at++) text += pairs[bytes[at] as number] as string;
  return text;
}

function digitOf(code: number): number {
  return code < 58 ? code - 48 : code - 87;
}

/** Writes the first `length` bytes of checked, lower-case hex at `offset`. */
export function writeHex(text: string, target: Uint8Array, offset: number, length: number = text.length >>> 1): void {
  for (let index = 0; index < length; index++)
    target[offset + index] = (digitOf(text.charCodeAt(2 * index)) << 4) | digitOf(text.charCodeAt(2 * index + 1));
}

/** Bytes of checked, lower-case hex of even length. */
export function fromHex(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length >>> 1);
  writeHex(text, bytes, 0);
  return bytes;
}
