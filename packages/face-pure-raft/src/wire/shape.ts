/** A document's 64 levels plus those of the response and the frame. */
const maxDepth = 72;

/** A malformed message. */
export class WireFault extends Error {}

/**
 * Throws {@link WireFault} unless the bytes are exactly one CBOR item of plain data: definite lengths, text keys, no
 * tags, safe integers, bounded depth. Runs before the decoder, which recurses and allocates by declared lengths.
 */
export function checkShape(bytes: Uint8Array): void {
  if (endOfItem(bytes, 0, 1) !== bytes.length) throw new WireFault("bytes follow the item");
}

function endOfItem(bytes: Uint8Array, start: number, depth: number): number {
  if (start >= bytes.length) throw truncated();
  const major = (bytes[start] as number) >> 5;
  const minor = (bytes[start] as number) & 31;
  if (major === 6) throw new WireFault("tags are refused");
  if (minor > 27) throw new WireFault("indefinite lengths are refused");
  // Of the simple values: false, true, null, undefined, and floats of 2, 4 and 8 bytes.
  if (major === 7 && (minor < 20 || minor === 24)) throw new WireFault("a simple value is refused");
  let end = start + 1 + (minor < 24 ? 0 : 1 << (minor - 24));
  if (end > bytes.length) throw truncated();
  if (major === 7) return end;
  let argument = minor < 24 ? minor : 0;
  for (let at = start + 1; at < end; at++) argument = argument * 256 + (bytes[at] as number);
  if (major < 2) {
    if (argument > Number.MAX_SAFE_INTEGER) throw new WireFault("a number is beyond 2^53 - 1");
    return end;
  }
  if (major < 4) {
    if (end + argument > bytes.length) throw truncated();
    return end + argument;
  }
  const items = major === 4 ? argument : argument * 2;
  if (items > bytes.length - end) throw new WireFault("a list or map claims more items than there are bytes");
  if (depth > maxDepth) throw new WireFault(`more than ${maxDepth} levels`);
  for (let item = 0; item < items; item++) {
    const isKey = major === 5 && item % 2 === 0;
    if (isKey && end < bytes.length && (bytes[end] as number) >> 5 !== 3) throw new WireFault("a key is not text");
    end = endOfItem(bytes, end, depth + 1);
  }
  return end;
}

function truncated(): WireFault {
  return new WireFault("the bytes end in the middle of an item");
}
