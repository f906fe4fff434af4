/**
 * The history of standby volumes, for other services.
 *
 * @packageDocumentation
 */
import { type ObjectWrite, type ResourceRef, type Revision, type ServiceKey, serviceKey } from "@revoada/fabric";
import type { ClaimName } from "@revoada/pod-host/internal/volumes";
import type { History, HistoryPoint } from "@revoada/workload/internal/objects";

/** Writes that are committed only if each expected object still has its revision, or is absent for 0. */
export interface Transaction {
  readonly expect: readonly { readonly ref: ResourceRef; readonly revision: Revision | 0 }[];
  readonly writes: readonly ObjectWrite[];
}

/** One rollback of a claim's files. */
export interface RollbackOrder {
  /** The number of a point. */
  readonly to: number;
  /** An order whose id is that of the last committed one changes nothing, so a caller can repeat it after a crash. */
  readonly id: string;
  /** Called once all is checked and the claim is held, just before its pods are stopped. */
  readonly beforeStop?: () => Promise<void>;
  /** Further writes for the commit. It is called for each attempt, after the pods have stopped and the point `undo` was taken. */
  readonly alongside?: (undo: HistoryPoint) => Promise<Transaction>;
  /** Gets each step, as a line for people. */
  readonly onStep?: (step: string) => void;
}

/** Calls work on any node that may read the whole catalog. They reject with `VOLUME_REFUSED` for a claim that keeps no history. */
export interface VolumeHistories {
  list(claim: ClaimName, signal: AbortSignal): Promise<History>;
  /** Resolves once the point is recorded, and the standbys that keep up have it. */
  take(claim: ClaimName, why: Pick<HistoryPoint, "reason" | "note">, signal: AbortSignal): Promise<HistoryPoint>;
  /** The read-only files of a point, on the primary only. The point is kept until the disposal, unless the program lacks room. */
  open(claim: ClaimName, point: number, signal: AbortSignal): Promise<AsyncDisposable & { readonly path: string }>;
  /** Rejects if a rollback to this point would be refused now. */
  checkRollback(claim: ClaimName, to: number, signal: AbortSignal): Promise<void>;
  /**
   * Stops the claim's pods, and replaces its files in one commit. Without that commit the pods start on the present files. After it, also a
   * failover gives them those of the point. Resolves with the point that undoes it. Only `RAFT_OUTCOME_UNKNOWN` leaves open whether it was committed.
   */
  rollBack(claim: ClaimName, order: RollbackOrder, signal: AbortSignal): Promise<HistoryPoint>;
}

/** Offered by the service of `standbyVolumes()`. */
export const historiesKey: ServiceKey<VolumeHistories> = serviceKey("revoada.standby-histories");
