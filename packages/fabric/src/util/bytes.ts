/** V8 keeps typed arrays up to this size on its heap. Each larger one costs a call to the system's allocator, and a finalizer. */
const onHeapBytes = 64;
const slabBytes = 8_192;

let slab = new ArrayBuffer(slabBytes);
let slabOffset = 0;

/**
 * Returns zeroed bytes. Small arrays share their `buffer` with others, like Node's pooled buffers, so it must not be transferred or accessed without
 * `byteOffset`.
 */
export function allocateBytes(length: number): Uint8Array {
  if (length <= onHeapBytes || length > slabBytes / 2) return new Uint8Array(length);
  // `byteLength` is 0 if a caller did transfer the slab.
  if (slabOffset + length > slab.byteLength) {
    slab = new ArrayBuffer(slabBytes);
    slabOffset = 0;
  }
  const bytes = new Uint8Array(slab, slabOffset, length);
  slabOffset += length;
  return bytes;
}

/** Copies `source[start..end)` into an array from {@link allocateBytes}. */
export function copyBytes(source: Uint8Array, start = 0, end: number = source.length): Uint8Array {
  const length = end - start;
  const copy = allocateBytes(length);
  if (length === source.length) copy.set(source);
  else if (length > onHeapBytes) copy.set(source.subarray(start, end));
  // `subarray` would move a small source off the heap.
  else for (let index = 0; index < length; index++) copy[index] = source[start + index] as number;
  return copy;
}

/** Returns `source[start..end)` as a plain `Uint8Array`: a view, or a copy where that is cheaper. */
export function viewBytes(source: Uint8Array, start: number, end: number = source.length): Uint8Array {
  if (source.length <= onHeapBytes) return copyBytes(source, start, end);
  return new Uint8Array(source.buffer, source.byteOffset + start, end - start);
}

/** Writes the leading ASCII characters of `text` at `offset` and returns their number. For short text it is faster than `TextEncoder`. */
export function writeAscii(text: string, target: Uint8Array, offset: number): number {
  const { length } = text;
  for (let index = 0; index < length; index++) {
    // V8 has many kinds of strings, so `text.charCodeAt` would be looked up anew for each character.
    const code = String.prototype.charCodeAt.call(text, index);
    if (code > 0x7f) return index;
    target[offset + index] = code;
  }
  return length;
}

const encoder = new TextEncoder();

/** Encodes text as UTF-8, into an array from {@link allocateBytes} if it is ASCII. */
export function encodeUtf8(text: string): Uint8Array {
  const bytes = allocateBytes(text.length);
  return encoder.encodeInto(text, bytes).read === text.length ? bytes : encoder.encode(text);
}

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

const recentSlots = 2_048;
/** Recently decoded short ASCII strings, by hash. Field names, kinds and namespaces repeat in every object. */
const recentTexts: string[] = Array.from({ length: recentSlots }, () => "");
/** Their bytes, which are cheaper to compare than the characters of a string. */
const recentBytes = new Uint8Array(recentSlots * onHeapBytes);

/** Decodes `bytes[start..end)` as UTF-8. Keeps a leading U+FEFF and replaces invalid sequences with U+FFFD. */
export function decodeUtf8(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length === 0) return "";
  if (length > onHeapBytes) return decoder.decode(bytes.subarray(start, end));
  // Hashes only the length, the first byte and the last three.
  let sample = bytes[start] as number;
  for (let at = Math.max(start + 1, end - 3); at < end; at++) sample = (sample << 8) | (bytes[at] as number);
  const slot = ((Math.imul(sample, 0x9e37_79b1) >>> 21) + length) & (recentSlots - 1);
  const recent = recentTexts[slot] as string;
  const shift = slot * onHeapBytes - start;
  let at = start;
  while (at < end && bytes[at] === recentBytes[at + shift]) at++;
  return at === end && recent.length === length ? recent : decodeAndRemember(bytes, start, end, slot);
}

function decodeAndRemember(bytes: Uint8Array, start: number, end: number, slot: number): string {
  const codes: number[] = [];
  for (let at = start; at < end; at++) {
    const byte = bytes[at] as number;
    if (byte > 0x7f) return decoder.decode(bytes.subarray(start, end));
    codes.push(byte);
  }
  recentBytes.set(codes, slot * onHeapBytes);
  const text = String.fromCharCode(...codes);
  recentTexts[slot] = text;
  return text;
}

/** Joins byte strings in new memory. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const bytes = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
