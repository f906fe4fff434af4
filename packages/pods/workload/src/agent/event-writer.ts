import { type Clock, isFabricError, type Logger, type ObjectCatalog } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { sleep } from "@revoada/utils";
import { countedEvent, eventName, eventNamespace, type EventRecord } from "../events/event-record.ts";
import { objectOf, valueOf } from "../helpers/objects.ts";
import type { Event } from "../types/core.ts";

/** The queue limit. Further events are dropped. */
const maxWaiting = 500;

/** Repeats of an event within this time are dropped. */
const repeatMs = 10_000;

const retryMs = 1_000;

/** Writes events sequentially in the background. */
export class EventWriter {
  readonly #objects: Pick<ObjectCatalog, "get" | "write">;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #waiting: { readonly record: EventRecord; readonly atMs: number }[] = [];
  readonly #written = new Map<string, number>();
  #isBusy = false;
  #isClosed = false;

  constructor(objects: Pick<ObjectCatalog, "get" | "write">, clock: Clock, logger: Logger) {
    this.#objects = objects;
    this.#clock = clock;
    this.#logger = logger;
  }

  record(record: EventRecord): void {
    const nowMs = this.#clock.monotonicMs();
    const name = eventName(record);
    const lastMs = this.#written.get(name);
    if (this.#waiting.length >= maxWaiting || (lastMs !== undefined && nowMs - lastMs < repeatMs)) return;
    for (const [old, atMs] of this.#written) if (nowMs - atMs >= repeatMs) this.#written.delete(old);
    this.#written.set(name, nowMs);
    this.#waiting.push({ record, atMs: this.#clock.wallMs() });
    if (!this.#isBusy) void this.#write();
  }

  close(): void {
    this.#isClosed = true;
  }

  async #write(): Promise<void> {
    this.#isBusy = true;
    for (let next = this.#waiting[0]; next !== undefined && !this.#isClosed; next = this.#waiting[0]) {
      const { record, atMs } = next;
      const ref = { kind: "Event", namespace: eventNamespace(record.about), name: eventName(record) };
      try {
        await updateObject(this.#objects, ref, (current) => {
          const known = current === undefined ? undefined : objectOf<Event>(current);
          return valueOf(countedEvent(known, record, atMs));
        });
      } catch (error) {
        this.#logger.debug("failed to write event", { reason: record.reason, error });
        if (isFabricError(error) && error.retryable) {
          await sleep(retryMs, { clock: this.#clock });
          continue;
        }
      }
      this.#waiting.shift();
    }
    this.#isBusy = false;
  }
}
