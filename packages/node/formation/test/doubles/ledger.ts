import { FabricError } from "@revoada/fabric";

/** An injected failure. */
export class PlannedFailure extends FabricError {
  constructor(step: string) {
    super("TEST_PLANNED", `${step} was told to fail`);
  }
}

/** Records acquisitions and releases in order, and can fail any step. */
export class Ledger {
  readonly events: string[] = [];
  readonly #open: string[] = [];
  readonly failing = new Set<string>();

  /** Records one step. Throws if a failure was injected for it. */
  step(name: string): void {
    this.events.push(name);
    if (this.failing.has(name)) throw new PlannedFailure(name);
  }

  take(what: string): void {
    this.step(`${what} taken`);
    this.#open.push(what);
  }

  /** Gives something back, even if saying so fails. */
  give(what: string): void {
    const place = this.#open.indexOf(what);
    if (place < 0) throw new Error(`${what} was given back and not taken`);
    this.#open.splice(place, 1);
    this.step(`${what} given back`);
  }

  /** The resources not yet released. */
  held(): readonly string[] {
    return [...this.#open];
  }
}
