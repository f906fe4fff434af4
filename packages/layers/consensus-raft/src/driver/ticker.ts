import type { Clock } from "@revoada/fabric";

/** In election timeouts: a timer that is this close may fire before the next heartbeat of an idle leader. */
const imminentShare = 0.8;

/** The replica that a {@link Ticker} drives. */
export interface TickerTarget {
  /** When the core wants its next tick. */
  wakeMs(): number;
  /** True if the next tick may end in an election, because a leader was not heard. */
  awaitsLeader?(): boolean;
  tick(): void;
  /** The process was paused for more than half an election timeout. */
  stalled(pausedMs?: number): void;
  /** Checks for clock jumps before a tick. */
  checkClocks(): void;
  needsSweep(): boolean;
  sweep(): void;
}

/**
 * Calls `tick` when the core wants it, without mistaking a busy event loop for silence of other replicas.
 *
 * Timers run before input. After a pause of the event loop the election timer can therefore fire while heartbeats wait in the socket, so
 * input is received first wherever a tick may start an election. A tick that is late by more than half an election timeout is replaced by
 * `stalled`, which restarts the timers.
 */
export class Ticker {
  readonly #clock: Clock;
  readonly #electionTimeoutMs: number;
  readonly #target: TickerTarget;
  #cancel: (() => void) | undefined;
  #dueMs = Infinity;
  #cancelSweep: (() => void) | undefined;
  #draining = false;
  #stopped = false;

  constructor(clock: Clock, electionTimeoutMs: number, target: TickerTarget) {
    this.#clock = clock;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#target = target;
  }

  /** Schedules the next tick. An earlier one usually stays scheduled. */
  arm(): void {
    if (this.#stopped) return;
    const wakeMs = this.#target.wakeMs();
    if (!this.#draining && (wakeMs < this.#dueMs || this.#isSuperseded(wakeMs))) this.#plan(wakeMs);
    this.armSweep();
  }

  /** True if the election timer is about to fire for nothing. Moving it costs less than the wake-up, unless that is done for every message. */
  #isSuperseded(wakeMs: number): boolean {
    if (wakeMs === this.#dueMs || wakeMs === Infinity || this.#target.awaitsLeader?.() !== true) return false;
    const leftMs = this.#dueMs - this.#clock.monotonicMs();
    // An overdue timer stays, because it reports the stall.
    return leftMs > 0 && leftMs < imminentShare * this.#electionTimeoutMs;
  }

  /** Schedules the next check of deadlines, or cancels it if no caller waits. */
  armSweep(): void {
    if (this.#stopped) return;
    if (!this.#target.needsSweep()) {
      this.#cancelSweep?.();
      this.#cancelSweep = undefined;
      return;
    }
    this.#cancelSweep ??= this.#clock.schedule(this.#electionTimeoutMs / 5, () => {
      this.#cancelSweep = undefined;
      this.#target.sweep();
      this.armSweep();
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel?.();
    this.#cancelSweep?.();
  }

  #plan(wakeMs: number): void {
    this.#cancel?.();
    this.#dueMs = wakeMs;
    this.#cancel = this.#clock.schedule(Math.max(0, wakeMs - this.#clock.monotonicMs()), () => this.#fire());
  }

  #fire(): void {
    this.#cancel = undefined;
    this.#target.checkClocks();
    const nowMs = this.#clock.monotonicMs();
    const lateMs = nowMs - this.#dueMs;
    this.#dueMs = Infinity;
    if (lateMs > this.#electionTimeoutMs / 2) return this.#receiveFirst(() => this.#target.stalled(lateMs));
    if (nowMs < this.#target.wakeMs()) return this.arm();
    if (this.#target.awaitsLeader?.() === true) return this.#receiveFirst(() => this.#tick());
    this.#tick();
    if (!this.#stopped) this.arm();
  }

  /** Timers may fire a fraction early, and what is due may have moved on since this one was set. */
  #tick(): void {
    if (this.#clock.monotonicMs() >= this.#target.wakeMs()) this.#target.tick();
  }

  /** Lets two turns of the event loop receive what has arrived, then calls `act`. */
  #receiveFirst(act: () => void): void {
    this.#draining = true;
    this.#clock.nextTurn(() => {
      this.#clock.nextTurn(() => {
        this.#draining = false;
        if (this.#stopped) return;
        act();
        this.arm();
      });
    });
  }
}
