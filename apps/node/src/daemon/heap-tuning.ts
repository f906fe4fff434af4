import { performance } from "node:perf_hooks";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

const sampleMs = 250;
/** Event loop utilization above which the daemon is busy. */
const busyUtilization = 0.3;
const quietSamplesUntilIdle = 40;
/** The young generation doubles only while it is smaller than this. V8's own limit is 128 MiB on large hosts. */
const youngGrowthBytes = 24 * 1024 * 1024;
/** V8 flags are not a stable interface. In these versions (Node 22 to 24) the collector reads the ones below at each collection. */
const knownV8 = /^1[23]\./;

/** Chooses V8's heap flags from samples of the load: a small heap while idle, and a bounded one under load. */
export class HeapPolicy {
  #quietSamples = 0;

  flagsFor(sample: { readonly utilization: number; readonly youngBytes: number }): string {
    this.#quietSamples = sample.utilization > busyUtilization ? 0 : this.#quietSamples + 1;
    const isIdle = this.#quietSamples >= quietSamplesUntilIdle;
    return [
      // Requests in flight survive a collection, so V8 would allocate later ones in the old generation.
      "--no-allocation-site-pretenuring",
      // A scavenge on one thread takes less CPU in total, and the other cores belong to the workloads.
      "--no-parallel-scavenge",
      isIdle ? "--optimize-for-size" : "--no-optimize-for-size",
      `--semi-space-growth-factor=${isIdle || sample.youngBytes >= youngGrowthBytes ? 1 : 2}`,
      `--heap-growing-percent=${isIdle ? 30 : 40}`,
    ].join(" ");
  }
}

/**
 * Applies {@link HeapPolicy} to this process. By default V8 sizes its heap by the host's memory, which belongs to the workloads. Does nothing if the
 * operator has set `--max-semi-space-size`.
 */
export function tuneHeap(): void {
  const options = `${process.execArgv.join(" ")} ${process.env["NODE_OPTIONS"] ?? ""}`;
  if (!knownV8.test(process.versions.v8) || /semi.space.size/.test(options)) return;
  const policy = new HeapPolicy();
  let previous = performance.eventLoopUtilization();
  let applied = "";
  setInterval(() => {
    const current = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(current, previous);
    previous = current;
    const young = getHeapSpaceStatistics().find((space) => space.space_name === "new_space");
    const flags = policy.flagsFor({ utilization, youngBytes: young?.space_size ?? 0 });
    if (flags !== applied) setFlagsFromString(flags);
    applied = flags;
  }, sampleMs).unref();
}
