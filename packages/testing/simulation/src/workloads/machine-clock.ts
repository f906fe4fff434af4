import type { Clock } from "@revoada/fabric";
import type { VirtualHost } from "@revoada/fabric/internal";

/** The clock of one process. All processes of a machine drift at the same rate. */
export class MachineClock implements Clock {
  readonly host: VirtualHost;
  readonly #rate: number;

  /** `rate`: how many milliseconds it counts in one true millisecond. */
  constructor(host: VirtualHost, rate: number) {
    this.host = host;
    this.#rate = rate;
  }

  monotonicMs(): number {
    return this.host.monotonicMs() * this.#rate;
  }

  wallMs(): number {
    return this.host.wallMs();
  }

  schedule(delayMs: number, callback: () => void): () => void {
    return this.host.schedule(delayMs / this.#rate, callback);
  }

  nextTurn(callback: () => void): void {
    this.host.nextTurn(callback);
  }

  /** The simulated `process.hrtime.bigint()`. */
  hrtime(): bigint {
    return BigInt(Math.round(this.monotonicMs() * 1_000_000));
  }
}
