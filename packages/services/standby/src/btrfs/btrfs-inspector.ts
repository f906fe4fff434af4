/** Works in subvolumes `scratch-…` in the root of a pool. */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { lstat, mkdir, readdir, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Clock } from "@revoada/fabric";
import { freeBytesAt } from "@revoada/fabric/node";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { ignore, Mutex, unlessAborted, unlessMissing } from "@revoada/utils";
import { leastRoomBytes } from "../core/space.ts";
import type { Clone, FileDigest, Inspector, ScrubResult } from "../node/inspector.ts";
import { Pacer } from "../node/pacer.ts";
import type { Pool } from "../node/pool.ts";
import { attributeDigests } from "./attribute-digests.ts";
import { fileDigests } from "./file-digests.ts";
import { countErrors, fileSystemAt, limitScrubs, scrub } from "./scrub.ts";
import { receiveStream } from "./streams.ts";
import { btrfs, deleteTree, isSubvolume, rawPath, startFilter } from "./tools.ts";

const scratchPrefix = "scratch-";

/** What the pools of a node share. */
interface Limits {
  readonly bytesPerSecond: number;
  readonly reading: Pacer;
  readonly scrubbing: Mutex;
}

interface Scratch extends AsyncDisposable {
  readonly path: string;
}

class BtrfsInspector implements Inspector {
  readonly #pool: Pool;
  readonly #root: string;
  readonly #limits: Limits;
  /** The pool is a subvolume of an operator's file system. */
  readonly #isShared: boolean;
  readonly #scratches = new Set<string>();
  #uuid: string | undefined;

  constructor(pool: Pool, limits: Limits) {
    this.#pool = pool;
    this.#root = dirname(pool.pathOf(0));
    this.#limits = limits;
    this.#isShared = !existsSync(`${this.#root}.img`);
  }

  async errors(): ReturnType<Inspector["errors"]> {
    return { count: await countErrors(this.#root, await this.#fileSystem()), isShared: this.#isShared };
  }

  async scrub(signal: AbortSignal): Promise<ScrubResult | undefined> {
    const { bytesPerSecond, scrubbing } = this.#limits;
    const uuid = await this.#fileSystem();
    if (this.#isShared || uuid === undefined || !(await limitScrubs(uuid, bytesPerSecond))) return undefined;
    // A scrub sees only what is committed.
    await btrfs("filesystem", "sync", this.#root).catch(ignore("damage may have made the pool read-only"));
    const result = scrubbing.run(() => scrub(this.#root, uuid, signal));
    return unlessAborted(result, signal);
  }

  async clone(source: Parameters<Inspector["clone"]>[0]): Promise<Clone> {
    const from = "live" in source ? this.#pool.pathOf(source.live) : join(this.#root, "copies", source.snapshot);
    await requireSubvolume(from);
    // A read-only clone would inherit the received UUID, and `btrfs receive` could take it for the parent of a stream.
    const scratch = await this.#scratch("snapshot", from);
    return {
      digests: (signal) => this.#digests(scratch.path, signal),
      setAside: (name, paths) =>
        paths === "all" ? this.#setAside(scratch, name) : this.#setFilesAside(scratch, name, paths),
      [Symbol.asyncDispose]: () => scratch[Symbol.asyncDispose](),
    };
  }

  async receiveAgain(...[snapshot, chunks, commit, signal]: Parameters<Inspector["receiveAgain"]>): Promise<void> {
    const check = async (): Promise<void> => {
      if ((await freeBytesAt(this.#root)) < leastRoomBytes)
        throw new VolumeError("VOLUME_COPY_FAILED", "its pool lacks room for a second copy");
    };
    await check();
    await using scratch = await this.#scratch("create");
    const received = join(scratch.path, snapshot);
    const target = join(this.#root, "copies", snapshot);
    await receiveStream(scratch.path, chunks, { signal, check });
    await requireSubvolume(received);
    await commit(async () => {
      if (existsSync(target)) await deleteTree(target);
      // A read-only subvolume cannot move to another directory. Its read-only snapshot serves as a parent just as well.
      await btrfs("subvolume", "snapshot", "-r", received, target);
      await deleteTree(received);
    });
  }

  async sweep(): Promise<void> {
    for (const name of await readdir(this.#root)) {
      const path = join(this.#root, name);
      if (name.startsWith(scratchPrefix) && !this.#scratches.has(path)) await deleteTree(path);
    }
  }

  async *#digests(clone: string, signal: AbortSignal): AsyncGenerator<FileDigest, void> {
    const attributes = await attributeDigests(clone, signal).catch(
      ignore("damage must not keep the files from being read, and the outcome says what was compared"),
    );
    yield* fileDigests(clone, attributes, async (bytes) => {
      signal.throwIfAborted();
      await this.#limits.reading.take(bytes, signal);
    });
  }

  async #fileSystem(): Promise<string | undefined> {
    this.#uuid ??= await fileSystemAt(this.#root);
    return this.#uuid;
  }

  /** `words` are those of the `btrfs subvolume` command that makes it. */
  async #scratch(...words: readonly string[]): Promise<Scratch> {
    const path = join(this.#root, scratchPrefix + randomUUID());
    const remove = async (): Promise<void> => {
      if (existsSync(path)) await deleteTree(path).catch(ignore("the next sweep deletes it, or reports why it cannot"));
      this.#scratches.delete(path);
    };
    this.#scratches.add(path);
    try {
      await btrfs("subvolume", ...words, path);
    } catch (error) {
      await remove();
      throw error;
    }
    return { path, [Symbol.asyncDispose]: remove };
  }

  async #setFilesAside(clone: Scratch, name: string, paths: readonly string[]): Promise<void> {
    await using kept = await this.#scratch("create");
    for (const path of paths) {
      const stats = await lstat(rawPath(clone.path, path)).catch(unlessMissing);
      if (stats?.isFile() !== true) continue;
      await mkdir(rawPath(kept.path, dirname(path)), { recursive: true });
      await copyExactly(rawPath(clone.path, path), rawPath(kept.path, path));
    }
    if ((await readdir(kept.path)).length > 0) await this.#setAside(kept, name);
  }

  async #setAside({ path }: Scratch, name: string): Promise<void> {
    const target = join(this.#root, `set-aside-${name}`);
    await rename(path, target);
    await btrfs("property", "set", "-ts", target, "ro", "true");
    await btrfs("filesystem", "sync", this.#root);
  }
}

/** Arguments must be UTF-8, so `cp` gets the names from its input. */
async function copyExactly(from: Buffer, to: Buffer): Promise<void> {
  const copy = ["xargs", "--null", "cp", "--archive", "--reflink=auto", "--"];
  const { child, ended } = startFilter(copy, new AbortController().signal);
  child.stdin.end(Buffer.concat([from, Buffer.of(0), to]));
  const failure = await ended;
  if (failure !== undefined) throw failure;
}

/** A stream may have put anything at the path. */
async function requireSubvolume(path: string): Promise<void> {
  if (!(await isSubvolume(path))) throw new VolumeError("VOLUME_COPY_FAILED", `${path} is no snapshot`);
}

/** For the pools of one node. It scrubs one at a time, and all read their files within one rate. */
export function btrfsInspectors(clock: Clock, bytesPerSecond: number): (pool: Pool) => Inspector {
  const limits = { bytesPerSecond, reading: new Pacer(clock, bytesPerSecond), scrubbing: new Mutex() };
  const inspectors = new WeakMap<Pool, Inspector>();
  return (pool) => {
    const inspector = inspectors.getOrInsertComputed(pool, () => new BtrfsInspector(pool, limits));
    return inspector;
  };
}
