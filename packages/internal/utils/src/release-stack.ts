import { ignore } from "@revoada/fabric/internal/util";

/** A stack of cleanup actions, run in reverse order. */
export class ReleaseStack {
  readonly #releases: (() => unknown)[] = [];
  #released = false;

  /** Adds a disposable. */
  use<T extends AsyncDisposable>(resource: T): T {
    this.defer(() => resource[Symbol.asyncDispose]());
    return resource;
  }

  /** Adds an action. After release it runs immediately, so a start that races with a stop leaks nothing. */
  defer(release: () => unknown): void {
    if (this.#released) void Promise.resolve(release()).catch(ignore("the owner has stopped"));
    else this.#releases.push(release);
  }

  /** Runs all actions, then rejects with the first failure. */
  async release(): Promise<void> {
    this.#released = true;
    const failures: unknown[] = [];
    for (let release = this.#releases.pop(); release !== undefined; release = this.#releases.pop()) {
      try {
        await release();
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length > 0) throw failures[0];
  }
}
