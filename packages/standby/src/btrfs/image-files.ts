import { existsSync } from "node:fs";
import { readdir, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { diskSpaceAt, replaceDurably } from "@revoada/fabric/node";
import { mountsBelow } from "@revoada/fabric/runtime";
import { KeyedMutex } from "@revoada/fabric/util";
import { VolumeError } from "@revoada/pod-host/volumes";
import { reserveOf } from "@revoada/workload/unstable/volumes";
import { type Backing, lacksRoom, mountFlags } from "./backing.ts";
import { btrfs, run } from "./tools.ts";

const suffix = ".img";
/** A pool must not take the node to where it evicts pods. */
const reserveFactor = 2;

async function deviceAt(target: string): Promise<string> {
  return (await mountsBelow(target)).find(({ path }) => path === target)?.source ?? "";
}

/** One file system for each pool, in a file. The file has all its blocks from the start, because Btrfs turns read-only if a write to it fails. */
export class ImageFiles implements Backing {
  readonly #directory: string;
  readonly #reserveBytes: () => number | undefined;
  readonly #mutex = new KeyedMutex();
  /** By id, the size to which the file system was last resized. A crash may have come between that and the growth of its file. */
  readonly #resized = new Map<string, number>();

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

  /** Only a file that this call has made is formatted. */
  create(id: string, poolBytes: number): Promise<void> {
    const draft = join(this.#directory, "draft");
    return this.#mutex.run("", async () => {
      await rm(draft, { force: true });
      if (existsSync(this.#fileOf(id))) return;
      try {
        await writeFile(draft, "", { flag: "wx", mode: 0o600 });
        // On Btrfs, only this keeps the blocks in place. Other file systems refuse it.
        await run("chattr", "+C", draft).catch(() => undefined);
        await this.#allocate(draft, poolBytes);
        await run("mkfs.btrfs", "--quiet", "--nodiscard", "--metadata", "single", "--data", "single", draft);
        await replaceDurably(draft, this.#fileOf(id));
      } finally {
        await rm(draft, { force: true });
      }
    });
  }

  /** `mount` reuses a loop device that still has the file, and frees its own after the last unmount. */
  async mount(id: string, target: string): Promise<void> {
    await run("mount", "--types", "btrfs", "--options", `loop,nodiscard,${mountFlags}`, this.#fileOf(id), target);
    // It saves a second copy in the page cache. Not every file system can do it.
    await run("losetup", "--direct-io=on", await deviceAt(target)).catch(() => undefined);
  }

  async grow(id: string, target: string, poolBytes: number): Promise<void> {
    if ((this.#resized.get(id) ?? 0) >= poolBytes) return;
    await this.#mutex.run("", () => this.#allocate(this.#fileOf(id), poolBytes));
    await run("losetup", "--set-capacity", await deviceAt(target));
    await btrfs("filesystem", "resize", "max", target);
    this.#resized.set(id, poolBytes);
  }

  async remove(id: string): Promise<void> {
    this.#resized.delete(id);
    await rm(this.#fileOf(id), { force: true });
  }

  #fileOf(id: string): string {
    return join(this.#directory, id + suffix);
  }

  async #fits(bytes: number): Promise<boolean> {
    const { freeBytes, totalBytes } = await diskSpaceAt(this.#directory);
    return freeBytes - bytes > reserveFactor * reserveOf(totalBytes, this.#reserveBytes());
  }

  async #allocate(file: string, poolBytes: number): Promise<void> {
    const { size } = await stat(file);
    if (size >= poolBytes) return;
    if (!(await this.#fits(poolBytes - size)))
      throw new VolumeError("VOLUME_REFUSED", lacksRoom(poolBytes, this.#directory));
    await run("fallocate", "--length", String(poolBytes), file);
  }
}
