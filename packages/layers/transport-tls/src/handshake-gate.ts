import type { Clock } from "@revoada/fabric";
import { HandshakeBudget, type HandshakeLimits } from "./core/handshake-budget.ts";
import type { TrafficLoad } from "./core/traffic-load.ts";

interface Waiting {
  readonly source: string;
  readonly begin: () => void;
}

/** A handshake that takes longer than this is waiting for the network, so the next one may start. */
const paceMs = 5;
/** Waits are recomputed at least this often, because the load may have dropped. */
const longestWaitMs = 100;

/**
 * Starts inbound handshakes one at a time, within the budget, round-robin by source.
 *
 * Excess connections are queued unread, because rejecting a flood only makes it reconnect sooner. The owner bounds the
 * queue's length and waiting time.
 *
 * Of one source, the newest goes first. In a long queue the oldest is about to be dropped, so it would spend the budget without earning the refund,
 * and members that reconnect together from one address would never get in.
 */
export class HandshakeGate {
  readonly #clock: Clock;
  readonly #budget: HandshakeBudget;
  readonly #load: TrafficLoad;
  /** Queues by source, in round-robin order. */
  readonly #waiting = new Map<string, Set<Waiting>>();
  #current: Waiting | undefined;
  #currentUntilMs = 0;
  #cancelWake: (() => void) | undefined;
  #turnAsked = false;

  constructor(clock: Clock, limits: HandshakeLimits, load: TrafficLoad) {
    this.#clock = clock;
    this.#load = load;
    this.#budget = new HandshakeBudget(limits, clock.monotonicMs());
  }

  /**
   * Calls `begin` when it is the source's turn, possibly at once. Call the returned function when the handshake ends or
   * is abandoned.
   */
  enter(source: string, begin: () => void): () => void {
    const waiting: Waiting = { source, begin };
    const others = this.#waiting.get(source);
    if (others === undefined) this.#waiting.set(source, new Set([waiting]));
    else others.add(waiting);
    this.#next();
    return () => this.#leave(waiting);
  }

  /** Records that a handshake from this source authenticated an admitted peer, identified with its channel. */
  admitted(source: string, who: string): void {
    this.#budget.admitted(source, who, this.#clock.monotonicMs());
  }

  /** Blocks a source after a protocol violation. */
  violated(source: string): void {
    this.#budget.violated(source, this.#clock.monotonicMs());
  }

  #leave(left: Waiting): void {
    this.#remove(left);
    if (this.#current === left) this.#current = undefined;
    if (this.#waiting.size === 0) return this.#stopWaiting();
    if (this.#turnAsked) return;
    // Yields to the event loop between handshakes.
    this.#turnAsked = true;
    this.#clock.nextTurn(() => {
      this.#turnAsked = false;
      this.#next();
    });
  }

  #next(): void {
    this.#stopWaiting();
    if (this.#turnAsked || this.#waiting.size === 0) return;
    const nowMs = this.#clock.monotonicMs();
    if (this.#current !== undefined && nowMs < this.#currentUntilMs) return this.#wakeIn(this.#currentUntilMs - nowMs);
    const share = this.#load.share(nowMs);
    let soonestMs = longestWaitMs;
    for (const [source, queue] of this.#waiting) {
      const waitMs = this.#budget.waitMs(source, nowMs, share);
      if (waitMs === 0) return this.#begin([...queue].at(-1) as Waiting, nowMs, share);
      soonestMs = Math.min(soonestMs, waitMs);
    }
    this.#wakeIn(soonestMs);
  }

  #begin(next: Waiting, nowMs: number, share: number): void {
    const { source } = next;
    this.#budget.take(source, nowMs, share);
    this.#remove(next);
    const others = this.#waiting.get(source);
    if (others !== undefined) {
      this.#waiting.delete(source);
      this.#waiting.set(source, others);
    }
    this.#current = next;
    this.#currentUntilMs = nowMs + paceMs;
    if (this.#waiting.size > 0) this.#wakeIn(paceMs);
    next.begin();
  }

  #remove(waiting: Waiting): void {
    const others = this.#waiting.get(waiting.source);
    if (others?.delete(waiting) === true && others.size === 0) this.#waiting.delete(waiting.source);
  }

  #wakeIn(ms: number): void {
    this.#cancelWake = this.#clock.schedule(Math.ceil(ms), () => {
      this.#cancelWake = undefined;
      this.#next();
    });
  }

  #stopWaiting(): void {
    this.#cancelWake?.();
    this.#cancelWake = undefined;
  }
}
