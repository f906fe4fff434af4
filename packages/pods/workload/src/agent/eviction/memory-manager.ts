import { freemem, totalmem } from "node:os";
import type { RuntimeResources } from "@revoada/fabric";
import { sleepAligned, waitAtMost } from "@revoada/utils";
import { formatAmount } from "../../core/agent/eviction.ts";
import { chooseMemoryVictim, memoryRequestOf } from "../../core/agent/memory-eviction.ts";
import { retry, type TaskContext } from "../../helpers/retry.ts";
import { evictablePods, evictPod } from "./evict-pod.ts";
import { runtimeWaitMs } from "./pod-disk-usage.ts";
import type { PodWorker } from "../pods/pod-worker.ts";

const pollMs = 1_000;
/** Pressure outlasts the shortage by this long, so that an evicted pod's replacement goes elsewhere. */
const holdMs = 30_000;
/** Kubelet's default for `memory.available`. */
const defaultReserveBytes = 100 * 2 ** 20;

/** How an agent protects its machine's memory. */
export interface MemoryOptions {
  /** Pods are evicted to keep this much available; 0 turns that off. Default: 100 MiB, at most a tenth of the memory. */
  readonly reserveBytes?: number | undefined;
  /** Default: the kernel's estimate of what can be allocated without swapping. Other systems than Linux have none, and evict nothing. */
  readonly availableBytes?: () => number;
  /** Called when memory pressure begins, and with an empty message when it ends. */
  readonly onPressure?: (message: string) => void;
}

interface MemoryManagerOptions extends MemoryOptions, TaskContext {
  readonly runtimes: readonly RuntimeResources[];
  readonly workers: () => readonly PodWorker[];
}

/** On Linux, `freemem` is `MemAvailable`. Elsewhere it leaves out caches, and is low on a healthy machine. */
function machineAvailableBytes(): number {
  return process.platform === "linux" ? freemem() : Infinity;
}

/** Evicts pods before the machine thrashes or the kernel picks a victim. It uses no catalog, because the shortage may have cost the quorum. */
export class MemoryManager {
  readonly #options: MemoryManagerOptions;
  readonly #reserveBytes: number;
  readonly #message: string;
  #pressureUntilMs: number | undefined;
  /** Pods are evicted below this. A shortage that is older than the agent must get worse first, so that an upgrade stops no program. */
  #evictBelowBytes: number | undefined;

  constructor(options: MemoryManagerOptions) {
    this.#options = options;
    this.#reserveBytes = options.reserveBytes ?? Math.min(defaultReserveBytes, totalmem() / 10);
    this.#message = `the node has less than ${formatAmount(this.#reserveBytes, "bytes")} of memory available`;
  }

  /** Runs until the signal aborts. */
  run(): Promise<void> {
    return retry("failed to check memory", this.#options, async () => {
      while (!this.#options.signal.aborted) {
        const availableBytes = this.#availableBytes();
        const isShort = availableBytes < this.#reserveBytes;
        this.#evictBelowBytes = isShort ? (this.#evictBelowBytes ?? availableBytes / 2) : this.#reserveBytes;
        this.#updatePressure(isShort);
        if (availableBytes < this.#evictBelowBytes) await this.#evictOne(this.#evictBelowBytes);
        await sleepAligned(pollMs, this.#options);
      }
    });
  }

  #availableBytes(): number {
    return (this.#options.availableBytes ?? machineAvailableBytes)();
  }

  #updatePressure(isShort: boolean): void {
    const { clock, logger, onPressure } = this.#options;
    if (isShort) {
      if (this.#pressureUntilMs === undefined) {
        logger.warn("the node is under memory pressure", { reason: this.#message });
        onPressure?.(this.#message);
      }
      this.#pressureUntilMs = clock.monotonicMs() + holdMs;
    } else if (this.#pressureUntilMs !== undefined && this.#pressureUntilMs <= clock.monotonicMs()) {
      logger.info("memory pressure has ended");
      onPressure?.("");
      this.#pressureUntilMs = undefined;
    }
  }

  async #evictOne(belowBytes: number): Promise<void> {
    const used = await this.#measure();
    const uses = evictablePods(this.#options.workers())
      .filter(({ isFinished }) => !isFinished)
      .map((worker) => ({ worker, pod: worker.pod, bytes: used.get(worker.uid) ?? 0 }));
    const victim = chooseMemoryVictim(uses, this.#reserveBytes);
    if (victim === undefined || this.#availableBytes() >= belowBytes) return;
    const [amount, request] = [victim.bytes, memoryRequestOf(victim.pod)].map((bytes) => formatAmount(bytes, "bytes"));
    const message = `${this.#message}, and the pod used ${amount} with a request of ${request}`;
    victim.worker.dependencies.metrics.count("kubelet_evictions", 1, { eviction_signal: "memory.available" });
    await evictPod(victim.worker, { message, isDisruption: true }, this.#options);
  }

  /** The working set of each pod, by uid. A runtime that does not answer is left out. */
  async #measure(): Promise<ReadonlyMap<string, number>> {
    const used = new Map<string, number>();
    const reads = this.#options.runtimes.map(async (runtime) => {
      for (const { pod, memoryBytes = 0 } of await runtime.statistics())
        used.set(pod, (used.get(pod) ?? 0) + memoryBytes);
    });
    await waitAtMost(runtimeWaitMs, Promise.allSettled(reads), this.#options);
    return used;
  }
}
