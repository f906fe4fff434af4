import { randomBytes } from "node:crypto";
import { open, rm, stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { Clock, Logger } from "@revoada/fabric";
import { diskReserveOf } from "@revoada/formation/internal/defaults";
import { ignore } from "@revoada/utils";
import { diskSpaceAt } from "@revoada/utils/node";

const mebibyte = 1_048_576;
const maxBallastBytes = 32 * mebibyte;
/** With this much room the file can wait, so that it does not slow the start. */
const ampleBytes = 1_024 * mebibyte;
const delayMs = 60_000;

/** A file that holds room for the day when another program fills the disk. The node deletes it then, and writes it again once there is room. */
export class Ballast implements AsyncDisposable {
  /** The size of the disk, as of the last measurement. */
  diskBytes = 0;
  readonly #path: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #dueMs: number;
  #writing: Promise<void> | undefined;
  #isStopped = false;

  constructor(path: string, clock: Clock, logger: Logger) {
    this.#path = path;
    this.#clock = clock;
    this.#logger = logger;
    this.#dueMs = clock.monotonicMs() + delayMs;
  }

  /** Resolves with the free bytes of the disk, and deletes or writes the file as they require. */
  async measure(): Promise<number> {
    const { freeBytes, totalBytes } = await diskSpaceAt(dirname(this.#path));
    // Some file systems, such as ramfs, report no size.
    if (totalBytes === 0) throw new Error("the file system reports no size");
    this.diskBytes = totalBytes;
    if (this.#writing !== undefined || this.#isStopped) return freeBytes;
    const reserveBytes = diskReserveOf(totalBytes);
    const heldBytes = (await stat(this.#path).catch(ignore("the ballast is written anew")))?.size ?? 0;
    // Together they stay below the reserve, so growth does not get this room.
    if (freeBytes < reserveBytes / 4 && heldBytes > 0) {
      await rm(this.#path, { force: true });
      this.#logger.warn("deleted the ballast file to make room", { bytes: heldBytes });
      return freeBytes + heldBytes;
    }
    const missingBytes = Math.min(maxBallastBytes, reserveBytes / 2) - heldBytes;
    const isDue = freeBytes < ampleBytes || this.#clock.monotonicMs() >= this.#dueMs;
    if (missingBytes > 0 && isDue && freeBytes > 2 * reserveBytes && !this.#isStopped)
      this.#writing = this.#append(missingBytes).finally(() => (this.#writing = undefined));
    return freeBytes;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#writing;
  }

  async #append(bytes: number): Promise<void> {
    try {
      await using file = await open(this.#path, "a", 0o600);
      // Random, because some file systems compress.
      const chunk = randomBytes(mebibyte);
      for (let written = 0; written < bytes && !this.#isStopped; written += mebibyte) {
        await file.writeFile(chunk);
        // One large sync would hold up those of the log.
        await file.datasync();
      }
    } catch (error) {
      this.#logger.debug("failed to write the ballast file", { error });
    }
  }
}
