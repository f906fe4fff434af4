/** A 64-bit integer as protobufjs reads and writes it. */
export type Int64 = number | { readonly low: number; readonly high: number };

/** For revisions, counts and times. Values beyond 2^53 are clamped, which keeps their order to all real ones. */
export function numberOf(value: Int64): number {
  const number = typeof value === "number" ? value : value.high * 2 ** 32 + (value.low >>> 0);
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, number));
}

/** For ids: the exact value, signed. */
export function bigintOf(value: Int64): bigint {
  return typeof value === "number" ? BigInt(value) : (BigInt(value.high) << 32n) | BigInt(value.low >>> 0);
}

export function int64(value: bigint): Int64 {
  return { low: Number(BigInt.asIntN(32, value)), high: Number(BigInt.asIntN(32, value >> 32n)) };
}
