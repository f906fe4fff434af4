import { existsSync } from "node:fs";
import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { freeBytesAt } from "@revoada/fabric/node";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { ignore, Mutex } from "@revoada/utils";
import { headroomOf, type Space } from "../core/space.ts";
import { type Backing, lacksRoom, mountFlags, type PoolSpace } from "./backing.ts";
import { spaceMeter } from "./sysfs.ts";
import { btrfs, deleteTree, isSubvolume, run } from "./tools.ts";

/** Before Linux 6.11, each deleted subvolume leaves its quota group behind. */
const changesPerSweep = 300;

/** The limit is 0 if there is none. */
async function quotaOf(subvolume: string): Promise<{ readonly usedBytes: number; readonly limitBytes: number }> {
  const table = await btrfs("qgroup", "show", "--raw", "-r", "-f", subvolume);
  const row = /^0\/\d+\s+(\d+)\s+\d+\s+(\d*)/m.exec(table);
  return { usedBytes: Number(row?.[1] ?? 0), limitBytes: Number(row?.[2] ?? 0) };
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

/** A quota stands in for the end of the pool. That of the pool's own subvolume records the size, and that of the live files enforces it. */
class SubvolumeSpace implements PoolSpace {
  /** Copies must leave room for the live files of other volumes. */
  readonly reserveBytes = 2 * headroomOf(0);
  readonly #root: string;
  readonly #measureShared: () => Promise<Space>;
  readonly #promise: (poolBytes: number) => Promise<number>;
  #capacityBytes = 0;
  #limited: string | undefined;
  #last = { sharedBytes: -1, usedBytes: 0 };
  #changes = 0;

  constructor(root: string, measureShared: () => Promise<Space>, promise: (poolBytes: number) => Promise<number>) {
    this.#root = root;
    this.#measureShared = measureShared;
    this.#promise = promise;
  }

  async measure(): Promise<Space> {
    const shared = await this.#measureShared();
    if (shared.usedBytes !== this.#last.sharedBytes) {
      this.#last = { sharedBytes: shared.usedBytes, usedBytes: await usedBytesOf(this.#root) };
      this.#changes += 1;
      if (this.#changes % changesPerSweep === 0)
        await btrfs("qgroup", "clear-stale", this.#root).catch(ignore("it needs btrfs-progs 6.1, and is tried again"));
    }
    this.#capacityBytes ||= (await quotaOf(this.#root)).limitBytes;
    const { usedBytes } = this.#last;
    return {
      capacityBytes: this.#capacityBytes,
      reservedBytes: usedBytes,
      usedBytes,
      isShared: true,
      pendingBytes: shared.pendingBytes,
      freeBytes: Math.max(0, Math.min(shared.freeBytes, this.#capacityBytes - usedBytes)),
      metadataFreeBytes: Number.POSITIVE_INFINITY,
    };
  }

  async grow(poolBytes: number): Promise<void> {
    const live = await liveIn(this.#root);
    if (poolBytes <= this.#capacityBytes && live === this.#limited) return;
    const capacityBytes = await this.#promise(poolBytes);
    if (live !== undefined) await btrfs("qgroup", "limit", String(capacityBytes), live);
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

/** One subvolume for each pool, on an operator's file system. No room is promised to two pools. */
export class Subvolumes implements Backing {
  readonly #root: string;
  readonly #directory: string;
  readonly #mutex = new Mutex();

  constructor(root: string) {
    this.#root = root;
    this.#directory = join(root, "revoada-pools");
  }

  async ids(): Promise<readonly string[]> {
    return existsSync(this.#directory) ? readdir(this.#directory) : [];
  }

  async refusal(poolBytes: number): Promise<string | undefined> {
    return (await this.spareBytes()) > poolBytes ? undefined : lacksRoom(poolBytes, this.#root);
  }

  create(id: string, poolBytes: number): Promise<void> {
    const pool = join(this.#directory, id);
    return this.#mutex.run(async () => {
      await this.#requireRoom(poolBytes, 0);
      // The operator's mount may honour the devices and setuid programs in a volume.
      await mkdir(this.#directory, { recursive: true, mode: 0o700 });
      await btrfs("quota", "enable", this.#root);
      await btrfs("subvolume", "create", pool);
      await btrfs("qgroup", "limit", String(poolBytes), pool);
    });
  }

  async mount(id: string, target: string): Promise<void> {
    await run("mount", "--options", `bind,${mountFlags}`, join(this.#directory, id), target);
  }

  async spaceOf(_id: string, target: string): Promise<PoolSpace> {
    const promise = (poolBytes: number): Promise<number> => this.#mutex.run(() => this.#promise(target, poolBytes));
    return new SubvolumeSpace(target, await spaceMeter(target), promise);
  }

  remove(id: string): Promise<void> {
    return deleteTree(join(this.#directory, id));
  }

  /** Raises the recorded size of a pool, and resolves with it. A pool of release 0.4.0 has none, and gets its first one unchecked. */
  async #promise(pool: string, poolBytes: number): Promise<number> {
    const { limitBytes } = await quotaOf(pool);
    if (limitBytes >= poolBytes) return limitBytes;
    if (limitBytes > 0) await this.#requireRoom(poolBytes, limitBytes);
    await btrfs("qgroup", "limit", String(poolBytes), pool);
    return poolBytes;
  }

  async #requireRoom(poolBytes: number, promisedBytes: number): Promise<void> {
    if ((await this.spareBytes()) <= poolBytes - promisedBytes)
      throw new VolumeError("VOLUME_REFUSED", lacksRoom(poolBytes, this.#root));
  }

  /** The free space that no pool may still take. */
  async spareBytes(): Promise<number> {
    let spareBytes = await freeBytesAt(this.#root);
    for (const id of await this.ids()) {
      const pool = join(this.#directory, id);
      spareBytes -= Math.max(0, (await quotaOf(pool)).limitBytes - (await usedBytesOf(pool)));
    }
    return spareBytes;
  }
}
