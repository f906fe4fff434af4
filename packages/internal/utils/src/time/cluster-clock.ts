import type { Clock } from "@revoada/fabric";
import { isClockSet } from "./stored-times.ts";

/** The gossip key under which a node tells how many seconds its machine's clock is ahead. Empty or absent while that is right. */
export const clockErrorKey = "clock-error";

/** A machine's clock that moves further than this from the agreed time has jumped. */
const maxStepMs = 2_500;
const unanchored = -(2n ** 63n);

/**
 * A clock whose wall time is the cluster's.
 *
 * The agreed time is anchored to the monotonic clock. Every reading compares the machine's wall clock with it, so not even the first reading after a
 * jump is wrong. Without an anchor, this is the machine's clock.
 */
export class ClusterClock implements Clock {
  readonly machine: Clock;
  /** The agreed time minus the monotonic time, in memory that other threads can share. */
  readonly anchor: BigInt64Array;

  constructor(machine: Clock, anchor?: BigInt64Array) {
    this.machine = machine;
    this.anchor = anchor ?? new BigInt64Array(new SharedArrayBuffer(8)).fill(unanchored);
  }

  // These are properties, so that a plugin can spread or destructure this clock like the system's.
  readonly monotonicMs: Clock["monotonicMs"] = () => this.machine.monotonicMs();
  readonly schedule: Clock["schedule"] = (delayMs, callback) => this.machine.schedule(delayMs, callback);
  readonly nextTurn: Clock["nextTurn"] = (callback) => this.machine.nextTurn(callback);
  readonly wallMs: Clock["wallMs"] = () => this.#correct(this.machine.wallMs());

  /** How far the machine's clock is ahead of this one. Exactly 0 while it is used. */
  machineAheadMs(): number {
    const machineMs = this.machine.wallMs();
    return Math.round(machineMs - this.#correct(machineMs));
  }

  /** Continues from `wallMs`, whatever the machine's clock does. */
  set(wallMs: number): void {
    Atomics.store(this.anchor, 0, BigInt(Math.round(wallMs - this.monotonicMs())));
  }

  /** Follows the machine's clock, jumps included. */
  followMachine(): void {
    Atomics.store(this.anchor, 0, unanchored);
  }

  #correct(machineMs: number): number {
    const offsetMs = Atomics.load(this.anchor, 0);
    if (offsetMs === unanchored) return machineMs;
    const agreedMs = Math.floor(this.monotonicMs()) + Number(offsetMs);
    const isFirstToBeSet = isClockSet(machineMs) && !isClockSet(agreedMs);
    return isFirstToBeSet || Math.abs(machineMs - agreedMs) <= maxStepMs ? machineMs : agreedMs;
  }
}

/** The uncorrected clock: to detect a suspend, and to compare with the times of files and local processes. */
export function machineClock(clock: Clock): Clock {
  return clock instanceof ClusterClock ? clock.machine : clock;
}

/** A recent time of this machine's clock, such as the start of a process, as `clock` would have told it. */
export function fromMachineTime(clock: Clock, machineMs: number): number {
  return clock instanceof ClusterClock ? machineMs - clock.machineAheadMs() : machineMs;
}
