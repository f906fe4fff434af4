import type { Space } from "../core/space.ts";

/** The space of one mounted pool. */
export interface PoolSpace {
  /** The free space that a stream must leave. */
  readonly reserveBytes: number;
  measure(): Promise<Space>;
  /** See `Pool.limit`. */
  limit(poolBytes: number): Promise<void>;
  /** Moves data out of sparsely used block groups, whose room metadata can then take. */
  balance(): Promise<void>;
  /** Ends a cut that was planned for a pool without live files. */
  noteLiveFiles?(): Promise<void>;
  /** Runs a small change that must also succeed in a full pool. It may run several times. */
  withReserve<Result>(work: () => Promise<Result>): Promise<Result>;
}

/** Where the pools of a node are stored. */
export interface Backing {
  /** Names the disk in messages. */
  readonly directory: string;
  ids(): Promise<readonly string[]>;
  /** What all new pools together may take. */
  spareBytes(): Promise<number>;
  create(id: string): Promise<void>;
  mount(id: string, target: string): Promise<void>;
  spaceOf(id: string, target: string): Promise<PoolSpace>;
  /** The pool must not be mounted. */
  remove(id: string): Promise<void>;
}

/** Without `noatime`, a volume that is only read would change. */
export const mountFlags = "nodev,nosuid,noatime";
