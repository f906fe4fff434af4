/**
 * Room in a pool that its program cannot take. A pool must save its state and take a snapshot before a pod can mount it, also when it is full.
 *
 * Btrfs keeps data and metadata in separate block groups, and either can run out. So the reserve has files, and links, whose targets are metadata.
 * The links deepen the trees, which makes every copy write a third more. So they are made only once metadata could run out.
 */
import { mkdir, readdir, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ignore, Mutex, unlessMissing } from "@revoada/utils";
import { headroomBytes, mebibyte } from "../core/space.ts";
import type { OwnSpace } from "./sysfs.ts";
import { btrfs, isLackOfRoom } from "./tools.ts";

const files = Array.from({ length: 16 }, (_, index) => `file-${index}`);
const fileBytes = 128 * 1024;
/** With tree nodes of 16 KiB, a rename reserves about 3 MiB. */
const links = Array.from({ length: 1_536 }, (_, index) => `link-${index}`);
const linkTarget = "x".repeat(3_800);
/** A part is taken only while the pool has this much room for it. */
const leastRoomBytes = 8 * mebibyte;
/** Bounds the growth of a pool whose running program takes what is given up. */
const maxExtensions = 4;

export class Reserve {
  readonly #root: string;
  readonly #directory: string;
  readonly #extend: () => Promise<void>;
  readonly #mutex = new Mutex();
  #hasFiles = false;
  #hasLinks = false;
  #extensions = 0;

  /** `extend` enlarges the pool a little. It is the last resort, as for a pool that was full before it got a reserve. */
  constructor(root: string, extend: () => Promise<void>) {
    this.#root = root;
    this.#directory = join(root, "reserve");
    this.#extend = extend;
  }

  /** Takes the parts that are due, as far as there is room for them. */
  async keep({ capacityBytes, freeBytes, metadataFreeBytes }: OwnSpace): Promise<void> {
    if (metadataFreeBytes <= leastRoomBytes) return;
    if (!this.#hasFiles && freeBytes > leastRoomBytes) await this.#mutex.run(() => this.#takeFiles());
    const mayRunOut = metadataFreeBytes < Math.min(headroomBytes, capacityBytes / 3);
    if (!this.#hasLinks && mayRunOut) await this.#mutex.run(() => this.#takeLinks());
  }

  /** Repeats work that fails for lack of room with more and more of the reserve, and takes that back before a program can. */
  async spendOn<Result>(work: () => Promise<Result>): Promise<Result> {
    try {
      return await work();
    } catch (error) {
      if (!isLackOfRoom(error)) throw error;
      return this.#mutex.run(async () => {
        try {
          return await this.#repeat(work, error);
        } finally {
          await this.#takeFiles();
          await this.#takeLinks();
        }
      });
    }
  }

  async #repeat<Result>(work: () => Promise<Result>, first: unknown): Promise<Result> {
    const extend = async (): Promise<void> => {
      if (this.#extensions >= maxExtensions) throw first;
      await this.#extend();
      this.#extensions += 1;
    };
    for (const makeRoom of [() => this.#giveUp(files), () => this.#giveUp(links), extend, extend]) {
      await makeRoom();
      try {
        return await work();
      } catch (error) {
        if (!isLackOfRoom(error)) throw error;
      }
    }
    throw first;
  }

  async #giveUp(names: readonly string[]): Promise<void> {
    this.#hasFiles = false;
    this.#hasLinks = false;
    for (const name of names) await rm(join(this.#directory, name), { force: true });
    await btrfs("filesystem", "sync", this.#root);
  }

  async #takeFiles(): Promise<void> {
    this.#hasFiles = await this.#fill(files, (path) => writeFile(path, Buffer.alloc(fileBytes)));
    // Pending writes would be taken for the program's, and cause needless snapshots and points.
    await btrfs("filesystem", "sync", this.#root);
  }

  async #takeLinks(): Promise<void> {
    this.#hasLinks = await this.#fill(links, (path) => symlink(linkTarget, path));
  }

  /** False if there was no room for all. */
  async #fill(names: readonly string[], make: (path: string) => Promise<void>): Promise<boolean> {
    await mkdir(this.#directory).catch(ignore("it exists, or its first file fails too"));
    const present = new Set(await readdir(this.#directory).catch(unlessMissing));
    for (const path of names.filter((name) => !present.has(name)).map((name) => join(this.#directory, name))) {
      if (await make(path).then(() => true, ignore("the rest is taken once there is room", false))) continue;
      await rm(path, { force: true });
      return false;
    }
    return true;
  }
}
