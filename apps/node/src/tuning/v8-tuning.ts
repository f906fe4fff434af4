import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

const sampleMs = 1_000;
/** On a slow or busy machine, a start loads code for about this long. */
const loadingSamples = 15;
/** The young generation doubles only while it is smaller than this. V8's own limit is 128 MiB on large hosts. */
const youngGrowthBytes = 24 * 1024 * 1024;
/** The same while the process is quiet. V8 counts the survivors since the last growth, so it would reach any limit in time. */
const quietGrowthBytes = 12 * 1024 * 1024;
/** The share of a core from which the process is busy. */
const busyShare = 0.3;
/** V8 flags are not a stable interface. In this version (Node 26) the ones below are read at each use, so they can change at run time. */
const knownV8 = /^14\./;

const fixedFlags = [
  // Requests in flight survive a collection, so V8 would allocate later ones in the old generation.
  "--no-allocation-site-pretenuring",
  // A scavenge on one thread takes less CPU in total, and the other cores belong to the workloads.
  "--no-parallel-scavenge",
  // The shapes of request objects would be collected in a short pause, and the code that was optimized for them discarded.
  "--retain-maps-for-n-gc=100",
  // On a large host, V8 lets the heap grow to four times its live size.
  "--heap-growing-percent=70",
].join(" ");

/** Chooses V8's flags. Only the last doubling of the young generation waits for a load, so a burst after a quiet time is not held back. */
export class V8Policy {
  #samples = 0;
  #isLoading = true;

  /** Takes the size of the young generation and the share of a core that the process has used, once a second. */
  flagsFor(youngBytes: number, cpuShare: number): string {
    const mayGrow = youngBytes < (cpuShare < busyShare && !this.#isLoading ? quietGrowthBytes : youngGrowthBytes);
    // Once a flag has changed, V8 rejects all cached code, that of Node's own modules too. So a start runs with the defaults while its heap is small.
    this.#isLoading &&= mayGrow && ++this.#samples <= loadingSamples;
    return this.#isLoading ? "" : `${fixedFlags} --semi-space-growth-factor=${mayGrow ? 2 : 1}`;
  }
}

/**
 * Applies {@link V8Policy} to this process. By default V8 sizes its heap by the host's memory, which belongs to the workloads. Does nothing if the
 * operator has set `--max-semi-space-size`.
 */
export function tuneV8(): void {
  const options = `${process.execArgv.join(" ")} ${process.env["NODE_OPTIONS"] ?? ""}`;
  if (!knownV8.test(process.versions.v8) || /semi.space.size/.test(options)) return;
  // The first detached buffer discards all optimized code that uses typed arrays. Otherwise that happens at the first flush, under load.
  new ArrayBuffer(1).transfer();
  const policy = new V8Policy();
  let applied = "";
  let usedMs = 0;
  const adjust = (): void => {
    const { user, system } = process.cpuUsage();
    const beforeMs = usedMs;
    usedMs = (user + system) / 1000;
    const young = getHeapSpaceStatistics().find((space) => space.space_name === "new_space");
    const flags = policy.flagsFor(young?.space_size ?? 0, (usedMs - beforeMs) / sampleMs);
    if (flags !== applied) setFlagsFromString(flags);
    applied = flags;
  };
  setInterval(adjust, sampleMs).unref();
}
