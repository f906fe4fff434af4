import { InvalidValueError, type Clock } from "@revoada/fabric";
import { Timers } from "./timers.ts";

/** Callbacks of a {@link HostClock}. */
export interface HostClockOwner {
  /** The process was paused for more than half an election timeout. Pending input has been read. */
  stalled(): void;
  /** A turn has ended, and the groups' frames can be sent. */
  turnOver(): void;
  failed(error: unknown): void;
}

/** Timers are due on a grid of T / this, so that those of many groups fire together. */
const gridPerTimeout = 50;

/**
 * Multiplexes the timers and `nextTurn` callbacks of all groups onto one underlying timer.
 *
 * A timer that is late by more than half an election timeout means that this process was paused. Two turns of input are
 * then read before the host is notified.
 */
export class HostClock implements Clock {
  readonly #clock: Clock;
  readonly #owner: HostClockOwner;
  readonly #gridMs: number;
  readonly #stallMs: number;
  readonly #timers = new Timers();
  #cancel: (() => void) | undefined;
  #dueMs = Infinity;
  #turn: (() => void)[] = [];
  #depth = 0;
  #turnEnds = false;
  /** Due callbacks are running. The next timer is set afterwards. */
  #busy = false;
  #stopped = false;

  constructor(clock: Clock, electionTimeoutMs: number, owner: HostClockOwner) {
    this.#clock = clock;
    this.#owner = owner;
    this.#gridMs = electionTimeoutMs / gridPerTimeout;
    this.#stallMs = electionTimeoutMs / 2;
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  schedule(delayMs: number, callback: () => void): () => void {
    if (Number.isNaN(delayMs)) throw new InvalidValueError("delayMs", delayMs, "a number");
    if (this.#stopped || delayMs === Infinity) return () => {};
    const atMs = this.#clock.monotonicMs() + Math.max(0, delayMs);
    const timer = this.#timers.add(Math.ceil(atMs / this.#gridMs) * this.#gridMs, callback);
    this.#arm();
    return () => this.#timers.cancel(timer);
  }

  nextTurn(callback: () => void): void {
    if (this.#stopped) return;
    this.#turn.push(callback);
    if (this.#turn.length === 1) this.#clock.nextTurn(() => this.#runTurn());
  }

  /** Runs `work` and sends the resulting frames together. */
  together(work: () => void): void {
    this.#depth += 1;
    try {
      work();
    } catch (error) {
      this.#owner.failed(error);
    } finally {
      this.#depth -= 1;
      if (this.#depth === 0 && !this.#stopped) this.#owner.turnOver();
    }
  }

  /** Ensures that `turnOver` is called for this turn. */
  endTurn(): void {
    if (this.#depth > 0 || this.#turnEnds || this.#stopped) return;
    this.#turnEnds = true;
    // Waits a few microtask rounds, so that all groups woken by one flush have queued their frames.
    queueMicrotask(() =>
      queueMicrotask(() => {
        this.#turnEnds = false;
        if (!this.#stopped) this.#owner.turnOver();
      }),
    );
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel?.();
    this.#timers.clear();
    this.#turn = [];
  }

  #runTurn(): void {
    const turn = this.#turn;
    this.#turn = [];
    this.#runAll(turn);
  }

  #runAll(callbacks: readonly (() => void)[]): void {
    this.together(() => {
      for (const callback of callbacks) {
        if (this.#stopped) return;
        // One group's exception must not affect the others.
        try {
          callback();
        } catch (error) {
          this.#owner.failed(error);
        }
      }
    });
  }

  #arm(): void {
    if (this.#stopped || this.#busy) return;
    const nextMs = this.#timers.nextMs;
    if (nextMs >= this.#dueMs) return;
    this.#cancel?.();
    this.#dueMs = nextMs;
    this.#cancel = this.#clock.schedule(Math.max(0, nextMs - this.#clock.monotonicMs()), () => this.#fire());
  }

  #fire(): void {
    this.#cancel = undefined;
    const lateMs = this.#clock.monotonicMs() - this.#dueMs;
    this.#dueMs = Infinity;
    if (lateMs > this.#stallMs) return this.#drainFirst();
    this.#runDue();
  }

  #runDue(): void {
    this.#busy = true;
    const due = this.#timers.takeDue(this.#clock.monotonicMs());
    this.#runAll(
      due.map((timer) => (): void => {
        const { callback } = timer;
        timer.callback = undefined;
        callback?.();
      }),
    );
    this.#busy = false;
    this.#arm();
  }

  #drainFirst(): void {
    this.#busy = true;
    this.#clock.nextTurn(() => {
      this.#clock.nextTurn(() => {
        if (this.#stopped) return;
        this.together(() => this.#owner.stalled());
        this.#runDue();
      });
    });
  }
}
