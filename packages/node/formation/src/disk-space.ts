import type {
  Clock,
  Consensus,
  DiskRoom,
  Formation,
  Logger,
  MachineStore,
  Membership,
  MembershipView,
} from "@revoada/fabric";
import { isDiskFull, TaskFailures } from "@revoada/utils";
import { type ClusterDisks, type DiskLevel, diskKey, diskMark, judgeDisks } from "./cluster-disks.ts";
import { diskReserveOf } from "./defaults.ts";
import { publishKey } from "./gossip-keys.ts";

export interface DiskSpaceOptions {
  /** Free bytes on the disk that holds the log and the store. */
  readonly freeBytes: () => Promise<number>;
  readonly diskBytes: (() => number) | undefined;
  readonly store: Pick<MachineStore, "diskUsage" | "shrink">;
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "trimLog">;
  readonly membership: Pick<Membership, "view" | "set">;
  readonly formation: () => Formation;
  readonly isStalled: () => boolean;
  readonly clock: Pick<Clock, "schedule" | "monotonicMs">;
  readonly logger: Logger;
}

/** The space on the disk that holds a node's log and state. */
export interface DiskReport {
  readonly freeBytes: number;
  /** True if only the reserve for deletions and compactions is left: a tenth of the disk, from 16 to 128 MiB. */
  readonly isFull: boolean;
}

const mebibyte = 1_048_576;
const idleCheckMs = 5_000;
/** While entries are applied, or room is short. */
const busyCheckMs = 1_000;
/** While entries are applied, the next check comes before writes at this rate could reach the reserve. */
const fastestBytesPerMs = mebibyte / 2;
const minCheckMs = 20;
/** A disk is low below this many reserves, which is before pods are evicted and blobs refused. */
const lowReserves = 3;
/** The log grows by this much at a time. */
const logStepBytes = 4 * mebibyte;
/** Applied entries that the log keeps at most, for followers that are behind. */
const maxLogBytes = 256 * mebibyte;
const minShrinkPauseMs = 500;

/** Watches the free space, tells the other nodes, and frees what log and store no longer need. */
export class DiskSpace {
  readonly #options: DiskSpaceOptions;
  #report: DiskReport | undefined;
  #level: DiskLevel = "ok";
  #reserveBytes = diskReserveOf(0);
  #burstBytes = Number.POSITIVE_INFINITY;
  #cached: { readonly view: MembershipView; readonly disks: ClusterDisks; readonly room: DiskRoom } | undefined;
  /** Infinite while a check runs. */
  #checkDueMs = Number.POSITIVE_INFINITY;
  #shrinkDueMs = 0;
  #isTrimming = false;
  #cancel: () => void = () => undefined;
  #stopped = false;
  readonly #trimFailures: TaskFailures;
  readonly #checkFailures: TaskFailures;

  constructor(options: DiskSpaceOptions) {
    this.#options = options;
    this.#checkFailures = new TaskFailures("free disk space is unknown", options);
    this.#trimFailures = new TaskFailures("failed to trim the log", options);
  }

  /** The last answer; undefined before the first. */
  get report(): DiskReport | undefined {
    return this.#report;
  }

  /** Cheap enough for every write. */
  room(): DiskRoom {
    return this.#judge().room;
  }

  cluster(): ClusterDisks {
    return this.#judge().disks;
  }

  async start(): Promise<void> {
    const { clock } = this.#options;
    this.#cancel();
    this.#checkDueMs = Number.POSITIVE_INFINITY;
    let spareBytes = Number.POSITIVE_INFINITY;
    try {
      spareBytes = await this.#check();
      this.#checkFailures.clear();
    } catch (error) {
      this.#checkFailures.record(error);
    }
    if (this.#stopped) return;
    void this.#trimLog();
    void this.#shrinkStore();
    this.#checkDueMs =
      clock.monotonicMs() + Math.min(busyCheckMs, Math.max(minCheckMs, spareBytes / fastestBytesPerMs));
    this.#cancel = clock.schedule(this.#level === "ok" ? idleCheckMs : busyCheckMs, () => void this.start());
  }

  /** Call after entries were applied. */
  applied(): void {
    if (!this.#stopped && this.#options.clock.monotonicMs() >= this.#checkDueMs) void this.start();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  #judge(): { readonly disks: ClusterDisks; readonly room: DiskRoom } {
    const view = this.#options.membership.view();
    if (this.#cached?.view !== view) {
      const disks = judgeDisks(this.#options.formation(), view);
      const room = { level: disks.level, reserveBytes: this.#reserveBytes, burstBytes: this.#burstBytes };
      this.#cached = { view, disks, room };
    }
    return this.#cached;
  }

  /** Resolves with the bytes that are left above the reserve. */
  async #check(): Promise<number> {
    const { store, membership, isStalled, logger } = this.#options;
    const freeBytes = await this.#options.freeBytes();
    const diskBytes = this.#options.diskBytes?.();
    const { fileBytes, unflushedBytes } = store.diskUsage?.() ?? { fileBytes: 0, unflushedBytes: 0 };
    const reserveBytes = diskReserveOf(diskBytes ?? 0);
    const spareBytes = freeBytes - unflushedBytes - reserveBytes;
    const wasFull = this.#level === "full";
    // The margin keeps small changes from ending and beginning the state again and again.
    const isFull = spareBytes < (wasFull ? reserveBytes / 16 : 0);
    if (isFull && !wasFull) logger.error("the disk is full", { freeBytes, reserveBytes });
    if (!isFull && wasFull) logger.info("the disk has room again", { freeBytes });
    this.#report = { freeBytes, isFull };
    this.#level = isFull ? "full" : freeBytes < lowReserves * reserveBytes ? "low" : "ok";
    this.#reserveBytes = reserveBytes;
    this.#burstBytes = Math.max(spareBytes, reserveBytes / 2);
    this.#cached = undefined;
    // A stalled replica applies no deletions, so the others would wait for it in vain.
    const isOutgrown = diskBytes !== undefined && fileBytes > diskBytes / 3 && !isStalled();
    publishKey(membership, diskKey, diskMark(this.#level, isOutgrown));
    return spareBytes;
  }

  async #trimLog(): Promise<void> {
    if (this.#isTrimming) return;
    this.#isTrimming = true;
    try {
      await this.#options.consensus.trimLog?.(this.#logBytes());
      this.#trimFailures.clear();
    } catch (error) {
      this.#trimFailures.record(error);
    }
    this.#isTrimming = false;
  }

  #logBytes(): number {
    if (this.#level === "ok") return maxLogBytes;
    if (this.#level === "low") return this.#reserveBytes / 4;
    return (this.#report?.freeBytes ?? 0) < logStepBytes ? 0 : mebibyte;
  }

  async #shrinkStore(): Promise<void> {
    const { store, clock, logger } = this.#options;
    const startMs = clock.monotonicMs();
    if (this.#level === "ok" || startMs < this.#shrinkDueMs) return;
    this.#shrinkDueMs = Number.POSITIVE_INFINITY;
    try {
      await store.shrink?.();
    } catch (error) {
      logger[isDiskFull(error) ? "debug" : "warn"]("failed to shrink the store", { error });
    }
    const endMs = clock.monotonicMs();
    this.#shrinkDueMs = endMs + Math.max(minShrinkPauseMs, endMs - startMs);
  }
}
