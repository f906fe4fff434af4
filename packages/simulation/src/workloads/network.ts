import type { SeededRandom } from "@revoada/fabric/memory";

/** Who reaches whom, and how fast. */
export class Network {
  readonly masters: readonly string[];
  readonly #random: SeededRandom;
  /** Machines of different sides do not hear each other; those that are not named are on side 0. */
  readonly #sides = new Map<string, number>();
  readonly #down = new Set<string>();
  readonly #slow = new Set<string>();

  constructor(masters: readonly string[], random: SeededRandom) {
    this.masters = masters;
    this.#random = random;
  }

  /** Puts machines on a side of their own; side 0 is where everybody belongs. */
  cut(names: readonly string[], side: number): void {
    for (const name of names) this.#sides.set(name, side);
  }

  /** The daemon of a machine answers, or it does not. */
  setUp(name: string, isUp: boolean): void {
    if (isUp) this.#down.delete(name);
    else this.#down.add(name);
  }

  /** What is sent to this machine takes up to seconds. */
  setSlow(name: string, isSlow: boolean): void {
    if (isSlow) this.#slow.add(name);
    else this.#slow.delete(name);
  }

  isUp(name: string): boolean {
    return !this.#down.has(name);
  }

  isOpen(from: string, to: string): boolean {
    return this.isUp(from) && this.isUp(to) && (this.#sides.get(from) ?? 0) === (this.#sides.get(to) ?? 0);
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
