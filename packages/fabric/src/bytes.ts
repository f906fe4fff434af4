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

const encoder = new TextEncoder();

/** Encodes text as UTF-8, into an array from {@link allocateBytes} if it is ASCII. */
export function encodeUtf8(text: string): Uint8Array {
  const bytes = allocateBytes(text.length);
  return encoder.encodeInto(text, bytes).read === text.length ? bytes : encoder.encode(text);
}

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Recently decoded short ASCII strings, by hash. Field names, kinds and namespaces repeat in every object. */
const recentTexts: string[] = Array.from({ length: 4_096 }, () => "");

/** Decodes `bytes[start..end)` as UTF-8. Keeps a leading U+FEFF and replaces invalid sequences with U+FFFD. */
export function decodeUtf8(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length > onHeapBytes) return decoder.decode(bytes.subarray(start, end));
  let hash = 0;
  for (let at = start; at < end; at++) {
    const byte = bytes[at] as number;
    if (byte > 0x7f) return decoder.decode(bytes.subarray(start, end));
    hash = (Math.imul(hash, 31) + byte) | 0;
  }
  const slot = hash & (recentTexts.length - 1);
  const recent = recentTexts[slot] as string;
  if (recent.length === length) {
    let equal = 0;
    while (equal < length && recent.charCodeAt(equal) === bytes[start + equal]) equal++;
    if (equal === length) return recent;
  }
  const text = decoder.decode(copyBytes(bytes, start, end));
  recentTexts[slot] = text;
  return text;
}
