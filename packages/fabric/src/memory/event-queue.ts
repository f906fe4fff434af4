import { Heap } from "../util/heap.ts";

/** A scheduled callback. */
export interface QueuedEvent<Owner> {
  readonly owner: Owner;
  readonly kind: "timer" | "input" | "turn";
  /** The original due time. Unlike `atMs`, it does not change when the owner stalls. */
  readonly dueMs: number;
  readonly sequence: number;
  readonly callback: () => void;
  atMs: number;
  cancelled: boolean;
}

const rank = { timer: 0, input: 1, turn: 2 } as const;

function precedes<Owner>(left: QueuedEvent<Owner>, right: QueuedEvent<Owner>): boolean {
  if (left.atMs !== right.atMs) return left.atMs < right.atMs;
  if (left.kind !== right.kind) return rank[left.kind] < rank[right.kind];
  if (left.dueMs !== right.dueMs) return left.dueMs < right.dueMs;
  return left.sequence < right.sequence;
}

/** A binary heap of events in the order (moment, kind, due time, call). Cancelled ones are dropped when met. */
export class EventQueue<Owner> {
  readonly #heap = new Heap<QueuedEvent<Owner>>(precedes);
  #sequence = 0;
  #cancelled = 0;

  /** Events that are not cancelled. */
  get size(): number {
    return this.#heap.size - this.#cancelled;
  }

  add(owner: Owner, atMs: number, kind: QueuedEvent<Owner>["kind"], callback: () => void): QueuedEvent<Owner> {
    this.#sequence += 1;
    const event = { owner, kind, dueMs: atMs, sequence: this.#sequence, callback, atMs, cancelled: false };
    this.#heap.push(event);
    return event;
  }

  /** Returns the next event without removing it. */
  peek(): QueuedEvent<Owner> | undefined {
    while (this.#heap.peek()?.cancelled === true) this.#pop();
    return this.#heap.peek();
  }

  /** Removes the event that {@link peek} returned. */
  take(): void {
    const event = this.#pop();
    // So that cancelling an event that has run changes no count.
    if (event !== undefined) event.cancelled = true;
  }

  /** Moves the first event to a later moment. */
  postpone(event: QueuedEvent<Owner>, atMs: number): void {
    this.#pop();
    event.atMs = atMs;
    this.#heap.push(event);
  }

  cancel(event: QueuedEvent<Owner>): void {
    if (event.cancelled) return;
    event.cancelled = true;
    this.#cancelled += 1;
    if (this.#cancelled > 1024 && this.#cancelled > this.#heap.size / 2) this.cancelWhere(() => false);
  }

  cancelWhere(predicate: (event: QueuedEvent<Owner>) => boolean): void {
    this.#heap.retain((event) => {
      event.cancelled ||= predicate(event);
      return !event.cancelled;
    });
    this.#cancelled = 0;
  }

  #pop(): QueuedEvent<Owner> | undefined {
    const first = this.#heap.pop();
    if (first?.cancelled === true) this.#cancelled -= 1;
    return first;
  }
}
