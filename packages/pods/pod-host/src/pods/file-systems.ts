import { access, constants, statfs } from "node:fs/promises";
import { messageOf, sleepAligned, type TaskContext } from "@revoada/utils";

/** Shorter than the wait of `watchReadiness`, so that one bad reading moves nothing. */
const pollMs = 6_000;
const hungMs = 60_000;
/** About what the start of one pod takes. */
const minFreeBytes = 2 ** 20;
const minFreeInodes = 64;

/** Why the file system of a directory takes no writes. Undefined also if the directory is missing, or hidden from this user. */
async function faultAt(path: string): Promise<string | undefined> {
  try {
    const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(path);
    const freeBytes = bsize * (process.getuid?.() === 0 ? bfree : bavail);
    // File systems without a fixed size or number of inodes report a total of 0.
    if (blocks > 0 && freeBytes < minFreeBytes) return "is full";
    if (files > 0 && ffree < minFreeInodes) return "is out of inodes";
    await access(path, constants.W_OK);
    return undefined;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "EACCES") return undefined;
    return code === "EROFS" ? "is read-only" : `fails: ${messageOf(error)}`;
  }
}

/** Watches the file systems of some directories, without writing to them. */
export class FileSystems {
  readonly #context: TaskContext;
  readonly #faults = new Map<string, string | undefined>();

  constructor(context: TaskContext) {
    this.#context = context;
  }

  /** Describes the first fault among these watched directories. */
  problem(paths: readonly string[]): string | undefined {
    const path = paths.find((one) => this.#faults.get(one) !== undefined);
    return path === undefined ? undefined : `the file system of ${path} ${this.#faults.get(path)}`;
  }

  /** Runs until the signal aborts. It makes one call at a time, so a hung mount blocks only one thread of the pool that syncs the log. */
  async watch(paths: readonly string[]): Promise<void> {
    const { clock, signal } = this.#context;
    while (!signal.aborted) {
      for (const path of paths) {
        const cancel = clock.schedule(hungMs, () => this.#faults.set(path, "does not answer"));
        this.#faults.set(path, await faultAt(path));
        cancel();
      }
      await sleepAligned(pollMs, this.#context);
    }
  }
}
