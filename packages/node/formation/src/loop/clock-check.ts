import type { Consensus } from "@revoada/fabric";
import type { ClusterClock } from "@revoada/utils";
import type { ClockSync } from "../clocks/clock-sync.ts";
import { maxTimeMs } from "../time.ts";

/** How a node's wall clock compares with the clocks of the voters. */
export interface ClockVerdict {
  /** How far it is ahead of their median, in milliseconds; negative where it is behind, and 0 while it is trusted. */
  readonly aheadMs: number;
  /** False if it is more than five seconds off, or has just jumped: the median is used in its place. */
  readonly trusted: boolean;
}

export interface ClockCheckOptions {
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status" | "onChange">;
  readonly clock: ClusterClock;
  readonly sync: Pick<ClockSync, "isKnown" | "known">;
}

/**
 * The time that a leader stamps commands with: the cluster's, except that it never goes back. If committed time is ahead, because most clocks once
 * were, it runs at half speed until it is right again.
 */
export class ClockCheck {
  readonly #options: ClockCheckOptions;
  /** Committed time that was ahead, and the monotonic time at which that was seen. */
  #floor: { readonly atMs: number; readonly timeMs: number } | undefined;

  constructor(options: ClockCheckOptions) {
    this.#options = options;
  }

  /** Undefined until the time is known, and on a follower whose clock is right. */
  verdict(): ClockVerdict | undefined {
    const { clock, sync } = this.#options;
    const aheadMs = clock.machineAheadMs();
    return sync.isKnown() && (aheadMs !== 0 || this.#leads()) ? { aheadMs, trusted: aheadMs === 0 } : undefined;
  }

  /** False on a leader that does not know the cluster's time yet. */
  isReady(): boolean {
    return this.#options.sync.isKnown() || !this.#leads();
  }

  /** Resolves once the time is known, or this node does not lead any more. Rejects when the signal aborts. */
  async ready(signal: AbortSignal): Promise<void> {
    if (this.isReady()) return;
    const deposed = new AbortController();
    const unsubscribe = this.#options.consensus.onChange(() => {
      if (!this.#leads()) deposed.abort();
    });
    await this.#options.sync.known(AbortSignal.any([signal, deposed.signal]));
    unsubscribe();
    signal.throwIfAborted();
  }

  /** The time to decide by, milliseconds since the epoch; never before `committedMs`. */
  nowMs(committedMs: number): number {
    const { clock, sync } = this.#options;
    const atMs = clock.monotonicMs();
    const floorMs = this.#floor === undefined ? 0 : this.#floor.timeMs + (atMs - this.#floor.atMs) / 2;
    const nowMs = Math.max(sync.isKnown() ? clock.wallMs() : 0, floorMs);
    if (nowMs >= committedMs) return Math.min(Math.floor(nowMs), maxTimeMs);
    this.#floor = { atMs, timeMs: committedMs };
    return committedMs;
  }

  #leads(): boolean {
    return this.#options.consensus.status().role === "leader";
  }
}
