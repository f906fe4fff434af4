import { existsSync } from "node:fs";
import { readdir, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { ignore, Mutex } from "@revoada/utils";
import { diskSpaceAt, replaceDurably } from "@revoada/utils/node";
import { reserveOf } from "@revoada/workload/internal/agent";
import { headroomOf, mebibyte } from "../core/space.ts";
import { type Backing, lacksRoom, mountFlags, type PoolSpace } from "./backing.ts";
import { hasAcls, withoutInheritedAcls } from "./inherited-acls.ts";
import { canReserveBlocks } from "./machine-check.ts";
import { Reserve } from "./reserve.ts";
import { sendStream } from "./streams.ts";
import { deviceAt, setDiscards, spaceMeter } from "./sysfs.ts";
import { btrfs, run, startFilter } from "./tools.ts";
import { formatImage, hasMisfit, type Misfit, type NodeSize } from "./tree-nodes.ts";

const suffix = ".img";
/** A pool must not take the node to where it evicts pods. */
const reserveFactor = 2;
/** Enough for a block group, and for the pool's own reserve. */
const extensionBytes = 32 * mebibyte;

/** Gives the image $1 the state of the pool at $0, and the streams of its input if snapshots are named. */
const carryOver = `cd "$0"; new=$(mktemp -d "$0/next-XXXXXX"); mount -t btrfs -o loop,nodiscard,${mountFlags} "$1" "$new"; shift
  btrfs -q subvolume create "$new/copies"
  [ $# = 0 ] || btrfs -q receive "$new/copies"
  cp -p state.json "$new"; btrfs filesystem sync "$new"; umount "$new"`;

/** One file system for each pool, in a file. The file has all its blocks from the start, because Btrfs turns read-only if a write to it fails. */
export class ImageFiles implements Backing {
  readonly #directory: string;
  readonly #reserveBytes: () => number | undefined;
  readonly #mutex = new Mutex();
  #canReserve: boolean | undefined;

  constructor(directory: string, reserveBytes: () => number | undefined) {
    this.#directory = directory;
    this.#reserveBytes = reserveBytes;
  }

  async ids(): Promise<readonly string[]> {
    const names = await readdir(this.#directory);
    return names.filter((name) => name.endsWith(suffix)).map((name) => name.slice(0, -suffix.length));
  }

  async refusal(poolBytes: number): Promise<string | undefined> {
    return (await this.#fits(poolBytes)) ? undefined : lacksRoom(poolBytes, this.#directory);
  }

  async spareBytes(): Promise<number> {
    const { freeBytes, totalBytes } = await diskSpaceAt(this.#directory);
    return freeBytes - reserveFactor * reserveOf(totalBytes, this.#reserveBytes());
  }

  async create(id: string, poolBytes: number): Promise<void> {
    if (!existsSync(this.#fileOf(id))) await this.#build(id, poolBytes, "small");
  }

  /** Replaces the file of a mounted pool, if it has this misfit, with one that has large tree nodes, its state and these snapshots. */
  async rebuild(
    id: string,
    target: string,
    misfit: Misfit,
    snapshots: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const file = this.#fileOf(id);
    if (!(await hasMisfit(file, misfit))) return;
    const shell = ["unshare", "--mount", "--pid", "--kill-child", "bash", "-eo", "pipefail", "-c", carryOver];
    async function* streams(): AsyncGenerator<Uint8Array, void> {
      for (const name of snapshots) {
        const stream = sendStream(join(target, "copies", name), undefined, signal);
        yield* (await hasAcls(target)) ? withoutInheritedAcls(stream) : stream;
      }
    }
    await this.#build(id, (await stat(file)).size, "large", async (draft) => {
      const { child, ended } = startFilter([...shell, target, draft, ...snapshots], signal);
      child.stdout.resume();
      const [fed] = await Promise.allSettled([pipeline(streams, child.stdin)]);
      const failure = await ended;
      if (failure !== undefined) throw failure;
      if (fed.status === "rejected") throw fed.reason;
    });
  }

  /** Deletes the files that a killed daemon has not finished. */
  async removeDrafts(): Promise<void> {
    for (const name of await readdir(this.#directory))
      if (name.endsWith(".draft")) await rm(join(this.#directory, name), { force: true });
  }

  /** `mount` reuses a loop device that still has the file, and frees its own after the last unmount. */
  async mount(id: string, target: string): Promise<void> {
    await run("mount", "--types", "btrfs", "--options", `loop,nodiscard,${mountFlags}`, this.#fileOf(id), target);
    // It saves a second copy in the page cache.
    await run("losetup", "--direct-io=on", await deviceAt(target)).catch(ignore("not every file system can do it"));
  }

  async spaceOf(id: string, target: string): Promise<PoolSpace> {
    const file = this.#fileOf(id);
    const device = await deviceAt(target);
    await setDiscards(device, "off");
    const measure = await spaceMeter(target);
    // Btrfs refuses a resize during another, or during a balance.
    const exclusive = new Mutex();
    let mayHaveQuotas = true;
    const resize = async (): Promise<void> => {
      await run("losetup", "--set-capacity", device);
      await btrfs("filesystem", "resize", "max", target);
    };
    const reserve = new Reserve(target, () => this.#extend(file).then(() => exclusive.run(resize)));
    const grow = async (poolBytes: number): Promise<void> => {
      // Release 0.4.0 limited the live files by a quota.
      if (mayHaveQuotas) await btrfs("quota", "disable", target);
      mayHaveQuotas = false;
      await this.#allocate(file, poolBytes);
      if ((await diskSpaceAt(target)).totalBytes < poolBytes) await resize();
    };
    const balance = async (): Promise<void> => {
      // Empty block groups go first, since moving data needs room for metadata.
      await btrfs("balance", "start", "-dusage=0", target);
      await btrfs("balance", "start", "-dusage=75,limit=2", target);
    };
    return {
      reserveBytes: headroomOf(0) / 2,
      measure,
      grow: async (poolBytes) => {
        await reserve.keep(await measure());
        await exclusive.run(() => grow(poolBytes));
      },
      balance: () => exclusive.run(balance),
      withReserve: (work) => reserve.spendOn(work),
    };
  }

  async remove(id: string): Promise<void> {
    await rm(this.#fileOf(id), { force: true });
  }

  #fileOf(id: string): string {
    return join(this.#directory, id + suffix);
  }

  async #fits(bytes: number): Promise<boolean> {
    return bytes < (await this.spareBytes());
  }

  /** Only a file that this call has made is formatted. */
  async #build(id: string, bytes: number, nodes: NodeSize, fill?: (draft: string) => Promise<unknown>): Promise<void> {
    const draft = join(this.#directory, `${id}.draft`);
    await writeFile(draft, "", { flag: "wx", mode: 0o600 });
    try {
      // On Btrfs, only this keeps the blocks in place.
      await run("chattr", "+C", draft).catch(ignore("other file systems refuse it"));
      await this.#allocate(draft, bytes);
      await formatImage(draft, nodes);
      await fill?.(draft);
      await replaceDurably(draft, this.#fileOf(id));
    } finally {
      await rm(draft, { force: true });
    }
  }

  /** Extends a file a little, also into the room that the node keeps free. */
  #extend(file: string): Promise<void> {
    return this.#mutex.run(async () => {
      const { size } = await stat(file);
      if ((await diskSpaceAt(this.#directory)).freeBytes < 2 * extensionBytes)
        throw new VolumeError("VOLUME_REFUSED", `its pool is full, and so is ${this.#directory}. Free 64 MiB there`);
      await run("fallocate", "--offset", String(size), "--length", String(extensionBytes), file);
    });
  }

  /** Extends a file, and fills its holes. */
  #allocate(file: string, leastBytes: number): Promise<void> {
    return this.#mutex.run(async () => {
      const { size, blocks } = await stat(file);
      const poolBytes = Math.max(size, leastBytes);
      const holeBytes = Math.max(0, size - 512 * blocks);
      if (holeBytes > 0) this.#canReserve ??= await canReserveBlocks(this.#directory);
      const missingBytes = poolBytes - size + (this.#canReserve === false ? 0 : holeBytes);
      if (missingBytes === 0) return;
      if (!(await this.#fits(missingBytes)))
        throw new VolumeError("VOLUME_REFUSED", lacksRoom(poolBytes, this.#directory));
      await run("fallocate", "--length", String(poolBytes), file);
    });
  }
}
