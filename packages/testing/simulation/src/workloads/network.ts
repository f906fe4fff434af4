import type { SeededRandom } from "@revoada/fabric/memory";

/** Partitions, cuts of single paths, and latency between machines. */
export class Network {
  readonly masters: readonly string[];
  /** While above 0, no machine reaches another. */
  outages = 0;
  readonly #random: SeededRandom;
  /** The partition of each machine. Default: 0. */
  readonly #sides = new Map<string, number>();
  /** The directions in which packets are lost. */
  readonly #cutPaths = new Set<{ readonly from: string; readonly to: string }>();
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

  /** Loses the packets from one machine to another, until the returned function is called. */
  cutPath(from: string, to: string): () => void {
    const path = { from, to };
    this.#cutPaths.add(path);
    return () => this.#cutPaths.delete(path);
  }

  /** True if a path between two machines is cut in either direction. */
  isPathCut(one: string, other: string): boolean {
    return this.#loses(one, other) || this.#loses(other, one);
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

  /** True if a message of one daemon reaches another. Its answer may not. */
  isOpen(from: string, to: string): boolean {
    return this.isUp(from) && this.isUp(to) && this.isConnected(from, to);
  }

  /** True if packets pass from one machine to another, whether or not their daemons run. */
  isConnected(from: string, to: string): boolean {
    if ((this.outages > 0 && from !== to) || this.#loses(from, to)) return false;
    return (this.#sides.get(from) ?? 0) === (this.#sides.get(to) ?? 0);
  }

  /** True if a machine reaches a majority of the masters, itself included. */
  hasMajority(name: string): boolean {
    const reached = this.masters.filter((master) => this.isOpen(name, master) && this.isOpen(master, name));
    return 2 * reached.length > this.masters.length;
  }

  delayMs(from: string, to: string): number {
    if (from === to) return 0;
    return this.#slow.has(to) ? this.#random.below(4_700) : 0.2 + 2 * this.#random.float();
  }

  #loses(from: string, to: string): boolean {
    return this.#cutPaths.size > 0 && this.#cutPaths.values().some((path) => path.from === from && path.to === to);
  }
}
