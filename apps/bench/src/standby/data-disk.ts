import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, mkdir, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { copyLogs } from "../torture/scratch.ts";
import type { Server } from "../volumes/server.ts";
import { cutOffImage, releaseImage } from "./pools.ts";

const run = promisify(execFile);

/** The image is sparse, so it takes of the host's disk only what is written. */
const size = "6G";

/** A small disk with the data directory of one machine. The host mounts it, since that is where the campaigns look at the pools. */
export class DataDisk implements AsyncDisposable {
  readonly #image: string;
  readonly #directory: string;
  readonly #filler: string;
  #isMounted = false;

  constructor({ directory, dataDirectory }: Server) {
    this.#image = join(directory, "disk.img");
    this.#directory = dataDirectory;
    this.#filler = join(dataDirectory, "films");
  }

  /** Before the machine boots. */
  async mount(): Promise<void> {
    if (this.#isMounted) return;
    if (!existsSync(this.#image))
      await run("mkfs.ext4", ["-q", "-m", "0", "-E", "assume_storage_prezeroed=1", this.#image, size]);
    await mkdir(this.#directory);
    await run("mount", ["-o", "loop", this.#image, this.#directory]);
    this.#isMounted = true;
    await rm(join(this.#directory, "lost+found"), { recursive: true, force: true });
    await chmod(this.#directory, 0o700);
  }

  /** Drops what was not synced. The machine must be off, and its pools released. */
  async cutPower(): Promise<void> {
    await cutOffImage(this.#image);
    await this.#unmount();
  }

  /** Takes all free blocks at once, as another program might. */
  async fill(): Promise<void> {
    // fallocate keeps what it has got when the room runs out.
    await run("sh", ["-c", `! fallocate --length ${size} "$0"`, this.#filler]);
  }

  async free(): Promise<void> {
    await rm(this.#filler, { force: true });
  }

  /** Keeps the logs of the programs. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#isMounted) return;
    await copyLogs(join(this.#directory, "pods"), `${this.#directory}-logs`).finally(() => this.#unmount());
  }

  async #unmount(): Promise<void> {
    await run("umount", ["--lazy", this.#directory]);
    this.#isMounted = false;
    // This also detaches it in the other machines, which have inherited the mount.
    await rmdir(this.#directory);
    await releaseImage(this.#image);
  }
}
