/** What a node needs of its storage. `btrfs/` implements it. */
import type { Origin } from "../core/record.ts";
import type { PoolState } from "../core/report.ts";
import type { Space } from "../core/space.ts";

/** What an opened pool holds. */
export interface PoolContents {
  readonly state: PoolState;
  /** The `since` of the live files. */
  readonly live: number | undefined;
  /** Directories, the oldest first. */
  readonly setAside: readonly string[];
}

/** The storage of one volume on one node. Live files are named by their `since`. Every change is on the disk when its call resolves. */
export interface Pool {
  read(): Promise<PoolContents>;
  write(state: PoolState): Promise<void>;
  /** Lets the pool have this capacity, as far as its disk has room. It keeps what it holds. The call is cheap if nothing changes. */
  limit(poolBytes: number): Promise<void>;
  /** Rejects if the pool takes no writes. */
  space(): Promise<Space>;
  /** Ends the transaction, which frees the blocks that were overwritten in it. */
  commit(): Promise<void>;
  /** Makes some free space available to metadata. */
  balance(): Promise<void>;
  /** They appear whole or not at all. `write` fills the directory of an empty origin. */
  createLive(
    since: number,
    origin: Origin,
    signal: AbortSignal,
    write?: (directory: string) => Promise<void>,
  ): Promise<void>;
  pathOf(since: number): string;
  /** The size of the live files. It walks them all. */
  usedBytes(since: number, signal: AbortSignal): Promise<number>;
  /** Rewrites the live files in short steps, which frees wasted blocks, and yields the bytes of each. Only `hasChanged` sees a change. */
  compact(since: number, signal: AbortSignal): AsyncIterable<number>;
  /** False if nothing was written to the live files since `snapshot`, their last one or their origin. */
  hasChanged(since: number, snapshot: string): Promise<boolean>;
  /** Rejects if the snapshot would lack some files. */
  snapshot(since: number, name: string): Promise<void>;
  deleteLive(since: number): Promise<void>;
  setAside(since: number): Promise<void>;
  discardSetAside(): Promise<void>;
  /** Makes a read-only directory that lasts as long as `prune` keeps its name. It shows the live files, or else `snapshot`. */
  view(since: number, name: string, snapshot?: string): Promise<string>;
  /** Deletes all other snapshots and views, also unfinished ones. */
  prune(kept: readonly string[]): Promise<void>;
  /** Waits until the room of what was deleted is free. */
  reclaim(): Promise<void>;
  /**
   * One snapshot must not be sent twice at once. The kernel drops what it has sent from the page cache, and on Linux 7.3 the other stream then
   * has blocks of zeros, without an error.
   */
  send(snapshot: string, parent: string | undefined, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** The stream is not trusted. A point is not worth a new pool, which a current copy may need for its items. */
  receive(
    snapshot: string,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    options?: { readonly isPoint: boolean },
  ): Promise<void>;
}

/** A pod that has mounted a volume. */
export interface PoolUser {
  readonly id: string;
  readonly podUid: string;
}

/** What all new pools together may take. */
export interface PoolRoom {
  readonly spareBytes: number;
  /** True if they take it from the disk of the data directory. */
  readonly sharesDisk: boolean;
  /** Why none can be made. */
  readonly obstacle?: string | undefined;
}

/** The pools of a node. */
export interface Pools {
  ids(): Promise<readonly string[]>;
  /** Why a pool for this much data cannot be made. */
  refusal(dataBytes: number): Promise<string | undefined>;
  /** Absent if nothing limits them. */
  room?(): Promise<PoolRoom>;
  create(id: string): Promise<void>;
  /** Undefined if there is none. */
  open(id: string): Promise<Pool | undefined>;
  /** False if an opened pool was unmounted or deleted, or takes no more writes. */
  isSound(id: string): Promise<boolean>;
  close(id: string): Promise<void>;
  remove(id: string): Promise<void>;
  /** Users outlast the daemon, as their programs do. */
  users(): Promise<readonly PoolUser[]>;
  addUser(user: PoolUser): Promise<void>;
  removeUser(user: PoolUser): Promise<void>;
}
