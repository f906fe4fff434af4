import { FabricError, InvalidValueError, InvariantError } from "../errors.ts";
import type { Clock } from "../seams/clock.ts";
import { EventQueue, type QueuedEvent } from "./event-queue.ts";

/** A condition was not met within the virtual timeout. */
class ConditionNotMetError extends FabricError {
  constructor(what: string, withinMs: number) {
    super("CLOCK_CONDITION_NOT_MET", `${what} did not happen within ${withinMs} virtual milliseconds`);
  }
}

/**
 * The event loop of one virtual host. As in Node, callbacks due at the same time run in phases: timers, input, then
 * `nextTurn` callbacks. Within a phase they are ordered by due time, then by call order.
 */
export interface VirtualHost extends Clock {
  readonly name: string;
  /** Runs `callback` as input that arrives `delayMs` from now. The returned function cancels it. */
  input(delayMs: number, callback: () => void): () => void;
  /**
   * Blocks this host's event loop for `durationMs`, like a long garbage collection or a SIGSTOP. Its monotonic time continues, and missed callbacks
   * run late, timers before input.
   */
  stall(durationMs: number): void;
  /** Moves the wall clock without affecting monotonic time. */
  jumpWall(deltaMs: number): void;
  /** Ends the host as SIGKILL does: nothing that it has scheduled, or will schedule, ever runs. */
  stop(): void;
}

/** Limits of a wait in virtual time. */
export interface VirtualWait {
  /** 60,000 by default. */
  readonly withinMs?: number;
}

/** A clock that advances only on demand, with any number of hosts on one time line. */
export interface VirtualClock extends VirtualHost {
  /** Creates another event loop on the same time line. */
  host(name: string): VirtualHost;
  /** Runs all callbacks due within `durationMs` in order, without draining microtasks between them. */
  advance(durationMs: number): void;
  /** Like `advance`, but drains microtasks after each callback, as Node does. */
  advanceAsync(durationMs: number): Promise<void>;
  /**
   * Advances until `condition` holds and resolves with the elapsed virtual milliseconds. Rejects with
   * `CLOCK_CONDITION_NOT_MET`.
   */
  runUntil(condition: () => boolean, wait?: VirtualWait): Promise<number>;
  /** Advances until `promise` settles and returns its result. Rejects with `CLOCK_CONDITION_NOT_MET`. */
  run<T>(promise: Promise<T>, wait?: VirtualWait): Promise<T>;
  /** Callbacks that wait to run, on all hosts. */
  pending(): number;
}

/** More callbacks than this at one instant indicate a livelock. */
const maxEventsAtOneMoment = 1_000_000;

/** 1 January 2026, 00:00 UTC. */
const defaultWallMs = 1_767_225_600_000;

class Host implements VirtualHost {
  readonly name: string;
  readonly #time: Time;
  #wallOffsetMs: number;
  heldUntilMs = 0;
  stopped = false;

  constructor(name: string, time: Time, wallOffsetMs: number) {
    this.name = name;
    this.#time = time;
    this.#wallOffsetMs = wallOffsetMs;
  }

  monotonicMs(): number {
    return this.#time.nowMs;
  }

  wallMs(): number {
    return this.#time.nowMs + this.#wallOffsetMs;
  }

  schedule(delayMs: number, callback: () => void): () => void {
    return this.#time.add(this, delayMs, "timer", callback);
  }

  input(delayMs: number, callback: () => void): () => void {
    return this.#time.add(this, delayMs, "input", callback);
  }

  nextTurn(callback: () => void): void {
    this.#time.add(this, 0, "turn", callback);
  }

  stall(durationMs: number): void {
    this.heldUntilMs = Math.max(this.heldUntilMs, this.#time.nowMs + checkDuration("durationMs", durationMs));
  }

  jumpWall(deltaMs: number): void {
    if (!Number.isFinite(deltaMs)) throw new InvalidValueError("deltaMs", deltaMs, "a finite number");
    this.#wallOffsetMs += deltaMs;
  }

  stop(): void {
    this.stopped = true;
    this.#time.dropHost(this);
  }
}

/** The time line that hosts share. */
class Time {
  nowMs = 0;
  readonly #queue = new EventQueue<Host>();
  #eventsAtThisMoment = 0;

  add(host: Host, delayMs: number, kind: QueuedEvent<Host>["kind"], callback: () => void): () => void {
    if (Number.isNaN(delayMs)) throw new InvalidValueError("delayMs", delayMs, "a number");
    if (host.stopped || delayMs === Number.POSITIVE_INFINITY) return () => {};
    const event = this.#queue.add(host, this.nowMs + Math.max(0, delayMs), kind, callback);
    return () => this.#queue.cancel(event);
  }

  dropHost(host: Host): void {
    this.#queue.cancelWhere((event) => event.owner === host);
  }

  pending(): number {
    return this.#queue.size;
  }

  /** Runs the next callback due by `limitMs`; false if there is none. */
  step(limitMs: number): boolean {
    for (;;) {
      const next = this.#queue.peek();
      if (next === undefined || next.atMs > limitMs) return false;
      if (next.owner.heldUntilMs > next.atMs) {
        this.#queue.postpone(next, next.owner.heldUntilMs);
        continue;
      }
      this.#queue.take();
      this.#moveTo(next.atMs);
      this.#eventsAtThisMoment += 1;
      if (this.#eventsAtThisMoment > maxEventsAtOneMoment) {
        throw new InvariantError(`more than ${maxEventsAtOneMoment} callbacks at ${this.nowMs} ms: time does not pass`);
      }
      next.callback();
      return true;
    }
  }

  finishAt(limitMs: number): void {
    this.#moveTo(limitMs);
  }

  #moveTo(atMs: number): void {
    if (atMs <= this.nowMs) return;
    this.nowMs = atMs;
    this.#eventsAtThisMoment = 0;
  }
}

function checkDuration(path: string, value: number): number {
  if (Number.isFinite(value) && value >= 0) return value;
  throw new InvalidValueError(path, value, "milliseconds, 0 or more");
}

/** Maximum callbacks per iteration of the real event loop. */
const turnsPerRound = 64;

/** Resolves after all pending promise reactions, which run before the next macrotask. */
function microtasksDrained(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}

class World extends Host implements VirtualClock {
  readonly #time: Time;
  readonly #wallMs: number;

  constructor(time: Time, wallMs: number) {
    super("main", time, wallMs);
    this.#time = time;
    this.#wallMs = wallMs;
  }

  host(name: string): VirtualHost {
    return new Host(name, this.#time, this.#wallMs);
  }

  advance(durationMs: number): void {
    const limitMs = this.#time.nowMs + checkDuration("durationMs", durationMs);
    while (this.#time.step(limitMs));
    this.#time.finishAt(limitMs);
  }

  async advanceAsync(durationMs: number): Promise<void> {
    const limitMs = this.#time.nowMs + checkDuration("durationMs", durationMs);
    await this.#drive(limitMs, () => false);
    this.#time.finishAt(limitMs);
    await microtasksDrained();
  }

  async runUntil(condition: () => boolean, wait: VirtualWait = {}): Promise<number> {
    const { withinMs = 60_000 } = wait;
    const startMs = this.#time.nowMs;
    const limitMs = startMs + checkDuration("withinMs", withinMs);
    if (await this.#drive(limitMs, condition)) return this.#time.nowMs - startMs;
    this.#time.finishAt(limitMs);
    throw new ConditionNotMetError("the condition", withinMs);
  }

  async run<T>(promise: Promise<T>, wait: VirtualWait = {}): Promise<T> {
    const { withinMs = 60_000 } = wait;
    let settled = false;
    void Promise.allSettled([promise]).then(() => {
      settled = true;
    });
    const limitMs = this.#time.nowMs + checkDuration("withinMs", withinMs);
    if (await this.#drive(limitMs, () => settled)) return promise;
    this.#time.finishAt(limitMs);
    throw new ConditionNotMetError("the promise settling", withinMs);
  }

  pending(): number {
    return this.#time.pending();
  }

  #drive(limitMs: number, condition: () => boolean): Promise<boolean> {
    return new Promise((resolve, reject) => {
      let isOver = false;
      const turn = (): void => {
        if (isOver) return;
        try {
          const holds = condition();
          if (!holds && this.#time.step(limitMs)) return;
          isOver = true;
          resolve(holds);
        } catch (error) {
          isOver = true;
          reject(error);
        }
      };
      // Node also drains microtasks between the immediates of one iteration, and each iteration costs an I/O poll.
      const round = (turns: number): void => {
        for (let asked = 0; asked < turns; asked += 1) setImmediate(turn);
        setImmediate(() => {
          if (!isOver) round(Math.min(2 * turns, turnsPerRound));
        });
      };
      round(1);
    });
  }
}

/**
 * A clock for tests and simulations: time advances only on demand, and the same calls give the same order of callbacks.
 *
 * @example
 * ```ts
 * const clock = virtualClock();
 * clock.schedule(100, () => console.log("after 100 virtual milliseconds"));
 * clock.advance(100);
 * ```
 */
export function virtualClock(options: { readonly wallMs?: number } = {}): VirtualClock {
  return new World(new Time(), options.wallMs ?? defaultWallMs);
}
