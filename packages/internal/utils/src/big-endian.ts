const two32 = 0x1_0000_0000;

/** Writes a number below 2^32 as 4 bytes, most significant first. Bytes are set one by one: a DataView costs more than it saves. */
export function writeUint32(bytes: Uint8Array, offset: number, value: number): void {
  bytes[offset] = value >>> 24;
  bytes[offset + 1] = value >>> 16;
  bytes[offset + 2] = value >>> 8;
  bytes[offset + 3] = value;
}

/** Reads 4 big-endian bytes. Missing bytes count as 0, so callers check the length. */
export function readUint32(bytes: Uint8Array, offset: number): number {
  const rest = ((bytes[offset + 1] ?? 0) << 16) | ((bytes[offset + 2] ?? 0) << 8) | (bytes[offset + 3] ?? 0);
  return (bytes[offset] ?? 0) * 0x100_0000 + rest;
}

/** Writes a whole number below 2^53 as 8 bytes, most significant first, so that numeric order is byte order. */
export function writeCounter(bytes: Uint8Array, offset: number, value: number): void {
  // Division and remainder by 2^32 are floating-point operations, and cost more than the rest of a record's encoding.
  writeUint32(bytes, offset, value < two32 ? 0 : value / two32);
  writeUint32(bytes, offset + 4, value >>> 0);
}

/** Reads what {@link writeCounter} wrote; undefined if the number is above 2^53 - 1. */
export function readCounter(bytes: Uint8Array, offset: number): number | undefined {
  const high = readUint32(bytes, offset);
  const low = readUint32(bytes, offset + 4);
  // The product below is a boxed number, and makes V8 box the field of every record that it is stored in.
  if (high === 0) return low;
  const value = high * two32 + low;
  return Number.isSafeInteger(value) ? value : undefined;
}

/** The 4 big-endian bytes of a number. */
export function uint32Bytes(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  writeUint32(bytes, 0, value);
  return bytes;
}
