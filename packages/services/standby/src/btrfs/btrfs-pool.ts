/**
 * A mounted pool has:
 *
 * - `state.json`, and `history.json` with its ledger. That is large, and changes seldom.
 * - `live-SINCE`, the files that pods use, and `draft-…` while it is being made
 * - `set-aside-SINCE`, former live files
 * - `view-NAME`, for a backup or a reader of a point
 * - `reserve`, in a pool that has a file system of its own
 * - `copies/SNAPSHOT`. Streams can change anything in `copies`, so nothing there is used unless it is a subvolume.
 */
import { randomUUID } from "node:crypto";
import { constants, existsSync } from "node:fs";
import { access, chmod, readdir, readFile, rename } from "node:fs/promises";
import { join } from "node:path";
import { freeBytesAt } from "@revoada/fabric/node";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { dayMs, fieldOf, ignore, unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { runTool } from "@revoada/utils/runtime";
import { type Ledger, parseLedger } from "../core/points.ts";
import type { Origin } from "../core/record.ts";
import { parsePoolState, type PoolState } from "../core/report.ts";
import { describeUnsendable } from "../core/unsendable.ts";
import type { Space } from "../core/space.ts";
import { badMetadata } from "../core/verification.ts";
import type { Pool, PoolContents } from "../node/pool.ts";
import { decode, encode } from "../protocol.ts";
import type { PoolSpace } from "./backing.ts";
import { compactFiles, sizeOfFiles } from "./live-files.ts";
import { Sender } from "./sender.ts";
import { receiveStream } from "./streams.ts";
import { btrfs, deleteTree, generationsOf, isDamageError, isSubvolume, run } from "./tools.ts";
import { type Misfit, misfitOf } from "./tree-nodes.ts";

const stateVersion = 1;

/** Replaces the pool with one that has large tree nodes and these snapshots. It must then be opened again. */
type Rebuild = (misfit: Misfit, snapshots: readonly string[], signal: AbortSignal) => Promise<void>;

export class BtrfsPool implements Pool {
  readonly #root: string;
  readonly #copies: string;
  readonly #space: PoolSpace;
  readonly #rebuild: Rebuild;
  readonly #sender = new Sender();
  #writtenLedger: Ledger | undefined;

  constructor(root: string, space: PoolSpace, rebuild: Rebuild) {
    this.#root = root;
    this.#copies = join(root, "copies");
    this.#space = space;
    this.#rebuild = rebuild;
  }

  async read(): Promise<PoolContents> {
    const stored = await this.#readState();
    const snapshots: string[] = [];
    let { damage } = stored;
    for (const name of stored.snapshots) {
      try {
        if (await isSubvolume(join(this.#copies, name))) snapshots.push(name);
      } catch (error) {
        // The pool must open to be repaired.
        if (!isDamageError(error)) throw error;
        damage = badMetadata;
      }
    }
    const copy = snapshots.includes(stored.copy?.snapshot ?? "") ? stored.copy : undefined;
    const live = (await this.#entries("live-")).at(-1)?.split("-").at(-1);
    return {
      state: { ...stored, snapshots, copy, damage, ledger: await this.#readLedger() },
      live: live === undefined ? undefined : Number(live),
      setAside: await this.#entries("set-aside-"),
    };
  }

  async write({ ledger, ...state }: PoolState): Promise<void> {
    const bytes = encode({ version: stateVersion, ...state });
    await this.#space.withReserve(() => writeDurably(join(this.#root, "state.json"), [bytes], { mode: 0o600 }));
    // After the state, which names the snapshot of a new point.
    if (ledger === undefined || ledger === this.#writtenLedger) return;
    await this.#space.withReserve(() =>
      writeDurably(join(this.#root, "history.json"), [encode(ledger)], { mode: 0o600 }),
    );
    this.#writtenLedger = ledger;
  }

  limit(poolBytes: number): Promise<void> {
    return this.#space.limit(poolBytes);
  }

  async space(): Promise<Space> {
    await access(this.#root, constants.W_OK);
    return this.#space.measure();
  }

  balance(): Promise<void> {
    return this.#space.balance();
  }

  async commit(): Promise<void> {
    await btrfs("filesystem", "sync", this.#root);
  }

  async createLive(
    since: number,
    { snapshot, directory }: Origin,
    signal: AbortSignal,
    write?: (directory: string) => Promise<void>,
  ): Promise<void> {
    // A received snapshot that is made writable is spoilt as the parent of later streams.
    if (snapshot !== undefined) {
      const from = await this.#snapshotPath(snapshot);
      await this.#space.withReserve(() => btrfs("subvolume", "snapshot", from, this.pathOf(since)));
      return this.#space.noteLiveFiles?.();
    }
    for (const unfinished of await this.#entries("draft-")) {
      await deleteTree(unfinished);
      await this.reclaim();
    }
    if (write !== undefined || directory !== undefined) await this.limit(Number.POSITIVE_INFINITY);
    // The `cp` of a killed daemon may still be writing to its own path.
    const draft = join(this.#root, `draft-${randomUUID()}`);
    await btrfs("subvolume", "create", draft);
    await this.#space.noteLiveFiles?.();
    if (write !== undefined) await this.#importFiles(write(draft), signal);
    else if (directory === undefined) await chmod(draft, 0o777);
    else {
      const copy = ["cp", "--archive", "--preserve=xattr", `${directory}/.`, draft];
      await this.#importFiles(runTool(copy, { signal, timeoutMs: dayMs }), signal);
    }
    await this.commit();
    await rename(draft, this.pathOf(since));
    await this.commit();
  }

  pathOf(since: number): string {
    return join(this.#root, `live-${since}`);
  }

  usedBytes(since: number, signal: AbortSignal): Promise<number> {
    return sizeOfFiles(this.pathOf(since), signal);
  }

  compact(since: number, signal: AbortSignal): AsyncIterable<number> {
    return compactFiles(this.pathOf(since), signal);
  }

  /** A snapshot ends its transaction, so a later write has a later generation. Writes in the page cache get theirs from the sync. */
  async hasChanged(since: number, snapshot: string): Promise<boolean> {
    await this.commit();
    const live = await generationsOf(this.pathOf(since));
    const { created } = await generationsOf(await this.#snapshotPath(snapshot));
    return live.changed > Math.max(live.created, created);
  }

  snapshot(since: number, name: string): Promise<void> {
    return this.#snapshotTo(since, join(this.#copies, name));
  }

  async deleteLive(since: number): Promise<void> {
    await deleteTree(this.pathOf(since));
    await this.commit();
  }

  async setAside(since: number): Promise<void> {
    let path = join(this.#root, `set-aside-${since}`);
    // A rolled-back log may give out a term twice.
    while (existsSync(path)) path += "-again";
    await this.#space.withReserve(() => rename(this.pathOf(since), path));
    await this.#space.withReserve(() => btrfs("property", "set", "-ts", path, "ro", "true"));
    await this.commit();
  }

  async discardSetAside(): Promise<void> {
    for (const path of await this.#entries("set-aside-")) await deleteTree(path);
    await this.commit();
  }

  async view(since: number, name: string, snapshot?: string): Promise<string> {
    const path = join(this.#root, `view-${name}`);
    if (snapshot === undefined) await this.#snapshotTo(since, path);
    else {
      // A reader of the snapshot itself could corrupt a stream. A clone that is read-only from the start could be taken for the parent of one.
      await btrfs("subvolume", "snapshot", await this.#snapshotPath(snapshot), path);
      await btrfs("property", "set", "-ts", path, "ro", "true");
    }
    return path;
  }

  async prune(kept: readonly string[]): Promise<void> {
    const wanted = new Set(kept.flatMap((name) => [join(this.#copies, name), join(this.#root, `view-${name}`)]));
    const copies = (await readdir(this.#copies)).map((name) => join(this.#copies, name));
    for (const path of [...copies, ...(await this.#entries("view-"))]) {
      if (!wanted.has(path)) await deleteTree(path);
    }
  }

  async reclaim(): Promise<void> {
    await this.commit();
    await run("timeout", "10", "btrfs", "subvolume", "sync", this.#root).catch(
      ignore("a deleted subvolume stays while a program has it open"),
    );
    await this.commit();
  }

  async *send(snapshot: string, parent: string | undefined, signal: AbortSignal): AsyncGenerator<Uint8Array, void> {
    yield* this.#sender.send(await this.#snapshotPath(snapshot), parent && (await this.#snapshotPath(parent)), signal);
  }

  async receive(
    snapshot: string,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    options?: { readonly isPoint: boolean },
  ): Promise<void> {
    const check = async (): Promise<void> => {
      if ((await freeBytesAt(this.#root)) < this.#space.reserveBytes)
        throw new VolumeError("VOLUME_REFUSED", "its pool is full");
    };
    await check();
    const receiving = receiveStream(this.#copies, chunks, { signal, check });
    await (options?.isPoint === true ? receiving : this.#importFiles(receiving, signal));
    await this.#snapshotPath(snapshot);
  }

  async #readState(): Promise<PoolState> {
    const file = join(this.#root, "state.json");
    if (!existsSync(file)) {
      if (!existsSync(this.#copies)) await btrfs("subvolume", "create", this.#copies);
      await this.commit();
      await this.write({ term: 0, snapshots: [] });
    }
    const stored = decode(await readFile(file));
    if (fieldOf(stored, "version") !== stateVersion)
      throw new VolumeError("VOLUME_REFUSED", `${file} was written by a later release`);
    return parsePoolState(stored, file);
  }

  /** The record has the same, so a pool whose ledger is damaged must still open. */
  async #readLedger(): Promise<Ledger | undefined> {
    const file = join(this.#root, "history.json");
    const stored = await readFile(file).catch((error: unknown) =>
      isDamageError(error) ? undefined : unlessMissing(error),
    );
    this.#writtenLedger = stored && parseLedger(decode(stored), file);
    return this.#writtenLedger;
  }

  async #snapshotTo(since: number, path: string): Promise<void> {
    const nested = /\bpath (?:.*?\blive-\d+\/)?(.*)/.exec(
      await btrfs("subvolume", "list", "-o", this.pathOf(since)),
    )?.[1];
    if (nested !== undefined)
      throw new VolumeError("VOLUME_REFUSED", describeUnsendable(Buffer.from(nested), "subvolume"));
    await this.#space.withReserve(() => btrfs("subvolume", "snapshot", "-r", this.pathOf(since), path));
  }

  async #snapshotPath(name: string): Promise<string> {
    const path = join(this.#copies, name);
    if (await isSubvolume(path)) return path;
    throw new VolumeError("VOLUME_COPY_FAILED", `${path} is no snapshot`);
  }

  /** The paths in the root whose names have this prefix, in numeric order. */
  async #entries(prefix: string): Promise<readonly string[]> {
    const names = (await readdir(this.#root)).filter((name) => name.startsWith(prefix));
    const numberOf = (name: string): number => Number.parseInt(name.slice(prefix.length), 10) || 0;
    return names.toSorted((one, other) => numberOf(one) - numberOf(other)).map((name) => join(this.#root, name));
  }

  /** Waits for a copy of files from elsewhere. If it fails for the size of the tree nodes or sectors, the next attempt finds a pool that fits. */
  async #importFiles(copying: Promise<unknown>, signal: AbortSignal): Promise<void> {
    try {
      await copying;
    } catch (error) {
      const misfit = misfitOf(error);
      if (misfit === undefined) throw error;
      const { state, live, setAside } = await this.read();
      if (live !== undefined || setAside.length > 0) {
        if (misfit === "sectors") throw error;
        const fault = "a large extended attribute or link needs a new pool: discard the writes that are set aside";
        throw new VolumeError("VOLUME_REFUSED", fault);
      }
      await this.#rebuild(misfit, state.copy === undefined ? [] : [state.copy.snapshot], signal);
      throw error;
    }
  }
}
