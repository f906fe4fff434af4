import type { LeaseId } from "@revoada/fabric";
import type { ByteSource } from "@revoada/utils";

/** The room of a node for the pools of standby volumes. */
export interface PoolRoom {
  /** What all new pools together may take. */
  readonly spareBytes: number;
  /** They take it from the disk that has the local volumes. */
  readonly sharesDisk: boolean;
  /** Why it can make none. */
  readonly obstacle?: string | undefined;
}

/** A pool that a restore needs. */
export interface PoolOrder {
  readonly claim: { readonly namespace: string; readonly name: string };
  readonly node: string;
  /** Its limit. */
  readonly sizeBytes: number;
  readonly className: string;
  /** Those of the class. */
  readonly parameters: Readonly<Record<string, string>>;
  /** The pool is deleted some time after this lease has ended, unless a PersistentVolume names it. */
  readonly lease: LeaseId;
}

/** A pool that a restore has filled. */
export interface FilledPool {
  readonly id: string;
  /** The pool that it replaces. */
  readonly formerId: string | undefined;
  readonly dataBytes: number;
}

/** Makes the pools of standby volumes before a restore commits. `room` and `fill` work on the node that gets a pool, the others on the master. */
export interface RestoredPools {
  /** The disk space of a new pool with this much data. */
  bytesFor(dataBytes: number): number;
  room(): Promise<PoolRoom>;
  /** Unpacks a tar archive into a recorded pool, or leaves it empty. Resolves with false if it needs the archive once more. */
  fill(id: string, archive: ByteSource | undefined, signal: AbortSignal): Promise<boolean>;
  /** Resolves with the id of a new pool. */
  record(order: PoolOrder, signal: AbortSignal): Promise<string>;
  /** Copies a filled pool, by preference to the nodes that have the former one. Resolves with the reason if no standby can be had. */
  replicate(pool: FilledPool, signal: AbortSignal): Promise<string | undefined>;
  /** Deletes the recorded pools that no PersistentVolume names. The caller holds the cluster's lock. */
  sweep(signal: AbortSignal): Promise<void>;
  /** All recorded pools, each with its claim as `namespace/name`, and its primary. */
  list(
    signal: AbortSignal,
  ): Promise<
    readonly { readonly id: string; readonly name: string; readonly node: string; readonly isReplaced: boolean }[]
  >;
  /** Deletes a pool that a restore has replaced. Resolves with false if it is in use, or may hold writes that a failover left behind. */
  deleteReplaced(id: string, signal: AbortSignal): Promise<boolean>;
}
