/** Between two repairs of what others may have changed on the host. */
export const recheckMs = 10_000;
const settleMs = 3_000;
const maxRecheckMs = 20_000;

/**
 * A repair starts several programs, and would hold up the removal of an endpoint, for which its pod waits only a second. So it waits while
 * Services change, as in a rolling update.
 */
export class RepairSchedule {
  #services: readonly unknown[] = [];
  #changedMs = -Infinity;
  #repairedMs: number;

  constructor(nowMs: number) {
    this.#repairedMs = nowMs;
  }

  /** Makes the next pass repair, whatever changes. */
  request(): void {
    this.#repairedMs = -Infinity;
  }

  /** True if this pass is to repair. A Service that has changed is another object. */
  take(services: readonly unknown[], nowMs: number): boolean {
    const before = this.#services;
    if (services.length !== before.length || services.some((one, at) => one !== before[at])) this.#changedMs = nowMs;
    this.#services = services;
    const isDue = nowMs - this.#repairedMs >= (nowMs - this.#changedMs < settleMs ? maxRecheckMs : recheckMs);
    if (isDue) this.#repairedMs = nowMs;
    return isDue;
  }
}
