import { existsSync } from "node:fs";
import { readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { ignore } from "@revoada/utils";
import { replaceDurably } from "@revoada/utils/node";
import { chunkBytes, newPoolBytes, roundUp } from "../core/pool-size.ts";
import { diskBytesFor } from "../core/space.ts";
import { type Backing, mountFlags, type PoolSpace } from "./backing.ts";
import { type DiskHost, DiskWatch } from "./disk-watch.ts";
import { ElasticPool } from "./elastic-pool.ts";
import { hasAcls, withoutInheritedAcls } from "./inherited-acls.ts";
import { MountedImage } from "./mounted-image.ts";
import { sendStream } from "./streams.ts";
import { deviceAt, hasQuotas, meterAt, setChunkSize, setDiscards } from "./sysfs.ts";
import { btrfs, run, startFilter } from "./tools.ts";
import { formatImage, hasMisfit, type Misfit, type NodeSize } from "./tree-nodes.ts";

const suffix = ".img";

/** Gives the image $1 the state of the pool at $0, and the streams of its input if snapshots are named. */
const carryOver = `cd "$0"; new=$(mktemp -d "$0/next-XXXXXX"); mount -t btrfs -o loop,nodiscard,${mountFlags} "$1" "$new"; shift
  btrfs -q subvolume create "$new/copies"
  [ $# = 0 ] || btrfs -q receive "$new/copies"
  cp -p state.json "$new"; btrfs filesystem sync "$new"; umount "$new"`;

/** One file system for each pool, in a file that follows its data. */
export class ImageFiles implements Backing {
  readonly directory: string;
  readonly #disk: DiskWatch;

  constructor(directory: string, host: DiskHost) {
    this.directory = directory;
    this.#disk = new DiskWatch(directory, host);
  }

  async ids(): Promise<readonly string[]> {
    const names = await readdir(this.directory);
    return names.filter((name) => name.endsWith(suffix)).map((name) => name.slice(0, -suffix.length));
  }

  async spareBytes(): Promise<number> {
    return (await this.#disk.read()).spareBytes;
  }

  async create(id: string): Promise<void> {
    if (!existsSync(this.#fileOf(id))) await this.#build(id, newPoolBytes, "small");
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
    // The new file cannot grow while it is filled.
    const bytes = roundUp(diskBytesFor(1.25 * (await (await meterAt(target)).space()).usedBytes));
    if (bytes > (await this.spareBytes()))
      throw new VolumeError("VOLUME_REFUSED", `${this.directory} lacks room for a second pool`);
    await this.#build(id, bytes, "large", async (draft) => {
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
    for (const name of await readdir(this.directory))
      if (name.endsWith(".draft")) await rm(join(this.directory, name), { force: true });
  }

  /** `mount` reuses a loop device that still has the file, and frees its own after the last unmount. */
  async mount(id: string, target: string): Promise<void> {
    await this.release(id);
    await run("mount", "--types", "btrfs", "--options", `loop,nodiscard,${mountFlags}`, this.#fileOf(id), target);
    // It saves a second copy in the page cache.
    await run("losetup", "--direct-io=on", await deviceAt(target)).catch(ignore("not every file system can do it"));
  }

  async spaceOf(id: string, target: string): Promise<PoolSpace> {
    const known = this.#disk.get(id);
    if (known !== undefined) return known;
    const device = await deviceAt(target);
    const meter = await meterAt(target);
    await setDiscards(device, "off");
    await setChunkSize(meter.uuid, chunkBytes);
    // Release 0.4.0 limited the live files by a quota.
    if (hasQuotas(meter.uuid)) await btrfs("quota", "disable", target).catch(ignore("a damaged pool must open"));
    const pool = new ElasticPool(new MountedImage(this.#fileOf(id), target, device, meter), target, this.#disk);
    await this.release(id);
    this.#disk.add(id, pool);
    // The disk may have filled while the machine was off.
    await pool.fit();
    return pool;
  }

  /** Ends all work on a pool, before it is unmounted. */
  release(id: string): Promise<void> {
    return this.#disk.delete(id);
  }

  async remove(id: string): Promise<void> {
    await rm(this.#fileOf(id), { force: true });
  }

  #fileOf(id: string): string {
    return join(this.directory, id + suffix);
  }

  /** Only a file that this call has made is formatted. */
  async #build(id: string, bytes: number, nodes: NodeSize, fill?: (draft: string) => Promise<unknown>): Promise<void> {
    const draft = join(this.directory, `${id}.draft`);
    await writeFile(draft, "", { flag: "wx", mode: 0o600 });
    try {
      // On Btrfs, only this keeps the blocks in place.
      await run("chattr", "+C", draft).catch(ignore("other file systems refuse it"));
      await run("fallocate", "--length", String(bytes), draft);
      await formatImage(draft, nodes);
      await fill?.(draft);
      await replaceDurably(draft, this.#fileOf(id));
    } finally {
      await rm(draft, { force: true });
    }
  }
}
