import { isFabricError } from "../errors.ts";
import type { Clock } from "../seams/clock.ts";
import type { SpaceBatch, SpaceEvent, SpaceWatch, SpaceWatchRequest } from "../seams/key-space.ts";
import { reusableAbortController, whenAborted } from "../util/abort.ts";
import { sleep } from "../util/wait.ts";
import type { SpaceChanges } from "./answers.ts";
import type { SpaceRequest } from "./requests.ts";

interface WatchSource {
  readonly clock: Clock;
  /** The highest revision in any answer so far. */
  newest(): number;
  poll(request: SpaceRequest, signal: AbortSignal): Promise<SpaceChanges>;
}

const retryMs = 250;

/** A watch that holds its own position and asks for what follows it. So any replica can answer, and none buffers for a slow consumer. */
export class PolledWatch implements SpaceWatch {
  readonly #request: SpaceWatchRequest;
  readonly #source: WatchSource;
  /** The least revision of the progress that is owed. */
  #owed: number | undefined;
  #polling = reusableAbortController();

  constructor(request: SpaceWatchRequest, source: WatchSource) {
    this.#request = request;
    this.#source = source;
  }

  requestProgress(): void {
    // A poll for progress does not wait for changes. Interrupting it too could starve the watch.
    if (this.#owed === undefined) this.#polling.abort();
    this.#owed = this.#source.newest();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<SpaceBatch, void, undefined> {
    for await (const batch of this.#batches()) {
      if (this.#request.signal.aborted) return;
      yield batch;
    }
  }

  async *#batches(): AsyncGenerator<SpaceBatch, void, undefined> {
    let position = { next: this.#request.fromRevision, place: 0 };
    let delivered = position.next - 1;
    let open: { type: "events"; revision: number; events: SpaceEvent[] } | undefined;
    while (!this.#request.signal.aborted) {
      const isAsked = this.#owed !== undefined;
      const changes = await this.#poll(position);
      if (changes === undefined) continue;
      if (changes.compactedRevision !== undefined)
        return yield { type: "compacted", revision: changes.compactedRevision };
      position = changes;
      for (const [revision, event] of changes.events) {
        if (open !== undefined && open.revision !== revision) yield open;
        if (open?.revision !== revision) open = { type: "events", revision, events: [] };
        open.events.push(event);
        delivered = revision;
      }
      if (open !== undefined && open.revision < changes.next) {
        yield open;
        open = undefined;
      }
      const { revision } = changes;
      if (changes.next <= revision) continue;
      if (this.#owed === undefined ? revision <= delivered : !isAsked || revision < this.#owed) continue;
      this.#owed = undefined;
      delivered = Math.max(delivered, revision);
      yield { type: "progress", revision };
    }
  }

  /** Undefined if it has to be repeated. */
  async #poll({ next: from, place }: Pick<SpaceChanges, "next" | "place">): Promise<SpaceChanges | undefined> {
    const { key, end, previous = false, signal } = this.#request;
    if (this.#polling.signal.aborted) this.#polling = reusableAbortController();
    const polling = this.#polling;
    const release = whenAborted(signal, () => polling.abort());
    try {
      const request = { type: "changes", range: { key, end }, from, place, previous, until: this.#owed } as const;
      return await this.#source.poll(request, polling.signal);
    } catch (error) {
      if (polling.signal.aborted) return undefined;
      if (!isFabricError(error) || !error.retryable) throw error;
      await sleep(retryMs, { clock: this.#source.clock, signal });
      return undefined;
    } finally {
      release();
    }
  }
}
