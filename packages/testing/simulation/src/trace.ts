import { createHash, type Hash } from "node:crypto";

/** How many of the latest events are kept to be shown when a run fails. */
const keptEvents = 400;

/** A hash over all events of a run. Two runs of one seed must produce the same hash. */
export class Trace {
  readonly #hash: Hash = createHash("sha256");
  readonly #latest: string[] = [];
  #events = 0;

  /** Hashes an event and keeps it for display. */
  record(atMs: number, node: string, event: string): void {
    this.#latest.push(this.hash(atMs, node, event));
    if (this.#latest.length > 2 * keptEvents) this.#latest.splice(0, keptEvents);
  }

  /** Hashes an event that is too frequent to display. */
  hash(atMs: number, node: string, event: string): string {
    const line = `${atMs.toFixed(3)} ${node} ${event}`;
    this.#hash.update(line).update("\n");
    this.#events += 1;
    return line;
  }

  get events(): number {
    return this.#events;
  }

  digest(): string {
    return this.#hash.copy().digest("hex");
  }

  /** The latest events, oldest first. */
  latest(count: number = keptEvents): readonly string[] {
    return this.#latest.slice(-count);
  }
}
