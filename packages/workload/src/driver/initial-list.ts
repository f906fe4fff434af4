import type { Clock, ObjectCatalog, ResourceRef, Revision } from "@revoada/fabric";
import type { Engine } from "../core/engine/engine.ts";
import { activeSelectors, isActiveKind } from "../core/engine/passive.ts";
import type { Mirror } from "./mirror.ts";

/** Counting the remaining objects would read all later changes for every page. */
const pageOptions = { limit: 500, maxBytes: 2_097_152, count: false } as const;

/** These act on objects of any kind. With an incomplete index they would delete too much or too little. */
const controllersOfAllKinds = ["garbage", "namespace"];

/** Fills the mirror in two phases, so that the time until pods are rescheduled does not depend on the amount of plain data in the catalog. */
export class InitialList {
  readonly #objects: ObjectCatalog;
  readonly #mirror: Mirror;
  /** The watch starts after this revision. */
  readonly #revision: Revision;
  #resumeControllers: (() => void) | undefined;
  #isScanning = true;
  #after: ResourceRef | undefined;
  /** The newest change that the scan has indexed ahead of the watch. Its owner may be missing from the index until the watch delivers it. */
  #awaitedRevision = 0;

  constructor(objects: ObjectCatalog, mirror: Mirror, engine: Engine, revision: Revision) {
    this.#objects = objects;
    this.#mirror = mirror;
    this.#revision = revision;
    this.#resumeControllers = engine.pause(controllersOfAllKinds);
  }

  get isScanning(): boolean {
    return this.#isScanning;
  }

  /** The first phase: reads the kinds that controllers need. */
  async readActiveKinds(clock: Clock): Promise<void> {
    const options = { ...pageOptions, revision: this.#revision, consistency: "stale" } as const;
    for (const selector of activeSelectors) {
      for (let position = {}; ;) {
        const { items, next } = await this.#objects.list(selector, { ...options, ...position });
        for (const item of items) this.#mirror.put(item);
        if (next === undefined) break;
        position = { after: next };
        await new Promise<void>((resolve) => clock.nextTurn(resolve));
      }
    }
  }

  /** One step of the second phase. No watch event may be applied during the call, or the page could restore a deleted object. */
  async advance(): Promise<void> {
    if (this.#isScanning) await this.#scanPage();
    if (this.#isScanning || this.#mirror.watchedRevision < this.#awaitedRevision) return;
    this.#resumeControllers?.();
    this.#resumeControllers = undefined;
  }

  /** Finds objects of other kinds that have owners or are being deleted. Reads the newest revision, because compaction can overtake a long scan. */
  async #scanPage(): Promise<void> {
    const position = this.#after === undefined ? {} : { after: this.#after };
    const { items, next } = await this.#objects.list({}, { ...pageOptions, ...position, consistency: "linearizable" });
    for (const item of items) {
      if (isActiveKind(item.ref) || this.#mirror.ignores(item)) continue;
      this.#mirror.put(item);
      if (item.revision > this.#revision) this.#awaitedRevision = Math.max(this.#awaitedRevision, item.revision);
    }
    this.#after = next;
    this.#isScanning = next !== undefined;
  }
}
