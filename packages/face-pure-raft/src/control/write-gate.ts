import type { Clock } from "@revoada/fabric";
import { ControlBusyError } from "./errors.ts";
import type { WorkSlices } from "./work-slices.ts";

/** A write waiting for admission. */
export interface PendingWrite {
  readonly bytes: number;
  /** Runs it; resolves when it is answered and never rejects. */
  readonly start: () => Promise<void>;
  readonly refuse: (error: ControlBusyError) => void;
}

export interface WriteGateLimits {
  /** Writes that run at once. */
  readonly running: number;
  /** Maximum number of queued writes, and their maximum wait. */
  readonly waiting: number;
  readonly waitMs: number;
  /** Total size of running and queued writes. */
  readonly bytes: number;
}

const defaultLimits: WriteGateLimits = {
  // More would not make writes cheaper: their state would outlive the young generation of the heap.
  running: 256,
  waiting: 10_000,
  waitMs: 30_000,
  bytes: 64 * 1024 * 1024,
};

/**
 * Limits concurrent writes, so that each commits soon after it is proposed. Others queue fairly per connection, and are
 * rejected with `CONTROL_BUSY`, before being proposed, if the queue is full or they wait too long.
 */
export class WriteGate {
  readonly #clock: Clock;
  readonly #slices: WorkSlices;
  readonly #limits: WriteGateLimits;
  readonly #queues = new Map<object, { readonly write: PendingWrite; readonly sinceMs: number }[]>();
  #running = 0;
  #waiting = 0;
  #bytes = 0;

  constructor(clock: Clock, slices: WorkSlices, limits: Partial<WriteGateLimits> = {}) {
    this.#clock = clock;
    this.#slices = slices;
    this.#limits = { ...defaultLimits, ...limits };
  }

  /** Starts the write now or later, or refuses it. */
  enter(connection: object, write: PendingWrite): void {
    const { running, waiting, bytes } = this.#limits;
    if (this.#bytes + write.bytes > bytes) return write.refuse(new ControlBusyError("bytes of writes", bytes));
    if (this.#running < running && this.#waiting === 0) {
      this.#bytes += write.bytes;
      return this.#start(write);
    }
    if (this.#waiting >= waiting) return write.refuse(new ControlBusyError("waiting writes", waiting));
    this.#waiting += 1;
    this.#bytes += write.bytes;
    const queue = this.#queues.get(connection) ?? [];
    queue.push({ write, sinceMs: this.#clock.monotonicMs() });
    this.#queues.set(connection, queue);
  }

  #start(write: PendingWrite): void {
    this.#running += 1;
    void write.start().then(() => {
      this.#running -= 1;
      this.#bytes -= write.bytes;
      if (this.#waiting > 0) this.#slices.add(() => this.#next());
    });
  }

  /** Starts the next write. True if one was refused instead, because it had waited for too long. */
  #next(): boolean {
    const [first] = this.#queues;
    if (first === undefined || this.#running >= this.#limits.running) return false;
    const [connection, queue] = first;
    const { write, sinceMs } = queue.shift() as (typeof queue)[number];
    this.#queues.delete(connection);
    if (queue.length > 0) this.#queues.set(connection, queue);
    this.#waiting -= 1;
    if (this.#clock.monotonicMs() - sinceMs <= this.#limits.waitMs) {
      this.#start(write);
      return false;
    }
    this.#bytes -= write.bytes;
    write.refuse(new ControlBusyError("running writes", this.#limits.running));
    return true;
  }
}
