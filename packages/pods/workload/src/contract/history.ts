/** What a claim or an app can go back to. `@revoada/standby` keeps the files, and `@revoada/history` the objects of a Compose project. */

/**
 * Why a point was taken: by the hour, before an update, before a rollback, or on request. An `interim` one precedes a change that is no new
 * update, such as the retry of a failed one. A rollback goes there only if it is named, and it must not displace a point of another kind.
 */
export type PointReason = "schedule" | "update" | "interim" | "rollback" | "manual";

/** One instant of a history. */
export interface HistoryPoint {
  /** Rises with each point, and is never used again. */
  readonly number: number;
  readonly atMs: number;
  readonly reason: PointReason;
  /** For people, such as what an update was about to change. */
  readonly note?: string | undefined;
}

/** A rollback that has been committed. */
export interface PastRollback {
  readonly atMs: number;
  /** The number of the point that it brought back. */
  readonly to: number;
  /** The number of the point that has what it set aside. */
  readonly undo: number;
  /** In the history of a project: true if `volume rollback` has made it, which leaves the services as they are. */
  readonly isFilesOnly?: boolean | undefined;
}

/** Begins the id of each rollback that `volume rollback` orders. */
export const filesRollbackPrefix: string = "volume-";

/** The points that are kept. */
export interface History<Point extends HistoryPoint = HistoryPoint> {
  /** The oldest first. */
  readonly points: readonly Point[];
  readonly lastRollback?: PastRollback | undefined;
  /** For people, such as that points have given way. */
  readonly warnings?: readonly string[] | undefined;
}
