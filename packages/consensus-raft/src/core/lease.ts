import { quorumValue } from "./configuration.ts";
import type { CoreState } from "./state.ts";

/**
 * Tracks the send times of heartbeat rounds, for lease reads.
 *
 * A voter that hears a leader grants no vote for one election timeout T. So for T minus a clock drift margin after
 * *sending* a round that a quorum answered, no other leader can exist. The arrival time of responses is irrelevant,
 * because they may be delayed arbitrarily.
 */
export class Lease {
  readonly durationMs: number;
  /** TimeoutNow was sent. It overrides the lease and may arrive at any time in this term. */
  isTransferred = false;
  /** Earlier rounds are invalid. */
  #floor = 0;
  #first = 1;
  #sentMs: number[] = [];

  constructor(durationMs: number) {
    this.durationMs = durationMs;
  }

  /** Records the send time of the next round. */
  begin(round: number, nowMs: number): void {
    if (this.#sentMs.length === 0) this.#first = round;
    this.#sentMs.push(nowMs);
    let stale = 0;
    while (stale < this.#sentMs.length && nowMs - (this.#sentMs[stale] as number) >= this.durationMs) stale += 1;
    // Dropped in batches: under many reads a round begins with every answer.
    if (stale < 64 && stale < this.#sentMs.length) return;
    this.#sentMs.splice(0, stale);
    this.#first += stale;
  }

  /** When `round` was sent; -Infinity if that is too long ago, or was made void. */
  sentMs(round: number): number {
    return round < this.#floor ? -Infinity : (this.#sentMs[round - this.#first] ?? -Infinity);
  }

  /** Only rounds after `round` count from now on. */
  voidUpTo(round: number): void {
    this.#floor = round + 1;
  }
}

/** True while no other leader can exist, so that reads need no round. */
export function holdsLease(core: CoreState): boolean {
  const { lease, configuration, nowMs } = core;
  if (lease === undefined || configuration === undefined || !core.isLeader) return false;
  // Before an entry of the own term has committed, the commit index may lag (etcd#7331).
  if (lease.isTransferred || core.transfer !== undefined || core.commitIndex < core.termStartIndex) return false;
  const sinceMs = quorumValue(configuration, (voter) => {
    if (voter.id === core.self.id) return voter.storeId === core.self.storeId ? nowMs : -Infinity;
    const peer = core.progress.get(voter.id);
    return peer === undefined || peer.storeId !== voter.storeId || peer.corrupt ? -Infinity : peer.confirmedMs;
  });
  return nowMs - sinceMs < lease.durationMs;
}

/** Invalidates the lease until a new round is confirmed. */
export function voidLease(core: CoreState): void {
  if (core.lease === undefined) return;
  core.lease.voidUpTo(core.round);
  for (const peer of core.progress.values()) peer.confirmedMs = -Infinity;
}
