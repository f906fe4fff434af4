/** The standard CEL conversions that the library lacks. */
import type { Environment } from "@marcbachmann/cel-js";
import { Duration, type UnsignedInt } from "@marcbachmann/cel-js/evaluator";
import { readDuration } from "@revoada/utils";
import { durationFunction } from "./macros.ts";

const nanosPerSecond = 1_000_000_000n;

export function durationOf(nanos: bigint): Duration {
  return new Duration(nanos / nanosPerSecond, Number(nanos % nanosPerSecond));
}

function toDuration(value: unknown): Duration {
  if (value instanceof Duration) return value;
  const nanos = typeof value === "string" ? readDuration(value) : undefined;
  if (nanos === undefined) throw new Error(`invalid duration string: ${String(value)}`);
  return durationOf(nanos);
}

function toInt({ value }: UnsignedInt): bigint {
  if (value >= 2n ** 63n) throw new Error("integer overflow");
  return value;
}

export function addConversions(environment: Environment): void {
  const duration = "google.protobuf.Duration";
  const timestamp = "google.protobuf.Timestamp";
  environment
    .registerFunction(`${durationFunction}(dyn): ${duration}`, toDuration)
    .registerFunction(`timestamp(${timestamp}): ${timestamp}`, (time: Date) => time)
    .registerFunction("int(uint): int", toInt)
    .registerFunction(`int(${timestamp}): int`, (time: Date) => BigInt(Math.floor(time.getTime() / 1000)))
    .registerFunction(`string(${timestamp}): string`, (time: Date) => time.toISOString().replace(/\.?0{1,3}Z$/, "Z"))
    .registerFunction(
      `string(${duration}): string`,
      ({ seconds, nanos }: Duration) => `${Number(seconds) + nanos / 1e9}s`,
    );
}
