import type { CatalogObject, Clock, ObjectCatalog, ResourceRef, Revision } from "@revoada/fabric";
import type { Engine } from "../core/engine/engine.ts";
import { activeSelectors, isActiveKind } from "../contract/active-kinds.ts";
import type { Mirror } from "./mirror.ts";

/** Counting the remaining objects would read all later changes for every page. */
const pageOptions = { limit: 500, maxBytes: 2_097_152, count: false } as const;

/** These act on objects of any kind. With an incomplete index they would delete too much or too little. */
const controllersOfAllKinds = ["garbage", "namespace"];

const events = { group: "", kind: "Event" } as const;

/** While controllers have work, the second phase reads a page in one of this many turns. A page takes several times as long as a turn. */
const busyTurnsPerPage = 16;

/** Fills the mirror in two phases, so that the time until pods are rescheduled does not depend on the amount of events and plain data in the catalog. */
export class InitialList {
  readonly #objects: ObjectCatalog;
  readonly #mirror: Mirror;
  readonly #engine: Engine;
  /** The watch starts after this revision. */
  readonly #revision: Revision;
  #resumeControllers: (() => void) | undefined;
  #isScanning = true;
  #after: ResourceRef | undefined;
  /** Where the list of events continues. */
  #afterEvent: ResourceRef | undefined;
  #turns = 0;
  /** The newest change that the scan has indexed ahead of the watch. Its owner may be missing from the index until the watch delivers it. */
  #awaitedRevision = 0;

  constructor(objects: ObjectCatalog, mirror: Mirror, engine: Engine, revision: Revision) {
    this.#objects = objects;
    this.#mirror = mirror;
    this.#engine = engine;
    this.#revision = revision;
    this.#resumeControllers = engine.pause(controllersOfAllKinds);
  }

  get isScanning(): boolean {
    return this.#isScanning;
  }

  /** True once all events are indexed. Before that, the repeat of one could not be counted. */
  get hasAllEvents(): boolean {
    return this.#afterEvent === undefined;
  }

  /** The first phase: reads the kinds that controllers need. There are several events for each new pod, so it reads only one page of those. */
  async readActiveKinds(clock: Clock): Promise<void> {
    const options = { ...pageOptions, revision: this.#revision, consistency: "stale" } as const;
    for (const selector of activeSelectors) {
      for (let position = {}; ;) {
        const { items, next } = await this.#objects.list(selector, { ...options, ...position });
        for (const item of items) this.#mirror.put(item);
        if (selector.kind === events.kind) this.#afterEvent = next;
        if (next === undefined || selector.kind === events.kind) break;
        position = { after: next };
        await new Promise<void>((resolve) => clock.nextTurn(resolve));
      }
    }
  }

  /** One step of the second phase. No watch event may be applied during the call, or the page could restore a deleted object. */
  async advance(): Promise<void> {
    if (this.#isScanning && (this.#turns++ % busyTurnsPerPage === 0 || this.#engine.isIdle))
      await (this.#afterEvent === undefined ? this.#scanPage() : this.#readEvents(this.#afterEvent));
    if (this.#isScanning || this.#mirror.watchedRevision < this.#awaitedRevision) return;
    this.#resumeControllers?.();
    this.#resumeControllers = undefined;
  }

  async #readEvents(after: ResourceRef): Promise<void> {
    const { items, next } = await this.#objects.list(events, { ...pageOptions, after, consistency: "linearizable" });
    for (const item of items) this.#putAhead(item);
    this.#afterEvent = next;
  }

  #putAhead(item: CatalogObject): void {
    this.#mirror.put(item);
    if (item.revision > this.#revision) this.#awaitedRevision = Math.max(this.#awaitedRevision, item.revision);
  }

  /** Finds objects of other kinds that have owners or are being deleted. Reads the newest revision, because compaction can overtake a long scan. */
  async #scanPage(): Promise<void> {
    const position = this.#after === undefined ? {} : { after: this.#after };
    const { items, next } = await this.#objects.list({}, { ...pageOptions, ...position, consistency: "linearizable" });
    for (const item of items) if (!isActiveKind(item.ref) && !this.#mirror.ignores(item)) this.#putAhead(item);
    this.#after = next;
    this.#isScanning = next !== undefined;
  }
}
