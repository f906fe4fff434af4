import type { NodeId } from "../ids.ts";
import type { DutyChain } from "./archive.ts";
import type { Catalog } from "./catalog.ts";
import type { Clock } from "./clock.ts";
import type { FencingToken } from "./lease.ts";
import type { Logger, Metrics } from "./logger.ts";

/** `everywhere-on-masters`: every active master runs it. `singleton`: one active master does, the one that holds its lease. */
export type DutyKind = "everywhere-on-masters" | "singleton";

/**
 * The catalog as a duty may use it.
 *
 * For a singleton, `txn` and `compact` carry the fence of its lease. Once another node may hold the duty, they reject with `CATALOG_FENCED`, or with
 * `DUTY_LOST` if this node knows already; nothing was written then.
 */
export type DutyCatalog = Pick<
  Catalog,
  "revision" | "compactedRevision" | "get" | "range" | "watch" | "counts" | "txn" | "compact" | "trimHistory"
>;

/** The context of a running duty. */
export interface DutyContext {
  readonly duty: string;
  readonly node: NodeId;
  /** The token of the lease that this run holds; absent if the duty is no singleton. */
  readonly token?: FencingToken;
  readonly catalog: DutyCatalog;
  /** The chain of formation changes; absent if there is none. */
  readonly chain?: DutyChain;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /**
   * Aborts when the duty must stop: the role is gone, the node stops, or the lease is lost or uncertain. For a singleton that happens before another
   * node may take the lease, unless the process was suspended.
   */
  readonly signal: AbortSignal;
  /**
   * True while the duty is held by the present clock. Check it right before an effect that no fence protects, such as a call to another system: after
   * a pause of the process the signal may not have aborted yet.
   */
  isHeld(): boolean;
}

/** Work that the masters of a cluster do: everywhere, or on one of them at a time. */
export interface Duty {
  /** 1–63 of a–z, 0–9, `.` and `-`, a letter first; third parties begin with a name of their own and a dot. */
  readonly name: string;
  readonly kind: DutyKind;
  /**
   * Lets another node take a singleton as soon as its holder is evicted, without waiting for the lease. Only for duties whose effects are all fenced:
   * `isHeld` may still be true on the evicted node.
   */
  readonly revokeOnEviction?: boolean;
  /**
   * Starts the work and resolves with the function that stops it. Called for each run, never twice at once. A rejection is logged, and the duty is
   * retried later; a singleton releases its lease first, so that another node may try.
   */
  start(context: DutyContext): Promise<AsyncDisposable>;
}
