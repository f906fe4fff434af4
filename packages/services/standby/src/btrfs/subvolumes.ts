import { existsSync } from "node:fs";
import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { ignore } from "@revoada/utils";
import { sizeFor } from "../core/pool-size.ts";
import { headroomBytes, type Space } from "../core/space.ts";
import { type Backing, mountFlags, type PoolSpace } from "./backing.ts";
import { type DiskHost, readDisk } from "./disk-watch.ts";
import { type Meter, meterAt } from "./sysfs.ts";
import { btrfs, deleteTree, isSubvolume, run } from "./tools.ts";

/** What a quiet volume may still write once the disk has no room to spare. */
const lastRoomBytes = headroomBytes / 4;
/** Before Linux 6.11, each deleted subvolume leaves its quota group behind. */
const changesPerSweep = 300;

async function quotaOf(subvolume: string): Promise<{ readonly usedBytes: number }> {
  const table = await btrfs("qgroup", "show", "--raw", "-f", subvolume);
  return { usedBytes: Number(/^0\/\d+\s+(\d+)/m.exec(table)?.[1] ?? 0) };
}

async function liveIn(pool: string): Promise<string | undefined> {
  const name = (await readdir(pool)).find((one) => one.startsWith("live-"));
  return name && join(pool, name);
}

/** The quota groups of the snapshots in a pool. Two commands, however long the history is. */
async function quotasOfCopies(
  pool: string,
): Promise<readonly { readonly usedBytes: number; readonly ownBytes: number }[]> {
  const copies = join(pool, "copies");
  if (!(await isSubvolume(copies))) return [];
  const listed = await btrfs("subvolume", "list", "-o", copies);
  const ids = new Set(Array.from(listed.matchAll(/^ID (\d+) /gm), ([, id]) => id));
  const rows = [...(await btrfs("qgroup", "show", "--raw", pool)).matchAll(/^0\/(\d+)\s+(\d+)\s+(\d+)/gm)];
  return rows
    .filter(([, id]) => ids.has(id))
    .map(([, , used, own]) => ({ usedBytes: Number(used), ownBytes: Number(own) }));
}

/** The extents of the live files, or else of the largest copy, and those that one other snapshot alone has. No quota group counts the rest. */
async function usedBytesOf(pool: string): Promise<number> {
  const live = await liveIn(pool);
  const copies = (await quotasOfCopies(pool)).toSorted((one, other) => one.usedBytes - other.usedBytes);
  const main = live === undefined ? copies.pop() : await quotaOf(live);
  return copies.reduce((sum, { ownBytes }) => sum + ownBytes, main?.usedBytes ?? 0);
}

/** A quota of the live files stands in for the end of the pool. It follows the limit and the free room, as the size of a pool in a file does. */
class SubvolumeSpace implements PoolSpace {
  /** Copies must leave room for the live files of other volumes. */
  readonly reserveBytes = 2 * headroomBytes;
  readonly #root: string;
  readonly #meter: Meter;
  readonly #spareBytes: () => Promise<number>;
  #capacityBytes = 0;
  #leastBytes: number | undefined;
  #limited: string | undefined;
  #last = { sharedBytes: -1, usedBytes: 0 };
  #changes = 0;
  #looksSinceChange = 0;

  constructor(root: string, meter: Meter, spareBytes: () => Promise<number>) {
    this.#root = root;
    this.#meter = meter;
    this.#spareBytes = spareBytes;
  }

  async measure(): Promise<Space> {
    const shared = await this.#meter.space();
    const hasChanged = shared.usedBytes !== this.#last.sharedBytes;
    this.#looksSinceChange = hasChanged ? 0 : this.#looksSinceChange + 1;
    // Quotas are counted at the end of a commit, after the file system's own figure. So they are read again, after growing pauses.
    if (hasChanged || (this.#looksSinceChange >= 8 && Number.isInteger(Math.log2(this.#looksSinceChange))))
      this.#last = { sharedBytes: shared.usedBytes, usedBytes: await usedBytesOf(this.#root) };
    if (hasChanged) {
      this.#changes += 1;
      if (this.#changes % changesPerSweep === 0)
        await btrfs("qgroup", "clear-stale", this.#root).catch(ignore("it needs btrfs-progs 6.1, and is tried again"));
    }
    const { usedBytes } = this.#last;
    const capacityBytes = Math.max(this.#capacityBytes, usedBytes);
    return {
      capacityBytes,
      reservedBytes: usedBytes,
      usedBytes,
      isShared: true,
      pendingBytes: shared.pendingBytes,
      freeBytes: Math.min(shared.freeBytes, capacityBytes - usedBytes),
      metadataFreeBytes: Number.POSITIVE_INFINITY,
      spareBytes: await this.#spareBytes(),
    };
  }

  async limit(limitBytes: number): Promise<void> {
    const { usedBytes, spareBytes } = await this.measure();
    if (spareBytes > 0 || this.#leastBytes === undefined) this.#leastBytes = usedBytes + lastRoomBytes;
    const reservedBytes = Math.min(this.#leastBytes, limitBytes);
    const capacityBytes = sizeFor({ sizeBytes: this.#capacityBytes, reservedBytes, limitBytes }, spareBytes);
    const live = await liveIn(this.#root);
    if (live !== undefined && (capacityBytes !== this.#capacityBytes || live !== this.#limited))
      await btrfs("qgroup", "limit", String(Math.ceil(capacityBytes)), live);
    this.#capacityBytes = capacityBytes;
    this.#limited = live;
  }

  /** The block groups of this file system are left to its operator. */
  async balance(): Promise<void> {}

  /** The quota of the live files does not limit the rest of the pool. */
  withReserve<Result>(work: () => Promise<Result>): Promise<Result> {
    return work();
  }
}

/** One subvolume for each pool, on an operator's file system. */
export class Subvolumes implements Backing {
  readonly directory: string;
  readonly #pools: string;
  readonly #host: DiskHost;

  constructor(directory: string, host: DiskHost) {
    this.directory = directory;
    this.#pools = join(directory, "revoada-pools");
    this.#host = host;
  }

  async ids(): Promise<readonly string[]> {
    return existsSync(this.#pools) ? readdir(this.#pools) : [];
  }

  async spareBytes(): Promise<number> {
    return (await readDisk(this.directory, this.#host)).spareBytes;
  }

  async create(id: string): Promise<void> {
    // The operator's mount may honour the devices and setuid programs in a volume.
    await mkdir(this.#pools, { recursive: true, mode: 0o700 });
    await btrfs("quota", "enable", this.directory);
    await btrfs("subvolume", "create", join(this.#pools, id));
  }

  async mount(id: string, target: string): Promise<void> {
    await run("mount", "--options", `bind,${mountFlags}`, join(this.#pools, id), target);
  }

  async spaceOf(_id: string, target: string): Promise<PoolSpace> {
    return new SubvolumeSpace(target, await meterAt(target), () => this.spareBytes());
  }

  remove(id: string): Promise<void> {
    return deleteTree(join(this.#pools, id));
  }
}
