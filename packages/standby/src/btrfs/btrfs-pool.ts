/**
 * A mounted pool has:
 *
 * - `state.json`
 * - `live-SINCE`, the files that pods use, and `draft-…` while it is being made
 * - `set-aside-SINCE`, former live files
 * - `view-NAME`, for a backup
 * - `copies/SNAPSHOT`. Streams can change anything in `copies`, so nothing there is used unless it is a subvolume.
 */
import { randomUUID } from "node:crypto";
import { constants, existsSync } from "node:fs";
import { access, chmod, readdir, readFile, rename } from "node:fs/promises";
import { join } from "node:path";
import { diskSpaceAt, freeBytesAt, writeDurably } from "@revoada/fabric/node";
import { runTool } from "@revoada/fabric/runtime";
import { dayMs, fieldOf } from "@revoada/fabric/util";
import { VolumeError } from "@revoada/pod-host/volumes";
import type { Origin } from "../core/record.ts";
import { parsePoolState, type PoolState } from "../core/report.ts";
import type { Pool, PoolContents } from "../node/pool.ts";
import { decode, encode } from "../protocol.ts";
import { headroomOf, poolBytesFor } from "./backing.ts";
import { receiveStream, sendStream } from "./streams.ts";
import { btrfs, deleteTree, generationsOf, isSubvolume, run } from "./tools.ts";

const stateVersion = 1;
/** Before Linux 6.11, each deleted subvolume leaves its quota group behind. */
const deletionsPerSweep = 100;

export class BtrfsPool implements Pool {
  readonly #root: string;
  readonly #copies: string;
  readonly #growTo: (poolBytes: number) => Promise<void>;
  /** The room that a stream must leave. */
  readonly #reserveBytes: number;
  #deletions = 0;

  constructor(root: string, growTo: (poolBytes: number) => Promise<void>, reserveBytes: number) {
    this.#root = root;
    this.#copies = join(root, "copies");
    this.#growTo = growTo;
    this.#reserveBytes = reserveBytes;
  }

  async read(): Promise<PoolContents> {
    const stored = await this.#readState();
    const snapshots: string[] = [];
    for (const name of stored.snapshots) if (await isSubvolume(join(this.#copies, name))) snapshots.push(name);
    const copy = snapshots.includes(stored.copy?.snapshot ?? "") ? stored.copy : undefined;
    const live = (await this.#entries("live-")).at(-1)?.split("-").at(-1);
    return {
      state: { ...stored, snapshots, copy },
      live: live === undefined ? undefined : Number(live),
      setAside: await this.#entries("set-aside-"),
    };
  }

  async write(state: PoolState): Promise<void> {
    await writeDurably(join(this.#root, "state.json"), [encode({ version: stateVersion, ...state })], { mode: 0o600 });
  }

  /** What was set aside shares most blocks with the volume at first, so it gets room only as it needs it, and if there is some. */
  async grow(sizeBytes: number): Promise<void> {
    const leastBytes = poolBytesFor(sizeBytes);
    await this.#growTo(leastBytes);
    const mostBytes = leastBytes + sizeBytes * (await this.#entries("set-aside-")).length;
    const { freeBytes, totalBytes } = await diskSpaceAt(this.#root);
    if (mostBytes === leastBytes || freeBytes > sizeBytes + headroomOf(sizeBytes)) return;
    await this.#growTo(Math.min(mostBytes, totalBytes + sizeBytes)).catch(() => undefined);
  }

  async isShort(sizeBytes: number): Promise<boolean> {
    await access(this.#root, constants.W_OK);
    return (await freeBytesAt(this.#root)) < headroomOf(sizeBytes);
  }

  async createLive(since: number, { snapshot, directory }: Origin, signal: AbortSignal): Promise<void> {
    // A received snapshot that is made writable is spoilt as the parent of later streams.
    if (snapshot !== undefined) {
      await btrfs("subvolume", "snapshot", await this.#snapshotPath(snapshot), this.pathOf(since));
      return;
    }
    for (const unfinished of await this.#entries("draft-")) {
      await deleteTree(unfinished);
      await this.reclaim();
    }
    // The `cp` of a killed daemon may still be writing to its own path.
    const draft = join(this.#root, `draft-${randomUUID()}`);
    await btrfs("subvolume", "create", draft);
    if (directory === undefined) await chmod(draft, 0o777);
    else await runTool(["cp", "--archive", "--preserve=xattr", `${directory}/.`, draft], { signal, timeoutMs: dayMs });
    await this.#sync();
    await rename(draft, this.pathOf(since));
    await this.#sync();
  }

  pathOf(since: number): string {
    return join(this.#root, `live-${since}`);
  }

  async limit(since: number, sizeBytes: number): Promise<void> {
    await btrfs("qgroup", "limit", String(sizeBytes), this.pathOf(since));
  }

  async usedBytes(since: number): Promise<number> {
    const table = await btrfs("qgroup", "show", "--raw", "-f", this.pathOf(since));
    return Number(/^0\/\d+\s+(\d+)/m.exec(table)?.[1] ?? 0);
  }

  /** A snapshot ends its transaction, so a later write has a later generation. Writes in the page cache get theirs from the sync. */
  async hasChanged(since: number, snapshot: string): Promise<boolean> {
    await this.#sync();
    const live = await generationsOf(this.pathOf(since));
    const { created } = await generationsOf(await this.#snapshotPath(snapshot));
    return live.changed > Math.max(live.created, created);
  }

  snapshot(since: number, name: string): Promise<void> {
    return this.#snapshotTo(since, join(this.#copies, name));
  }

  async deleteLive(since: number): Promise<void> {
    await deleteTree(this.pathOf(since));
    await this.#sync();
  }

  async setAside(since: number): Promise<void> {
    let path = join(this.#root, `set-aside-${since}`);
    // A rolled-back log may give out a term twice.
    while (existsSync(path)) path += "-again";
    await rename(this.pathOf(since), path);
    await btrfs("property", "set", "-ts", path, "ro", "true");
    await this.#sync();
  }

  async discardSetAside(): Promise<void> {
    for (const path of await this.#entries("set-aside-")) await deleteTree(path);
    await this.#sync();
  }

  async view(since: number, name: string): Promise<string> {
    const path = join(this.#root, `view-${name}`);
    await this.#snapshotTo(since, path);
    return path;
  }

  async prune(kept: readonly string[]): Promise<void> {
    const wanted = new Set(kept.flatMap((name) => [join(this.#copies, name), join(this.#root, `view-${name}`)]));
    const copies = (await readdir(this.#copies)).map((name) => join(this.#copies, name));
    for (const path of [...copies, ...(await this.#entries("view-"))]) {
      if (wanted.has(path)) continue;
      await deleteTree(path);
      this.#deletions += 1;
      // It needs btrfs-progs 6.1, and fails for groups whose subvolume is still being cleaned.
      if (this.#deletions % deletionsPerSweep === 0)
        await btrfs("qgroup", "clear-stale", this.#root).catch(() => undefined);
    }
  }

  async reclaim(): Promise<void> {
    await this.#sync();
    // A deleted subvolume stays while a program has it open.
    await run("timeout", "10", "btrfs", "subvolume", "sync", this.#root).catch(() => undefined);
    await this.#sync();
  }

  async *send(snapshot: string, parent: string | undefined, signal: AbortSignal): AsyncGenerator<Uint8Array, void> {
    yield* sendStream(await this.#snapshotPath(snapshot), parent && (await this.#snapshotPath(parent)), signal);
  }

  async receive(snapshot: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    const check = async (): Promise<void> => {
      if ((await freeBytesAt(this.#root)) < this.#reserveBytes)
        throw new VolumeError("VOLUME_COPY_FAILED", "its pool is full");
    };
    await check();
    await receiveStream(this.#copies, chunks, { signal, check });
    await this.#snapshotPath(snapshot);
  }

  async #readState(): Promise<PoolState> {
    const file = join(this.#root, "state.json");
    if (!existsSync(file)) {
      await btrfs("quota", "enable", this.#root);
      if (!existsSync(this.#copies)) await btrfs("subvolume", "create", this.#copies);
      await this.#sync();
      await this.write({ term: 0, snapshots: [] });
    }
    const stored = decode(await readFile(file));
    if (fieldOf(stored, "version") !== stateVersion)
      throw new VolumeError("VOLUME_REFUSED", `${file} was written by a later release`);
    return parsePoolState(stored, file);
  }

  async #snapshotTo(since: number, path: string): Promise<void> {
    const nested = /\bpath (.*)/.exec(await btrfs("subvolume", "list", "-o", this.pathOf(since)))?.[1];
    if (nested !== undefined)
      throw new VolumeError("VOLUME_REFUSED", `a snapshot would leave out ${nested}, which is a subvolume of its own`);
    await btrfs("subvolume", "snapshot", "-r", this.pathOf(since), path);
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

  async #sync(): Promise<void> {
    await btrfs("filesystem", "sync", this.#root);
  }
}
