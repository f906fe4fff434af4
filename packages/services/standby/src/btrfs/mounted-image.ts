import { statSync } from "node:fs";
import { open, readdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { Mutex } from "@revoada/utils";
import { diskSpaceAt } from "@revoada/utils/node";
import { bytesOf, type Chunk, chunkBytes, endOf, leastResizeBytes, roundDown } from "../core/pool-size.ts";
import { readChunks } from "./chunks.ts";
import { canReserveBlocks } from "./machine-check.ts";
import { type Meter, setChunkSize } from "./sysfs.ts";
import { btrfs, run, runUntil } from "./tools.ts";

/** The largest sector. */
const nudgeBytes = 65_536;
/** A chunk may have a tenth of its file system. */
const largeBytes = 10 * chunkBytes;

/** Changes the file of a mounted pool, and the size of its file system. Each step leaves both whole, wherever it is interrupted. */
export class MountedImage {
  readonly file: string;
  readonly meter: Meter;
  /** As of the last {@link readChunks}. */
  chunks: readonly Chunk[] = [];
  /** A rebuild gives the name to another file. */
  readonly #inode: number;
  /** It exists only in the mounted pool. With the mount point, a command could resize the machine's own Btrfs after an unmount. */
  readonly #inside: string;
  readonly #device: string;
  /** Btrfs refuses a resize during another, or during a balance. */
  readonly #exclusive = new Mutex();
  /** Keeps a cut and a reservation apart. */
  readonly #blocks = new Mutex();
  #deviceBytes = 0;
  /** It has been large enough to take the size of its chunks. */
  #wasLarge = false;
  /** ZFS accepts a reservation, and makes none. */
  #assumedBytes = 0;
  #canReserve: boolean | undefined;

  constructor(file: string, target: string, device: string, meter: Meter) {
    this.#inode = statSync(file).ino;
    this.file = file;
    this.meter = meter;
    this.#inside = join(target, "copies");
    this.#device = device;
  }

  async sizeBytes(): Promise<number> {
    return (await diskSpaceAt(this.#inside)).totalBytes;
  }

  async blocks(): Promise<{ readonly reservedBytes: number; readonly isSparse: boolean }> {
    const { size, blocks } = await stat(this.file);
    const isSparse = 512 * blocks < size;
    // The disk's own tables count as blocks of the file.
    return { reservedBytes: Math.max(this.#assumedBytes, isSparse ? roundDown(512 * blocks) : size), isSparse };
  }

  /** Also true while they are being made: see `BtrfsPool`. */
  async hasLiveFiles(): Promise<boolean> {
    return (await readdir(dirname(this.#inside))).some((name) => /^(live|draft)-/.test(name));
  }

  async readChunks(): Promise<void> {
    this.chunks = await readChunks(this.file);
  }

  /** Where the last chunk ends, if those that are not committed yet are all behind it. `allocatedBytes` is the size of all. */
  estimateEnd(allocatedBytes: number): number {
    return endOf(this.chunks) + Math.max(0, allocatedBytes - bytesOf(this.chunks));
  }

  /** Gives the file all blocks up to here. */
  reserve(bytes: number): Promise<void> {
    return this.#blocks.run(async () => {
      const fill = (from: number, to: number): Promise<string> =>
        run("fallocate", "--offset", String(from), "--length", String(to - from), this.file);
      const lacksBlocks = async (): Promise<boolean> => (await this.blocks()).reservedBytes < bytes;
      // XFS and ZFS want as much free room as a call names, also where the file has its blocks.
      let from = (await this.blocks()).reservedBytes;
      if (from < bytes) await fill(from, bytes);
      if (!(await lacksBlocks())) return;
      this.#canReserve ??= await canReserveBlocks(dirname(this.file));
      if (this.#canReserve === false) this.#assumedBytes = bytes;
      // Btrfs has written beyond the reserved blocks, or a trim has made holes.
      for (; from > 0 && (await lacksBlocks()); from -= chunkBytes) await fill(Math.max(0, from - chunkBytes), from);
    });
  }

  /** `size` is asked once no other change is under way. Btrfs first moves what is beyond it, and fails if it cannot. */
  resize(size: () => Promise<number | undefined>): Promise<void> {
    return this.#exclusive.run(async () => {
      const bytes = await size();
      if (bytes !== undefined) await this.#undoingFailure(this.#resize(bytes));
    });
  }

  /** Frees the blocks from here on. The file system ends there meanwhile, which proves that it has nothing beyond. */
  cut(bytes: number, signal: AbortSignal): Promise<void> {
    return this.#exclusive.run(async () => {
      const formerBytes = await this.sizeBytes();
      const { reservedBytes } = await this.blocks();
      await this.#undoingFailure(runUntil(signal, "btrfs", "filesystem", "resize", String(bytes), this.#inside));
      await this.#blocks.run(async () => {
        // Not by a program: one that outlasted a killed daemon could free blocks that are in use again.
        await using handle = await open(this.file, "r+");
        if ((await this.sizeBytes()) > bytes || (await handle.stat()).ino !== this.#inode)
          throw new VolumeError("VOLUME_INTERRUPTED", "the pool has changed meanwhile");
        await handle.truncate(bytes);
        this.#assumedBytes = 0;
      });
      // The disk has gained what the file has lost.
      if (formerBytes > reservedBytes) await this.#resize(formerBytes);
      await this.readChunks();
    });
  }

  move({ startBytes, isData }: Chunk, signal: AbortSignal): Promise<void> {
    return this.#balance(`-${isData ? "d" : "m"}devid=1,drange=${startBytes}..${startBytes + 1}`, signal);
  }

  /** Empties four of the chunks of data that are less full than this. */
  pack(percent: number, signal: AbortSignal): Promise<void> {
    return this.#balance(`-dusage=${percent},limit=4`, signal);
  }

  async commit(): Promise<void> {
    await btrfs("filesystem", "sync", this.#inside);
  }

  /**
   * Until Btrfs is told the size of its chunks, it looks for a gap of 1 GiB, and else takes the largest. That is mostly the end of the file. It takes
   * the setting only while it is large, and keeps it until the unmount.
   */
  preferLowGaps(): Promise<void> {
    return this.#exclusive.run(async () => {
      const bytes = await this.sizeBytes();
      if (this.#wasLarge || bytes >= largeBytes || bytes < leastResizeBytes) return;
      await this.#resize(largeBytes);
      await this.#undoingFailure(this.#resize(bytes));
    });
  }

  /** A shrink that fails for lack of room leaves Btrfs marked as full. It then makes no chunk, however large it is, until it has grown. */
  async #undoingFailure(resizing: Promise<void>): Promise<void> {
    try {
      await resizing;
    } catch (error) {
      const bytes = await this.sizeBytes();
      for (const next of [bytes + nudgeBytes, bytes]) await this.#resize(next);
      throw error;
    }
  }

  #balance(filter: string, signal: AbortSignal): Promise<void> {
    return this.#exclusive.run(() => runUntil(signal, "btrfs", "balance", "start", filter, this.#inside));
  }

  async #resize(bytes: number): Promise<void> {
    await this.#blocks.run(async () => {
      await using handle = await open(this.file, "r+");
      if ((await handle.stat()).size >= bytes) return;
      await handle.truncate(bytes);
      // Btrfs mounts no file that is shorter than it says.
      await handle.sync();
    });
    if (this.#deviceBytes < bytes) await run("losetup", "--set-capacity", this.#device);
    this.#deviceBytes = Math.max(this.#deviceBytes, bytes);
    await btrfs("filesystem", "resize", String(bytes), this.#inside);
    await setChunkSize(this.meter.uuid, chunkBytes);
    this.#wasLarge ||= bytes >= largeBytes;
  }
}
