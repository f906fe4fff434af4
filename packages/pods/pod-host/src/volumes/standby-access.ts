import { type ServiceKey, serviceKey } from "@revoada/fabric";
import type { RestoredPools } from "./restored-pools.ts";
import type { ClaimName } from "./context.ts";
import type { MoveProgress, VolumeLine } from "./reports.ts";

/** How a standby volume is moved. */
export interface StandbyMoveOptions {
  /** Trusts the target's copy as a drain does, instead of reading all of it first. */
  readonly skipsVerification?: boolean;
}

/** What a pool takes of its node's disk. The amounts do not overlap. */
export interface PoolUsage {
  readonly id: string;
  /** As `namespace/name`. Absent if the cluster has no record of the pool. */
  readonly claim?: string | undefined;
  /** A pool that a restore has replaced, or that no volume uses, counts wholly as set aside. */
  readonly state: "used" | "replaced" | "unused";
  readonly dataBytes: number;
  readonly historyBytes: number;
  readonly copyBytes: number;
  readonly setAsideBytes: number;
  readonly spareBytes: number;
  /** It has writes that a failover or a repair has set aside. */
  readonly hasSetAside: boolean;
  /** False if a measurement has not ended in time. */
  readonly isMeasured: boolean;
  /** The directory of its live files. */
  readonly livePath?: string | undefined;
  /** The directory that it was filled from, which stays until a standby has the files. */
  readonly seed?: string | undefined;
}

/** What `revoada volume` and backups need from the service that keeps standby volumes. */
export interface StandbyAccess {
  /** What the catalog does not tell about the volume with this id. Needs no quorum, and answers within seconds. */
  describe(id: string): Promise<Partial<VolumeLine>>;
  /** The pools of this node. Needs no quorum, and answers within seconds. */
  poolUsage(): Promise<readonly PoolUsage[]>;
  move(claim: ClaimName, to: string, signal: AbortSignal, options?: StandbyMoveOptions): AsyncIterable<MoveProgress>;
  /** Rejects unless a node could make one more pool for the volume with this id. */
  requireRoom(id: string, node: string, signal: AbortSignal): Promise<void>;
  /** Prepares the pools of a restore. */
  restoredPools?(): Promise<RestoredPools>;
  /** A read-only directory with the present files of a volume of which this node is the primary. */
  snapshot(id: string): Promise<AsyncDisposable & { readonly path: string }>;
  /** The same for a point of a claim's history. */
  openPoint?(
    claim: ClaimName,
    point: number,
    signal: AbortSignal,
  ): Promise<AsyncDisposable & { readonly path: string }>;
}

/** Offered by `@revoada/standby`. */
export const standbyKey: ServiceKey<StandbyAccess> = serviceKey("revoada.standby");
