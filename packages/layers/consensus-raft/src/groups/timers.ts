import { Heap } from "@revoada/utils";

/** A scheduled callback. */
export interface Timer {
  readonly atMs: number;
  readonly order: number;
  /** Undefined once it was cancelled or has run. */
  callback: (() => void) | undefined;
}

function isBefore(left: Timer, right: Timer): boolean {
  return left.atMs < right.atMs || (left.atMs === right.atMs && left.order < right.order);
}

/** Fewer cancelled timers than this are not worth a clean-up. */
const keptCancelled = 64;

/** A heap of timers, by due time and then by the order of the calls. Cancelled ones leave when their time comes, or when they are many. */
export class Timers {
  #heap = new Heap(isBefore);
  #cancelled = 0;
  #order = 0;

  /** When the next one is due; Infinity if there is none. */
  get nextMs(): number {
    for (let first = this.#heap.peek(); first !== undefined; first = this.#heap.peek()) {
      if (first.callback !== undefined) return first.atMs;
      this.#heap.pop();
      this.#cancelled -= 1;
    }
    return Infinity;
  }

  add(atMs: number, callback: () => void): Timer {
    this.#order += 1;
    const timer: Timer = { atMs, order: this.#order, callback };
    this.#heap.push(timer);
    return timer;
  }

  cancel(timer: Timer): void {
    if (timer.callback === undefined) return;
    timer.callback = undefined;
    this.#cancelled += 1;
    if (this.#cancelled > keptCancelled && this.#cancelled * 2 > this.#heap.size) this.#cleanUp();
  }

  /** Takes everything that is due by `nowMs`, in order. */
  takeDue(nowMs: number): readonly Timer[] {
    const due: Timer[] = [];
    while (this.nextMs <= nowMs) due.push(this.#heap.pop() as Timer);
    return due;
  }

  clear(): void {
    this.#heap = new Heap(isBefore);
    this.#cancelled = 0;
  }

  #cleanUp(): void {
    this.#heap.retain((timer) => timer.callback !== undefined);
    this.#cancelled = 0;
  }
}
