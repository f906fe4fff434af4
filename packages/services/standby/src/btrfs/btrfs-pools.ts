import { access, constants, mkdir, readdir, realpath, rm, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { syncDirectory } from "@revoada/fabric/node";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { ignore, unlessMissing } from "@revoada/utils";
import { mountsBelow, unmountBelow } from "@revoada/utils/runtime";
import { diskBytesFor, mebibyte } from "../core/space.ts";
import type { Pool, PoolRoom, Pools, PoolUser } from "../node/pool.ts";
import type { Backing } from "./backing.ts";
import { BtrfsPool } from "./btrfs-pool.ts";
import type { DiskHost } from "./disk-watch.ts";
import { ImageFiles } from "./image-files.ts";
import { whyNoPools } from "./machine-check.ts";
import { Subvolumes } from "./subvolumes.ts";
import { deviceAt, hasDeletedFile, setDiscards } from "./sysfs.ts";
import type { Misfit } from "./tree-nodes.ts";

export interface BtrfsOptions extends DiskHost {
  /** Gets `pools`, with their files and mount points, and `users`. */
  readonly directory: string;
  /** An operator's Btrfs directory, for new pools. */
  readonly poolDirectory?: string | undefined;
}

/** Two digits, because a record quotes the figure, and must not change with each write. */
function roughMebibytes(bytes: number): number {
  return Number((bytes / mebibyte).toPrecision(2));
}

class BtrfsPools implements Pools {
  readonly #pools: string;
  readonly #users: string;
  readonly #poolDirectory: string | undefined;
  readonly #files: ImageFiles;
  readonly #forNew: Backing;

  constructor(options: BtrfsOptions, files: ImageFiles) {
    const { directory, poolDirectory } = options;
    this.#pools = join(directory, "pools");
    this.#users = join(directory, "users");
    this.#poolDirectory = poolDirectory;
    this.#files = files;
    this.#forNew = poolDirectory === undefined ? this.#files : new Subvolumes(poolDirectory, options);
  }

  async ids(): Promise<readonly string[]> {
    return [...new Set([...(await this.#files.ids()), ...(await this.#forNew.ids())])];
  }

  async refusal(dataBytes: number): Promise<string | undefined> {
    const { obstacle, spareBytes } = await this.room();
    const poolBytes = diskBytesFor(dataBytes);
    if (obstacle !== undefined || poolBytes < spareBytes) return obstacle;
    return `${this.#forNew.directory} lacks room for a pool of ${roughMebibytes(poolBytes)} MiB (see revoada df)`;
  }

  async room(): Promise<PoolRoom> {
    const obstacle = await this.#obstacle();
    const spareBytes = obstacle === undefined ? await this.#forNew.spareBytes() : 0;
    return { spareBytes, obstacle, sharesDisk: this.#poolDirectory === undefined };
  }

  async create(id: string): Promise<void> {
    const refusal = await this.refusal(0);
    if (refusal !== undefined) throw new VolumeError("VOLUME_REFUSED", refusal);
    // The mount of a file that somebody has deleted would pass for the new pool.
    await this.close(id);
    await this.#forNew.create(id);
  }

  async open(id: string): Promise<Pool | undefined> {
    const backing = await this.#backingOf(id);
    if (backing === undefined) return undefined;
    const target = join(this.#pools, id);
    if (await this.#isReplaced(id)) await this.close(id);
    // A bind mount gets its flags in a second step, which a crash may have prevented.
    if (!(await mountsBelow(target)).some(({ path, flags }) => path === target && flags.includes("nodev"))) {
      await mkdir(target, { recursive: true });
      await backing.mount(id, target);
    }
    const rebuild = async (misfit: Misfit, snapshots: readonly string[], signal: AbortSignal): Promise<void> => {
      if (backing === this.#files) await this.#files.rebuild(id, target, misfit, snapshots, signal);
    };
    return new BtrfsPool(target, await backing.spaceOf(id, target), rebuild);
  }

  async isSound(id: string): Promise<boolean> {
    const copies = join(this.#pools, id, "copies");
    const isWritable = await access(copies, constants.W_OK).then(() => true, ignore("any error makes it unsound"));
    return isWritable === true && (await this.#backingOf(id)) !== undefined && !(await this.#isReplaced(id));
  }

  async close(id: string): Promise<void> {
    const target = join(this.#pools, id);
    await this.#files.release(id);
    if ((await this.#backingOf(id)) === this.#files) await setDiscards(await deviceAt(target), "on");
    await unmountBelow(target);
    // This also detaches its copies in the mount namespaces of pods.
    await rmdir(target).catch(unlessMissing);
  }

  async remove(id: string): Promise<void> {
    await this.close(id);
    await (await this.#backingOf(id))?.remove(id);
  }

  async users(): Promise<readonly PoolUser[]> {
    return (await readdir(this.#users)).map((name) => {
      const at = name.indexOf(".");
      return { id: name.slice(0, at), podUid: name.slice(at + 1) };
    });
  }

  /** An empty file needs no block of a full disk. It need not be synced, since no program outlasts a power cut. */
  addUser({ id, podUid }: PoolUser): Promise<void> {
    return writeFile(join(this.#users, `${id}.${podUid}`), "");
  }

  removeUser({ id, podUid }: PoolUser): Promise<void> {
    return rm(join(this.#users, `${id}.${podUid}`), { force: true });
  }

  async #obstacle(): Promise<string | undefined> {
    return process.getuid?.() === 0 ? whyNoPools(this.#poolDirectory) : "its daemon does not run as root";
  }

  /** True if the mount still shows a file that `rebuild` has replaced. */
  async #isReplaced(id: string): Promise<boolean> {
    return (await this.#backingOf(id)) === this.#files && hasDeletedFile(await deviceAt(join(this.#pools, id)));
  }

  async #backingOf(id: string): Promise<Backing | undefined> {
    for (const backing of [this.#files, this.#forNew]) if ((await backing.ids()).includes(id)) return backing;
    return undefined;
  }
}

export async function btrfsPools(options: BtrfsOptions): Promise<Pools> {
  for (const name of ["pools", "users"]) await mkdir(join(options.directory, name), { recursive: true, mode: 0o700 });
  for (const parent of [".", ".."]) await syncDirectory(join(options.directory, parent));
  const directory = await realpath(options.directory);
  const files = new ImageFiles(join(directory, "pools"), options);
  await files.removeDrafts();
  return new BtrfsPools({ ...options, directory }, files);
}
