import { elapsedMs } from "./host.ts";
import { percentile } from "./statistics.ts";

/** The result of a load run. Latencies are in milliseconds. */
export interface LoadResult {
  readonly callers: number;
  /** Operations that succeeded within the measured interval. */
  readonly operations: number;
  /** All successful operations, including warm-up. The divisor for CPU time. */
  readonly allOperations: number;
  readonly failed: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface LoadOptions {
  readonly callers: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
  readonly payloadBytes: number;
}

const partSamples = 65_536;

/** Grows in chunks, because copying a million samples would stall the measurement. */
class Samples {
  readonly #parts: Float64Array[] = [];
  #used = partSamples;

  get length(): number {
    return (this.#parts.length - 1) * partSamples + this.#used;
  }

  push(value: number): void {
    if (this.#used === partSamples) {
      this.#parts.push(new Float64Array(partSamples));
      this.#used = 0;
    }
    (this.#parts.at(-1) as Float64Array)[this.#used] = value;
    this.#used += 1;
  }

  sorted(): Float64Array {
    const all = new Float64Array(this.length);
    for (const [at, part] of this.#parts.entries())
      all.set(part.subarray(0, Math.min(partSamples, all.length - at * partSamples)), at * partSamples);
    return all.sort();
  }
}

/**
 * Runs closed-loop callers. Counts operations that finish within the interval: requiring them to start in it too would
 * penalize slow programs.
 */
export async function runCallers(
  options: LoadOptions,
  operate: (payload: Uint8Array, caller: number) => Promise<unknown>,
): Promise<LoadResult> {
  const { callers, warmUpMs, measureMs, payloadBytes } = options;
  const startMs = performance.now() + warmUpMs;
  const endMs = startMs + measureMs;
  const latencies = new Samples();
  let failed = 0;
  let allOperations = 0;
  const caller = async (_: unknown, number: number): Promise<void> => {
    const payload = new Uint8Array(payloadBytes).fill(7);
    for (let now = performance.now(); now < endMs; now = performance.now()) {
      try {
        await operate(payload, number);
      } catch {
        failed += 1;
        // Yield, so that immediate refusals do not starve other callers.
        await new Promise((resolve) => setImmediate(resolve));
        continue;
      }
      const doneMs = performance.now();
      allOperations += 1;
      if (doneMs >= startMs && doneMs <= endMs) latencies.push(doneMs - now);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  const sorted = latencies.sorted();
  return {
    callers,
    operations: latencies.length,
    allOperations,
    failed,
    perSecond: (latencies.length * 1000) / measureMs,
    p50Ms: percentile(sorted, 0.5),
    p99Ms: percentile(sorted, 0.99),
  };
}

/** Makes `count` calls, `callers` at a time, and returns the calls per second. Rejects if one fails. */
export async function runBurst(count: number, callers: number, call: () => Promise<unknown>): Promise<number> {
  let begun = 0;
  const caller = async (): Promise<void> => {
    while (begun++ < count) await call();
  };
  const tookMs = await elapsedMs(() => Promise.all(Array.from({ length: callers }, caller)));
  return (1000 * count) / tookMs;
}
