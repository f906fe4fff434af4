/** Completes the reboots of guests, which can only power themselves off. */
import { setTimeout as sleep } from "node:timers/promises";
import type { DebianGuest, GuestMachines } from "@revoada/harness/machines";

const lookMs = 100;

/** One time that a machine was off. */
export interface Downtime {
  readonly name: string;
  /** By `Date.now()`. */
  readonly fromMs: number;
  toMs: number;
}

export class Firmware implements AsyncDisposable {
  /** From a machine's power-off to its next boot. It also applies to a machine that is off already, so `Infinity` keeps one off for now. */
  bootMs = 20_000;
  readonly downtimes: Downtime[] = [];
  readonly #loops: Promise<unknown>;
  #isStopped = false;

  constructor(machines: GuestMachines, guests: readonly DebianGuest[], onFailure: (error: unknown) => void) {
    this.#loops = Promise.all(guests.map((guest) => this.#keepOn(machines, guest).catch(onFailure)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#loops;
  }

  async #keepOn(machines: GuestMachines, guest: DebianGuest): Promise<void> {
    for (; !this.#isStopped; await sleep(lookMs)) {
      if (!guest.isOff) continue;
      const downtime = { name: guest.name, fromMs: Date.now(), toMs: Infinity };
      this.downtimes.push(downtime);
      await guest.powerOff();
      // The logs are read from running machines.
      while (!this.#isStopped && Date.now() < downtime.fromMs + this.bootMs) await sleep(lookMs);
      await machines.plugIn(guest);
      downtime.toMs = Date.now();
    }
  }
}
