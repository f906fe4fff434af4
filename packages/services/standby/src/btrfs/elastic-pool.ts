import type { Clock, Logger } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { fieldOf, formatBytes, ignore, messageOf, TaskFailures } from "@revoada/utils";
import {
  bytesOf,
  type Disk,
  type Image,
  leastResizeBytes,
  reservationFor,
  roundUp,
  sizeFor,
} from "../core/pool-size.ts";
import { leastRoomBytes, mebibyte, type Space } from "../core/space.ts";
import type { PoolSpace } from "./backing.ts";
import type { MountedImage } from "./mounted-image.ts";
import { Reserve } from "./reserve.ts";
import { Shrinker } from "./shrinker.ts";
import type { OwnSpace } from "./sysfs.ts";
import { isLackOfRoom } from "./tools.ts";

/** Above this many bytes in about the last second and a half, a pool counts as busy. */
const busyBytes = 32 * mebibyte;
const maxAheadBytes = 2_048 * mebibyte;
/** The pauses between two readings of the chunks. */
const rereadMs = { changed: 3_000, commit: 35_000, settled: 600_000 };
const retryMs = 2_000;
/** Enough for a block group, and for the pool's own reserve. */
const extensionBytes = 32 * mebibyte;

/** What the pools on one disk share. */
export interface SharedDisk {
  readonly directory: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  /** False while the node may go back to a release that would fill every hole of a pool. */
  isElastic(): boolean;
  read(): Promise<Disk & { readonly freeBytes: number }>;
  /** Runs work that takes room, one at a time. */
  exclusively<Result>(work: () => Promise<Result>): Promise<Result>;
  /** The number of pools that are written to fast. */
  busyCount(): number;
}

/** Keeps the file of a mounted pool as `core/pool-size.ts` wants it. */
export class ElasticPool implements PoolSpace {
  readonly reserveBytes: number = leastRoomBytes / 2;
  readonly #image: MountedImage;
  readonly #disk: SharedDisk;
  readonly #reserve: Reserve;
  readonly #shrinker: Shrinker;
  readonly #end = new AbortController();
  readonly #signal: AbortSignal;
  readonly #failures: TaskFailures;
  #limitBytes: number | undefined;
  #lastSpace: OwnSpace | undefined;
  #pulseBytes = 0;
  /** False for the new pool of a small copy, which has all its blocks and gets no larger by itself. */
  #mayOutgrow = true;
  #borrowedBytes = 0;
  #isElastic = false;
  #chunksAtMs = Number.NEGATIVE_INFINITY;
  #differedAtMs = Number.NEGATIVE_INFINITY;
  #written = { atMs: 0, takenBytes: Number.POSITIVE_INFINITY, recentBytes: 0 };
  /** By task. */
  readonly #retryAtMs = new Map<string, number>();
  /** The tasks of `tend` that are under way. */
  readonly #running = new Map<string, Promise<void>>();

  constructor(image: MountedImage, target: string, disk: SharedDisk) {
    const { clock } = disk;
    const logger = disk.logger.child({ pool: image.file });
    this.#image = image;
    this.#disk = disk;
    this.#signal = AbortSignal.any([disk.signal, this.#end.signal]);
    this.#reserve = new Reserve(target, () => this.#extend());
    this.#shrinker = new Shrinker(image, { clock, logger, signal: this.#signal });
    this.#failures = new TaskFailures("cannot fit a pool to its disk", { clock, logger, signal: this.#signal });
  }

  get isBusy(): boolean {
    return this.#written.recentBytes > busyBytes;
  }

  /** True if a second is too long to leave it alone. */
  needsAttention(): boolean {
    if (this.isBusy || this.#shrinker.isCutting) return true;
    if (!this.#mayOutgrow) return false;
    const lastBytes = this.#pulseBytes;
    try {
      this.#pulseBytes = this.#image.meter.pulseBytes();
    } catch (error) {
      ignore("it was unmounted, which its holder reports")(error);
    }
    return this.#pulseBytes > lastBytes + busyBytes / 8;
  }

  async measure(): Promise<Space> {
    const [space, { reservedBytes }, { spareBytes }] = await Promise.all([
      this.#image.meter.space(),
      this.#image.blocks(),
      this.#disk.read(),
    ]);
    this.#lastSpace = space;
    return { ...space, reservedBytes, spareBytes };
  }

  async limit(poolBytes: number): Promise<void> {
    if (poolBytes !== this.#limitBytes) {
      this.#limitBytes = poolBytes;
      await this.fit();
      this.#lastSpace = undefined;
    }
    await this.#reserve.keep(this.#lastSpace ?? (await this.#image.meter.space()));
  }

  /** Brings the file and its file system up to date. It never rejects. */
  async fit(): Promise<void> {
    await this.#attempt("chunks", async () => (this.#areChunksStale() ? this.#readChunks() : undefined));
    await this.#attempt("reserve", () => this.#reserveBlocks());
    await this.#attempt("resize", () => this.#resize());
  }

  async balance(): Promise<void> {
    // Empty block groups go first, since moving data needs room for metadata.
    await this.#image.pack(0, this.#signal);
    await this.#image.pack(75, this.#signal);
  }

  async noteLiveFiles(): Promise<void> {
    this.#shrinker.postpone();
    if (!this.#shrinker.isCutting) return;
    await this.#running.get("shrink");
    await this.fit();
  }

  withReserve<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#reserve.spendOn(work);
  }

  /** Starts what is due. Its tasks do not wait for each other, because a resize waits for a commit. */
  tend(disk: Disk): void {
    this.#start("look", async () => {
      const image = await this.#look();
      const needsBlocks = reservationFor(image, disk) > image.reservedBytes;
      const needsResize = this.#sizeFor(image, disk) !== image.sizeBytes;
      if (needsBlocks) this.#start("reserve", () => this.#reserveBlocks());
      if (needsResize && !this.#shrinker.isCutting) this.#start("resize", () => this.#resize());
      if (this.#areChunksStale(image.allocatedBytes)) this.#start("chunks", () => this.#readChunks());
      if (this.isBusy) this.#shrinker.postpone();
      else if (image.isElastic && this.#disk.isElastic()) this.#start("shrink", () => this.#shrinker.runIfDue(image));
      if (!needsBlocks && !needsResize) this.#failures.clear();
    });
  }

  /** Resolves once nothing more is done to the pool. */
  async stop(): Promise<void> {
    this.#end.abort();
    while (this.#running.size > 0) await Promise.all(this.#running.values());
  }

  #start(name: string, task: () => Promise<void>): void {
    const isPaused = this.#disk.clock.monotonicMs() < (this.#retryAtMs.get(name) ?? Number.NEGATIVE_INFINITY);
    if (isPaused || this.#running.has(name) || this.#signal.aborted) return;
    this.#running.set(
      name,
      this.#attempt(name, task).finally(() => this.#running.delete(name)),
    );
  }

  async #attempt(name: string, task: () => Promise<void>): Promise<void> {
    try {
      await task();
    } catch (error) {
      // A new pool has no files yet. Its holder reports one that is gone or read-only.
      if (fieldOf(error, "code") === "ENOENT") return;
      if (!/read-only file system/i.test(messageOf(error))) this.#failures.record(error);
      this.#retryAtMs.set(name, this.#disk.clock.monotonicMs() + retryMs);
    }
  }

  async #look(): Promise<Image & { readonly allocatedBytes: number | undefined }> {
    const [sizeBytes, { reservedBytes, isSparse }] = await Promise.all([this.#image.sizeBytes(), this.#image.blocks()]);
    const allocation = this.#image.meter.allocation();
    const takenBytes = allocation?.dataBytes ?? sizeBytes - (await this.#image.meter.space()).freeBytes;
    const atMs = this.#disk.clock.monotonicMs();
    const last = this.#written;
    const addedBytes = Math.max(0, takenBytes - Math.max(last.takenBytes, this.#shrinker.explainedBytes));
    const recentBytes = last.recentBytes / 2 ** ((atMs - last.atMs) / 1_000) + addedBytes;
    this.#written = { atMs, takenBytes, recentBytes };
    this.#mayOutgrow = sizeBytes >= leastResizeBytes || (this.#limitBytes ?? sizeBytes) > sizeBytes;
    // A node that has just started may not know its cluster's version yet.
    this.#isElastic ||= allocation !== undefined && (isSparse || this.#disk.isElastic());
    const endBytes = allocation === undefined ? takenBytes : this.#image.estimateEnd(allocation.chunkBytes);
    return {
      sizeBytes,
      reservedBytes,
      endBytes: Math.min(endBytes, sizeBytes),
      aheadBytes: this.isBusy ? Math.min(6 * recentBytes, maxAheadBytes) : 0,
      limitBytes: this.#limitBytes ?? sizeBytes,
      borrowedBytes: this.#borrowedBytes,
      isElastic: this.#isElastic,
      allocatedBytes: allocation?.chunkBytes,
    };
  }

  /** Pools that grow at the same time share the room. */
  #sizeFor(image: Image, { spareBytes }: Disk): number {
    const ownBytes = image.isElastic ? spareBytes / (this.isBusy ? Math.max(1, this.#disk.busyCount()) : 1) : 0;
    const reservedBytes = Math.max(image.reservedBytes, image.endBytes);
    if (reservedBytes < leastResizeBytes) return Math.min(image.sizeBytes, leastResizeBytes);
    return sizeFor({ ...image, reservedBytes }, ownBytes);
  }

  #reserveBlocks(): Promise<void> {
    return this.#disk.exclusively(async () => {
      const [image, disk] = await Promise.all([this.#look(), this.#disk.read()]);
      const bytes = reservationFor(image, disk);
      if (bytes <= image.reservedBytes || this.#shrinker.isCutting) return;
      await this.#image.reserve(bytes);
      const borrowedBytes = bytes - image.reservedBytes - disk.spareBytes;
      this.#borrowedBytes = borrowedBytes > 0 ? this.#borrowedBytes + borrowedBytes : 0;
    });
  }

  async #resize(): Promise<void> {
    const size = async (): Promise<number | undefined> => {
      const [image, disk] = await Promise.all([this.#look(), this.#disk.read()]);
      const bytes = this.#sizeFor(image, disk);
      return bytes === image.sizeBytes ? undefined : bytes;
    };
    if ((await size()) === undefined) return;
    this.#shrinker.interrupt();
    try {
      await this.#image.resize(size);
    } catch (error) {
      if (!isLackOfRoom(error)) throw error;
      // A chunk was further on than estimated, and the disk may be about to fill.
      await this.#image.commit();
      await this.#readChunks();
      await this.#image.resize(size);
    }
  }

  #areChunksStale(allocatedBytes = this.#image.meter.allocation()?.chunkBytes): boolean {
    const nowMs = this.#disk.clock.monotonicMs();
    if (allocatedBytes === undefined) return false;
    const differs = allocatedBytes !== bytesOf(this.#image.chunks);
    if (differs) this.#differedAtMs = nowMs;
    // One commit may delete a chunk and make another of the same size.
    const isUnsettled = this.#chunksAtMs < this.#differedAtMs + rereadMs.commit;
    const pauseMs = isUnsettled ? rereadMs.commit : rereadMs.settled;
    return nowMs >= this.#chunksAtMs + (differs ? rereadMs.changed : pauseMs);
  }

  async #readChunks(): Promise<void> {
    this.#chunksAtMs = this.#disk.clock.monotonicMs();
    await this.#image.readChunks().catch(ignore("the last list gives an estimate"));
  }

  /** Enlarges a full pool a little, also beyond its limit and into the room that the node keeps free. */
  async #extend(): Promise<void> {
    await this.#disk.exclusively(async () => {
      const sizeBytes = await this.#image.sizeBytes();
      const bytes = Math.max(roundUp(sizeBytes) + extensionBytes, leastResizeBytes);
      const neededBytes = bytes - sizeBytes + extensionBytes;
      if ((await this.#disk.read()).freeBytes < neededBytes) {
        const fault = `its pool is full, and so is ${this.#disk.directory}. Free ${formatBytes(neededBytes)} there`;
        throw new VolumeError("VOLUME_REFUSED", fault);
      }
      await this.#image.reserve(bytes);
    });
    await this.#resize();
  }
}
