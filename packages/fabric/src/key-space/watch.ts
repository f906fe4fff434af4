import type { SpaceBatch, SpaceEvent, SpaceRange, SpaceWatch, SpaceWatchRequest } from "../seams/key-space.ts";
import { onAbort, unlessAborted } from "../util/abort.ts";
import type { SpaceChanges } from "./answers.ts";
import { counterOf } from "./fields.ts";
import { spaceEntryBytes } from "./plan.ts";
import type { GroupMember, WatchGroup } from "./watch-group.ts";

/** The memory of an event beside its key and values. */
const eventBytes = 512;

function bytesOf(event: SpaceEvent): number {
  const own = event.type === "put" ? spaceEntryBytes(event.entry) : event.key.length;
  return eventBytes + own + spaceEntryBytes(event.previous);
}

/** A watch that holds its own position, and reads what follows it when its range was touched. So any replica can answer, and none buffers for it. */
export class RangeWatch implements SpaceWatch, GroupMember {
  readonly range: SpaceRange;
  readonly #request: SpaceWatchRequest;
  readonly #group: WatchGroup;
  #next: number;
  /** How much of the revision `#next` has been read. */
  #place = 0;
  /** Up to the group's revision, all unread changes of the range lie between these two. */
  #firstTouched = 0;
  #lastTouched = 0;
  /** The revision of the space when the watch began. */
  #beganAt = 0;
  /** The least revision of the progress that is owed. */
  #owed: number | undefined;
  #state: "new" | "asked for progress" | "begun" = "new";
  #failure: { readonly error: unknown } | undefined;
  #wake: (() => void) | undefined;

  constructor(request: SpaceWatchRequest, group: WatchGroup) {
    this.range = { key: request.key, end: request.end };
    this.#request = request;
    this.#group = group;
    // The first change has revision 2.
    this.#next = Math.max(2, counterOf(request.fromRevision, "fromRevision"));
  }

  requestProgress(): void {
    if (this.#state === "begun") this.#group.requestProgress(this);
    else this.#state = "asked for progress";
  }

  touch(first: number, last: number): void {
    if (this.#lastTouched < this.#next) this.#firstTouched = first;
    this.#lastTouched = last;
    this.#wake?.();
  }

  oweProgress(revision: number): void {
    this.#owed = revision;
    this.#wake?.();
  }

  fail(error: unknown): void {
    this.#failure = { error };
    this.#leave();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<SpaceBatch, void, undefined> {
    const { signal } = this.#request;
    if (signal.aborted) return;
    const release = onAbort(signal, () => this.#leave());
    this.#group.add(this);
    if (this.#state === "asked for progress") this.#group.requestProgress(this);
    this.#state = "begun";
    try {
      for await (const batch of this.#batches()) {
        if (signal.aborted) return;
        yield batch;
      }
    } finally {
      release();
      this.#leave();
    }
  }

  async *#batches(): AsyncGenerator<SpaceBatch, void, undefined> {
    let open: { type: "events"; revision: number; events: SpaceEvent[] } | undefined;
    let openBytes = 0;
    let read = 0;
    while (!this.#request.signal.aborted) {
      if (this.#failure !== undefined) throw this.#failure.error;
      this.#beganAt ||= this.#group.newest;
      const hasUnread = this.#skipUntouched();
      if (this.#owed !== undefined && this.#next > this.#owed) {
        this.#owed = undefined;
        // A watch may start in the future.
        yield { type: "progress", revision: Math.min(this.#next - 1, Math.max(read, this.#group.revision)) };
        continue;
      }
      if (!hasUnread) {
        await new Promise<void>((resolve) => (this.#wake = resolve));
        continue;
      }
      const changes = await this.#read();
      if (changes === undefined) continue;
      if (changes.compactedRevision !== undefined)
        return yield { type: "compacted", revision: changes.compactedRevision };
      this.#next = changes.next;
      this.#place = changes.place;
      read = changes.next - 1;
      for (const [revision, event] of changes.events) {
        if (open !== undefined && open.revision !== revision) yield open;
        if (open?.revision !== revision) {
          open = { type: "events", revision, events: [] };
          openBytes = 0;
        }
        openBytes += bytesOf(event);
        if (openBytes > (this.#request.maxBytes ?? Infinity)) return yield { type: "compacted", revision };
        open.events.push(event);
      }
      if (open !== undefined && open.revision < changes.next) {
        yield open;
        open = undefined;
      }
    }
  }

  /** Moves past the revisions that left the range alone. Returns true if there is something to read. */
  #skipUntouched(): boolean {
    if (this.#place > 0) return true;
    const isTouched = this.#lastTouched >= this.#next;
    this.#next = Math.max(this.#next, isTouched ? this.#firstTouched : this.#group.revision + 1);
    return isTouched;
  }

  /** Undefined if it has to be repeated, or the watch has ended. */
  async #read(): Promise<SpaceChanges | undefined> {
    const { previous = false, signal } = this.#request;
    const from = this.#next;
    const request = { type: "changes", range: this.range, from, place: this.#place, previous, until: from } as const;
    try {
      return await unlessAborted(this.#group.read({ ...request, isLive: from > this.#beganAt }), signal);
    } catch (error) {
      if (signal.aborted) return undefined;
      throw error;
    }
  }

  #leave(): void {
    this.#group.delete(this);
    this.#wake?.();
  }
}
