import { type ServiceKey, serviceKey } from "@revoada/fabric";
import type { RestoredPools } from "./restored-pools.ts";
import type { ClaimName } from "./context.ts";
import type { MoveProgress, VolumeLine } from "./reports.ts";

/** How a standby volume is moved. */
export interface StandbyMoveOptions {
  /** Trusts the target's copy as a drain does, instead of reading all of it first. */
  readonly skipsVerification?: boolean;
}

/** What `revoada volume` and backups need from the service that keeps standby volumes. */
export interface StandbyAccess {
  /** What the catalog does not tell about the volume with this id. Needs no quorum, and answers within seconds. */
  describe(id: string): Promise<Partial<VolumeLine>>;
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
