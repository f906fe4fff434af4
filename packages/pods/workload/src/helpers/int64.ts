/**
 * Arithmetic on the int64 fields of objects. Their type says `number`, but a stored value beyond 2^53 - 1 is a `bigint`, which throws when it is mixed
 * with a number. Comparing and copying such fields is safe.
 */

/** About 136 years. A time that far away can still be written, and nobody waits for it. */
const maxSeconds = 2 ** 32;

/** The milliseconds of a field such as `terminationGracePeriodSeconds`, limited to 136 years either way. */
export function durationMs(seconds: number | bigint): number {
  return Math.max(-maxSeconds, Math.min(Number(seconds), maxSeconds)) * 1000;
}

/** The nearest number to a counter such as `metadata.generation`. */
export function counterOf(value: number | bigint): number {
  return Number(value);
}
