import type { Clock } from "@revoada/fabric";
import { ControlBusyError } from "./errors.ts";
import { minItemBytes, stepBytes, type WorkSlices } from "./work-slices.ts";

/** The owner of writes: one connection. */
export interface Writer<Write> {
  /** Runs a write, and calls {@link WriteGate.leave} once it is answered. Must not throw. */
  start(write: Write): void;
  refuse(write: Write, error: ControlBusyError): void;
}

interface QueuedWrite<Write> {
  readonly write: Write;
  readonly sinceMs: number;
}

export interface WriteGateLimits {
  /** Writes that run at once. */
  readonly running: number;
  /** No write starts while those that run have this size. */
  readonly runningBytes: number;
  /** Maximum number of queued writes, and their maximum wait. */
  readonly waiting: number;
  readonly waitMs: number;
  /** Total size of running and queued writes. */
  readonly bytes: number;
}

const defaultLimits: WriteGateLimits = {
  // More writes make larger appends, but each scavenge copies the state of all of them.
  running: 1024,
  runningBytes: 4 * 1024 * 1024,
  waiting: 10_000,
  waitMs: 30_000,
  bytes: 64 * 1024 * 1024,
};

/**
 * Limits concurrent writes, so that each commits soon after it is proposed. Others queue fairly per connection, and are
 * rejected with `CONTROL_BUSY`, before being proposed, if the queue is full or they wait too long.
 */
export class WriteGate<Write extends { readonly bytes: number }> {
  readonly #clock: Clock;
  readonly #slices: WorkSlices;
  readonly #limits: WriteGateLimits;
  readonly #queues = new Map<Writer<Write>, QueuedWrite<Write>[]>();
  #running = 0;
  #runningBytes = 0;
  #waiting = 0;
  #bytes = 0;
  #isDraining = false;

  constructor(clock: Clock, slices: WorkSlices, limits: Partial<WriteGateLimits> = {}) {
    this.#clock = clock;
    this.#slices = slices;
    this.#limits = { ...defaultLimits, ...limits };
  }

  /** Starts the write now or later, or refuses it. */
  enter(writer: Writer<Write>, write: Write): void {
    const { waiting, bytes } = this.#limits;
    if (this.#bytes + write.bytes > bytes) return writer.refuse(write, new ControlBusyError("bytes of writes", bytes));
    if (this.#hasRoom && this.#waiting === 0) {
      this.#bytes += write.bytes;
      return this.#start(writer, write);
    }
    if (this.#waiting >= waiting) return writer.refuse(write, new ControlBusyError("waiting writes", waiting));
    this.#waiting += 1;
    this.#bytes += write.bytes;
    const queue = this.#queues.get(writer) ?? [];
    queue.push({ write, sinceMs: this.#clock.monotonicMs() });
    this.#queues.set(writer, queue);
  }

  /** Makes room after a write that was started has been answered. */
  leave(write: Write): void {
    this.#running -= 1;
    this.#runningBytes -= write.bytes;
    this.#bytes -= write.bytes;
    if (this.#waiting === 0 || this.#isDraining) return;
    this.#isDraining = true;
    // Deferred, so that the other writes of the same commit have made room too.
    queueMicrotask(() => this.#slices.add(() => this.#drain()));
  }

  get #hasRoom(): boolean {
    return this.#running < this.#limits.running && this.#runningBytes < this.#limits.runningBytes;
  }

  #start(writer: Writer<Write>, write: Write): void {
    this.#running += 1;
    this.#runningBytes += write.bytes;
    writer.start(write);
  }

  /** Starts a few writes of the next connection, or refuses those that have waited for too long. True if more may be ready. */
  #drain(): boolean {
    const { waitMs } = this.#limits;
    const [writer, queue] = this.#queues.entries().next().value as [Writer<Write>, QueuedWrite<Write>[]];
    const nowMs = this.#clock.monotonicMs();
    for (let bytes = 0; bytes < stepBytes && queue.length > 0 && this.#hasRoom;) {
      const { write, sinceMs } = queue.shift() as QueuedWrite<Write>;
      bytes += Math.max(write.bytes, minItemBytes);
      this.#waiting -= 1;
      if (nowMs - sinceMs <= waitMs) this.#start(writer, write);
      else {
        this.#bytes -= write.bytes;
        writer.refuse(write, new ControlBusyError("running writes", this.#limits.running));
      }
    }
    this.#queues.delete(writer);
    if (queue.length > 0) this.#queues.set(writer, queue);
    this.#isDraining = this.#waiting > 0 && this.#hasRoom;
    return this.#isDraining;
  }
}
