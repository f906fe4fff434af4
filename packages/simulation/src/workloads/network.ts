import type { SeededRandom } from "@revoada/fabric/memory";

/** Partitions and latency between machines. */
export class Network {
  readonly masters: readonly string[];
  /** While above 0, no machine reaches another. */
  outages = 0;
  readonly #random: SeededRandom;
  /** The partition of each machine. Default: 0. */
  readonly #sides = new Map<string, number>();
  readonly #down = new Set<string>();
  readonly #slow = new Set<string>();

  constructor(masters: readonly string[], random: SeededRandom) {
    this.masters = masters;
    this.#random = random;
  }

  /** Moves machines into a partition. Partition 0 is the main network. */
  cut(names: readonly string[], side: number): void {
    for (const name of names) this.#sides.set(name, side);
  }

  /** Marks a machine's daemon as up or down. */
  setUp(name: string, isUp: boolean): void {
    if (isUp) this.#down.delete(name);
    else this.#down.add(name);
  }

  /** Delays messages to this machine by up to seconds. */
  setSlow(name: string, isSlow: boolean): void {
    if (isSlow) this.#slow.add(name);
    else this.#slow.delete(name);
  }

  isUp(name: string): boolean {
    return !this.#down.has(name);
  }

  isOpen(from: string, to: string): boolean {
    return this.isUp(from) && this.isUp(to) && this.isConnected(from, to);
  }

  /** True if packets pass between two machines, whether or not their daemons run. */
  isConnected(from: string, to: string): boolean {
    if (this.outages > 0 && from !== to) return false;
    return (this.#sides.get(from) ?? 0) === (this.#sides.get(to) ?? 0);
  }

  /** True if a machine reaches a majority of the masters, itself included. */
  hasMajority(name: string): boolean {
    return 2 * this.masters.filter((master) => this.isOpen(name, master)).length > this.masters.length;
  }

  delayMs(from: string, to: string): number {
    if (from === to) return 0;
    return this.#slow.has(to) ? this.#random.below(4_700) : 0.2 + 2 * this.#random.float();
  }
}
