import type { Revision } from "@revoada/fabric";
import { formatResourceRef, type ResourceWatchEvent } from "@revoada/fabric/internal";
import type { ResetEvent } from "../watch-events.ts";

/** How far a watch has got. When it goes on at another replica, no event is repeated or missed. */
export class WatchPosition {
  #next: Revision;
  /** Resources of revision `#next` whose events were given: a stream may break in the middle of a revision. */
  #told = new Set<string>();
  #reset: ResetEvent | undefined;

  constructor(next: Revision) {
    this.#next = next;
  }

  /** The revision to resume at; some of its events may have been given already. */
  get next(): Revision {
    return this.#next;
  }

  /** The last reset, while its state may be incomplete. */
  get openReset(): ResetEvent | undefined {
    return this.#reset;
  }

  /** Records an event. False for one that was given before. */
  take(event: ResourceWatchEvent): boolean {
    if (event.type === "reset") {
      this.#reset = event;
      this.#moveTo((event.revision + 1) as Revision);
      return true;
    }
    if (event.revision < this.#next) return this.#reset !== undefined && event.type === "added";
    this.#reset = undefined;
    if (event.revision > this.#next) this.#moveTo(event.revision);
    const name = formatResourceRef(event.ref);
    if (this.#told.has(name)) return false;
    this.#told.add(name);
    return true;
  }

  #moveTo(revision: Revision): void {
    this.#next = revision;
    this.#told = new Set();
  }
}
