import { statfsSync } from "node:fs";
import type { RuntimeResources, RuntimeStorage } from "@revoada/fabric";
import { sleepAligned, waitAtMost } from "@revoada/utils";
import {
  chooseVictim,
  type DiskUnit,
  type DiskUse,
  exceededLimit,
  formatAmount,
  type Shortage,
  storageLimitsOf,
  totalOf,
} from "../../core/agent/eviction.ts";
import { retry, sleep, type TaskContext } from "../../helpers/retry.ts";
import { reserveOf, shortageAt } from "./disk-usage.ts";
import { evictablePods, evictPod } from "./evict-pod.ts";
import { measurePods, runtimeWaitMs } from "./pod-disk-usage.ts";
import type { PodWorker } from "../pods/pod-worker.ts";

const pollMs = 1_000;
const limitsMs = 10_000;
/** The least time between evictions. Runtimes and some file systems free space in the background. */
const settleMs = 5_000;
/** Pressure outlasts the shortage by this long, so that an evicted pod's replacement goes elsewhere. */
const holdMs = 30_000;

/** How an agent protects the disks of its directory and its runtimes. */
export interface DiskOptions {
  /** Pods are evicted to keep this much free; 0 turns that off. Default: 200 MiB, at most a tenth of the disk. */
  readonly reserveBytes?: number | undefined;
  /** Called when disk pressure begins, and with an empty message when it ends. */
  readonly onPressure?: (message: string) => void;
}

interface DiskManagerOptions extends DiskOptions, TaskContext {
  readonly directory: string;
  readonly runtimes: readonly RuntimeResources[];
  readonly workers: () => readonly PodWorker[];
}

/** Evicts pods that exceed their storage limits or fill a disk. It uses no catalog, because full disks may have cost the quorum. */
export class DiskManager {
  /** The `ephemeral-storage` that pods can request. */
  readonly capacityBytes: number;
  readonly #options: DiskManagerOptions;
  readonly #storages: readonly RuntimeStorage[];
  /** By unit and path, the size of persistent directories when the pressure began. */
  readonly #baselines = new Map<string, number>();
  /** Tried last, so that a pod whose files cannot be deleted does not shield the others. */
  readonly #evicted = new WeakSet<PodWorker>();
  #pressure: { readonly message: string; readonly untilMs: number } | undefined;

  constructor(options: DiskManagerOptions) {
    const { blocks, bsize } = statfsSync(options.directory);
    this.capacityBytes = Math.max(0, blocks * bsize - reserveOf(blocks * bsize, options.reserveBytes));
    this.#options = options;
    this.#storages = options.runtimes.flatMap(({ storage }) => storage ?? []);
  }

  /** Runs until the signal aborts. */
  async run(): Promise<void> {
    await Promise.all([
      this.#every(pollMs, "failed to check disk space", () => this.#updatePressure()),
      this.#every(pollMs, "failed to free disk space", () => this.#relievePressure()),
      this.#every(limitsMs, "failed to check storage limits", () => this.#enforceLimits()),
    ]);
  }

  #every(pauseMs: number, failure: string, step: () => Promise<void>): Promise<void> {
    return retry(failure, this.#options, async () => {
      while (!this.#options.signal.aborted) {
        await step();
        await sleepAligned(pauseMs, this.#options);
      }
    });
  }

  async #shortages(): Promise<readonly Shortage[]> {
    const { reserveBytes } = this.#options;
    const found = [this.#options, ...this.#storages].map(({ directory }) => shortageAt(directory, reserveBytes));
    return (await Promise.all(found))
      .filter((one) => one !== undefined)
      .filter((one, _, all) => one === all.find(({ device }) => device === one.device));
  }

  async #updatePressure(): Promise<void> {
    const { clock, logger, onPressure } = this.#options;
    const message = (await this.#shortages())[0]?.message;
    if (message !== undefined) {
      if (message !== this.#pressure?.message) {
        logger.warn("the node is under disk pressure", { reason: message });
        onPressure?.(message);
      }
      this.#pressure = { message, untilMs: clock.monotonicMs() + holdMs };
    } else if (this.#pressure !== undefined && this.#pressure.untilMs <= clock.monotonicMs()) {
      logger.info("disk pressure has ended");
      onPressure?.("");
      this.#pressure = undefined;
      this.#baselines.clear();
    }
  }

  async #relievePressure(): Promise<void> {
    if (this.#pressure === undefined || (await this.#shortages()).length === 0) return;
    const reclaims = this.#storages.map((storage) => storage.reclaim());
    await waitAtMost(runtimeWaitMs, Promise.allSettled(reclaims), this.#options);
    for (const shortage of await this.#shortages()) await this.#evictFor(shortage);
    await sleep(settleMs, this.#options);
  }

  async #evictFor(shortage: Shortage): Promise<void> {
    const { device, unit } = shortage;
    const measured = await measurePods(this.#options, this.#evictable(), unit, (_, found) => found === device);
    const candidates = [...measured].map(([worker, uses]) => ({
      worker,
      pod: worker.pod,
      isFinished: worker.isFinished,
      ephemeral: totalOf(uses.filter(({ isPersistent }) => !isPersistent)),
      growth: uses.reduce((sum, use) => sum + (use.isPersistent ? this.#growthOf(use, unit) : 0), 0),
    }));
    const untried = candidates.filter(({ worker }) => !this.#evicted.has(worker));
    const victim = chooseVictim(untried, shortage) ?? chooseVictim(candidates, shortage);
    // Measuring can take long.
    if (victim === undefined || !(await this.#shortages()).some((one) => one.device === device)) return;
    const cause =
      victim.growth > victim.ephemeral
        ? `the pod added ${formatAmount(victim.growth, unit)} to its persistent data`
        : `the pod used ${formatAmount(victim.ephemeral, unit)} of ephemeral-storage`;
    const labels = { eviction_signal: unit === "bytes" ? "nodefs.available" : "nodefs.inodesFree" };
    if (!victim.isFinished) victim.worker.dependencies.metrics.count("kubelet_evictions", 1, labels);
    await this.#evict(victim.worker, `${shortage.message}, and ${cause}`, true);
  }

  #growthOf({ path, amount }: DiskUse, unit: DiskUnit): number {
    const key = `${unit} ${path}`;
    const baseline = Math.min(amount, this.#baselines.get(key) ?? amount);
    this.#baselines.set(key, baseline);
    return amount - baseline;
  }

  async #enforceLimits(): Promise<void> {
    const limited = this.#evictable().filter((worker) => storageLimitsOf(worker.pod).length > 0 && !worker.isFinished);
    const measured = await measurePods(this.#options, limited, "bytes", ({ isPersistent }) => !isPersistent);
    const evictions = [...measured].map(async ([worker, uses]) => {
      const message = exceededLimit(worker.pod, uses);
      if (message !== undefined) await this.#evict(worker, message, false);
    });
    await Promise.all(evictions);
  }

  #evictable(): readonly PodWorker[] {
    return evictablePods(this.#options.workers());
  }

  #evict(worker: PodWorker, message: string, isDisruption: boolean): Promise<void> {
    this.#evicted.add(worker);
    return evictPod(worker, { message, isDisruption }, this.#options);
  }
}
