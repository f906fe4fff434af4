import { open, readFile, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Logger } from "@revoada/fabric";
import type { ClusterLayers } from "@revoada/formation";
import { ignore } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { DataUnavailableError } from "../errors.ts";
import type { DataPaths } from "./paths.ts";

const stampName = "stamp";
const rolledBack = "rolled back\n";

/** Makes the node's next start skip the revisions that clients may have seen. Call it before anything is dropped, with the directory's lock. */
export async function markRolledBack({ directory }: DataPaths): Promise<void> {
  const path = join(directory, stampName);
  try {
    await writeDurably(path, [Buffer.from(rolledBack)], { mode: 0o644 });
  } catch (error) {
    throw new DataUnavailableError(path, "write", error);
  }
}

/** What a copy of a file cannot take along. Inode numbers come second, since they are reused, and some file systems make them up at each mount. */
async function birthOf(path: string): Promise<bigint> {
  const { birthtimeNs, ino } = await stat(path, { bigint: true });
  return birthtimeNs || ino;
}

/**
 * Tells a data directory from a copy of it. The file `stamp` records its own birth and that of the log's folder.
 *
 * It is made anew at each start and stop, so that an older one does not fit even if it is written over the present one.
 */
export class Stamp implements AsyncDisposable {
  /** Defined while revisions remain to be skipped. */
  rollback: ClusterLayers["rollback"];
  readonly #path: string;
  readonly #log: string;
  readonly #logger: Logger;
  #writing: Promise<void> = Promise.resolve();

  constructor({ directory, walName }: DataPaths, logger: Logger) {
    this.#path = join(directory, stampName);
    this.#log = join(directory, walName);
    this.#logger = logger;
  }

  /** Sets {@link rollback}. A directory of an earlier release has no stamp, and counts as the original. */
  async check(isFounding: boolean): Promise<void> {
    // The cause of an unreadable stamp may have been a copy too.
    const found = await readFile(this.#path, "utf8").catch(({ code }: NodeJS.ErrnoException) =>
      code === "ENOENT" ? undefined : "",
    );
    if (isFounding || found === undefined || found === (await this.#textOf(this.#path))) this.#renew();
    else this.rollback = { isCertain: found === rolledBack, onSettled: () => this.#renew() };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.rollback === undefined) this.#renew();
    await this.#writing;
  }

  async #textOf(file: string): Promise<string> {
    // A log of another layer may have no folder yet.
    return `${await birthOf(file)} ${await birthOf(this.#log).catch(ignore("the log may have no folder", 0))}\n`;
  }

  /** A failure, as on a full disk, leaves the former stamp. At worst the next start skips again. */
  #renew(): void {
    this.rollback = undefined;
    this.#writing = this.#writing
      .then(() => this.#write())
      .catch((error: unknown) => this.#logger.warn("failed to stamp the data directory", { error }));
  }

  async #write(): Promise<void> {
    const temporary = `${this.#path}.tmp`;
    try {
      await using file = await open(temporary, "w", 0o600);
      const text = await this.#textOf(temporary);
      await file.writeFile(text);
      await file.sync();
      await rename(temporary, this.#path);
      // Without `statx`, Node reports the last change as the birth, and every start would look like that of a copy.
      if (text !== (await this.#textOf(this.#path))) await rm(this.#path);
    } finally {
      await rm(temporary, { force: true });
    }
  }
}
