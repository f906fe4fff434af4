import { type EventLoopUtilization, performance } from "node:perf_hooks";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

const sampleMs = 250;
/** Event loop utilization above which the daemon is busy. A follower reaches it when one caller writes without a pause. */
const busyUtilization = 0.2;
const quietSamplesUntilIdle = 40;
/** Dropping bytecode in shorter pauses would discard the type feedback of the write path. */
const quietSamplesUntilDormant = 240;
/** One is not enough, because unused bytecode has to age before it is dropped. */
const collectionsAfterLoad = 3;
/** Code that is busy only while the daemon starts is not worth optimizing. */
const startupSamples = 16;
/** Nor is that of a shorter burst, such as the join of a node. */
const busySamplesUntilLoad = 4;
/** On a slow or busy machine a start loads code for longer: until a pause of this many samples, but not beyond the next limit. */
const quietSamplesAfterLoading = 12;
const longestLoadingSamples = 60;
/** After this many busy samples the write path is optimized. Early optimization would then only reach periodic code, such as gossip. */
const warmUpSamples = 80;
/** The young generation doubles only while it is smaller than this. V8's own limit is 128 MiB on large hosts. */
const youngGrowthBytes = 24 * 1024 * 1024;
/** The flag for that holds for workers too, whose young generation cannot be read. It may grow in this many samples of their load, and again after a pause as long. */
const workerGrowthSamples = 12;
/** V8 counts buffers that die young as growth of the old generation. Without room for them, a follower runs a full collection every two seconds. */
const bufferBytes = 20 * 1024 * 1024;
/** An old generation that keeps growing by this much per sample would fill that room with garbage, so it gets none. */
const promotingBytes = 384 * 1024;
/** Growth is averaged over about this many samples, because the compiler adds code in bursts. */
const growthSamples = 8;
/** V8 flags are not a stable interface. In these versions (Node 22 to 24) the ones below are read at each use, so they can change at run time. */
const knownV8 = /^1[23]\./;
/** Some flags were checked only in V8 13 (Node 24). */
const isV8Version13 = process.versions.v8.startsWith("13.");
/** Without Maglev, V8's middle tier, the daemon needs both other compilers all the time. */
const hasMaglev = isV8Version13 && Reflect.get(process.config.variables, "v8_enable_maglev") === 1;

/** `idle` is a pause in the load. `dormant` follows a long pause, or a start without load. */
type Phase = "starting" | "active" | "idle" | "dormant";

/** How much the heap may grow between full collections. Most of what a start allocates is code, which a collection cannot free. */
const growthPercent = { starting: 100, idle: 30, dormant: 5 };

interface Sample {
  readonly utilization: number;
  /** True if that is the utilization of a worker. */
  readonly isWorker?: boolean;
  readonly youngBytes: number;
  /** The rest of the heap. */
  readonly oldBytes: number;
  /** Full collections so far. */
  readonly collections: number;
}

/** Chooses V8's flags from samples of the load: a small heap while idle; a bounded heap and early optimization under load. */
export class V8Policy {
  #samples = 0;
  #lastBusySample = 0;
  /** Busy samples since the start or the last idle period. */
  #busySamples = 0;
  /** Whether there was load since the start or the last dormant period. */
  #hadLoad = false;
  /** A dormant daemon runs full collections until their total reaches this. */
  #collectionsDue = 0;
  #lastPromotingSample = 0;
  #growthBytes = 0;
  #workerSamples = 0;
  #lastWorkerSample = 0;
  #last: Sample | undefined;

  flagsFor(sample: Sample): string {
    this.#samples += 1;
    const last = this.#last ?? sample;
    this.#last = sample;
    // One slow sample may be just a garbage collection.
    if (Math.min(sample.utilization, last.utilization) > busyUtilization) this.#lastBusySample = this.#samples;
    this.#growthBytes += (Math.max(sample.oldBytes - last.oldBytes, 0) - this.#growthBytes) / growthSamples;
    if (this.#growthBytes > promotingBytes) this.#lastPromotingSample = this.#samples;
    const phase = this.#phase();
    if (phase !== "active") this.#busySamples = 0;
    else if (this.#lastBusySample === this.#samples) this.#busySamples += 1;
    this.#hadLoad = phase !== "dormant" && (this.#hadLoad || this.#busySamples >= busySamplesUntilLoad);
    if (this.#hadLoad) this.#collectionsDue = sample.collections + collectionsAfterLoad;
    // Once a flag has changed, V8 rejects all cached code, that of Node's own modules too. So a start runs with the defaults while its heap is small.
    if (phase === "starting" && sample.youngBytes < youngGrowthBytes) return "";
    const isCollecting = phase === "dormant" && sample.collections < this.#collectionsDue;
    const isIdle = phase === "idle" || phase === "dormant";
    return [
      // Requests in flight survive a collection, so V8 would allocate later ones in the old generation.
      "--no-allocation-site-pretenuring",
      // A scavenge on one thread takes less CPU in total, and the other cores belong to the workloads.
      "--no-parallel-scavenge",
      // The shapes of request objects would be collected in a short pause, and the code that was optimized for them discarded.
      "--retain-maps-for-n-gc=100",
      ...this.#compilerFlags(phase),
      isIdle ? "--optimize-for-size" : "--no-optimize-for-size",
      // 100 s after a full collection V8 shrinks even a busy heap, which discards optimized code. An idle worker shrinks only this way.
      ...(isV8Version13 ? [`--${isIdle || !this.#hadLoad ? "" : "no-"}memory-reducer-favors-memory`] : []),
      // V8 scavenges once young buffers reach four times this, which fits `bufferBytes`. By default they cause full collections first.
      ...(isV8Version13 ? ["--scavenger-max-new-space-capacity-mb=4"] : []),
      // An idle daemon takes many minutes to reach the limit that the load has left. This starts an incremental collection at 1 % of the way.
      `--incremental-marking-hard-trigger=${isCollecting ? 1 : 0}`,
      `--semi-space-growth-factor=${!isIdle && (this.#mayWorkerGrow(sample) || sample.youngBytes < youngGrowthBytes) ? 2 : 1}`,
      `--heap-growing-percent=${phase === "active" ? 40 + this.#bufferPercent(sample.oldBytes) : growthPercent[phase]}`,
    ].join(" ");
  }

  #phase(): Phase {
    if (this.#samples <= startupSamples) return "starting";
    const quietSamples = this.#samples - this.#lastBusySample;
    if (quietSamples < quietSamplesUntilIdle) return "active";
    return this.#hadLoad && quietSamples < quietSamplesUntilDormant ? "idle" : "dormant";
  }

  #mayWorkerGrow({ utilization, isWorker = false }: Sample): boolean {
    if (!isWorker || utilization <= busyUtilization || !this.#hadLoad) return false;
    if (this.#samples - this.#lastWorkerSample > workerGrowthSamples) this.#workerSamples = 0;
    this.#lastWorkerSample = this.#samples;
    return ++this.#workerSamples <= workerGrowthSamples;
  }

  #compilerFlags(phase: Phase): readonly string[] {
    const isWarmingUp = this.#busySamples > 0 && this.#busySamples <= warmUpSamples;
    const flags = [
      // Raft and the transport run only once per batch, so they reach V8's default threshold late.
      `--invocation-count-for-turbofan=${isWarmingUp ? 400 : 3000}`,
      // The number of full collections after which unused bytecode is dropped.
      `--bytecode-old-age=${phase === "dormant" ? 1 : 6}`,
    ];
    if (!hasMaglev) return flags;
    return [
      ...flags,
      // V8 never frees baseline code, nor the bytecode that it was compiled from.
      "--no-sparkplug",
      // Suspends TurboFan. Code that Maglev compiles meanwhile can still be optimized later.
      `--${this.#hadLoad ? "no-" : ""}battery-saver-mode`,
    ];
  }

  /** Rounded, so that the flags rarely change. */
  #bufferPercent(oldBytes: number): number {
    if (this.#samples - this.#lastPromotingSample < quietSamplesUntilIdle) return 0;
    return 10 * Math.round((10 * bufferBytes) / Math.max(oldBytes, bufferBytes));
  }
}

/** Tells whether the start may still be loading code. No flag changes until then, since V8 would reject the cached code. */
export class LoadingPhase {
  #samples = 0;
  #lastBusySample = 0;
  #isOver = false;

  includes({ utilization, youngBytes }: Pick<Sample, "utilization" | "youngBytes">): boolean {
    this.#samples += 1;
    if (utilization > busyUtilization) this.#lastBusySample = this.#samples;
    const hasPaused = this.#samples - this.#lastBusySample >= quietSamplesAfterLoading;
    this.#isOver ||= hasPaused || this.#samples > longestLoadingSamples || youngBytes >= youngGrowthBytes;
    return !this.#isOver;
  }
}

/** Counts full collections. V8 finalizes objects only in those, so unlike an observer this adds nothing to a scavenge. */
export class CollectionCounter {
  count = 0;
  readonly #registry: FinalizationRegistry<undefined> = new FinalizationRegistry(() => {
    this.count += 1;
    this.#registry.register({}, undefined);
  });

  constructor() {
    this.#registry.register({}, undefined);
  }
}

/** Measures the event loops of this thread and of the workers that it starts from now on. V8's flags apply to all of them. */
export class LoadMeter {
  readonly #last = new Map<Pick<typeof performance, "eventLoopUtilization">, EventLoopUtilization | undefined>();

  constructor() {
    this.#last.set(performance, performance.eventLoopUtilization());
    process.on("worker", (worker) => {
      this.#last.set(worker.performance, undefined);
      worker.once("exit", () => this.#last.delete(worker.performance));
    });
  }

  /** The utilization of the busiest loop since the last call. */
  sample(): Pick<Sample, "utilization" | "isWorker"> {
    let highest = { utilization: 0, isWorker: false };
    for (const [thread, last] of this.#last) {
      const { utilization } = thread.eventLoopUtilization(last);
      this.#last.set(thread, thread.eventLoopUtilization());
      if (utilization > highest.utilization) highest = { utilization, isWorker: thread !== performance };
    }
    return highest;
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
  const collections = new CollectionCounter();
  const load = new LoadMeter();
  const loading = new LoadingPhase();
  let applied = "";
  const adjust = (): void => {
    let [youngBytes, oldBytes] = [0, 0];
    for (const space of getHeapSpaceStatistics()) {
      if (space.space_name === "new_space") youngBytes = space.space_size;
      else oldBytes += space.space_used_size;
    }
    const sample = { ...load.sample(), youngBytes, oldBytes, collections: collections.count };
    const flags = policy.flagsFor(sample);
    if (loading.includes(sample)) return;
    if (flags !== applied) setFlagsFromString(flags);
    applied = flags;
  };
  setInterval(adjust, sampleMs).unref();
}
