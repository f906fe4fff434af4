import type { Socket } from "node:net";
import { decodeWire } from "../wire/decode.ts";
import { takeWritten, wireWriter, writeFrame } from "../wire/encode.ts";
import { ControlClosedError, ControlProtocolError, ControlTooLargeError } from "./errors.ts";
import { FrameReader, maxFrameBytes, preface } from "./frame-reader.ts";
import { minItemBytes, stepBytes, type WorkSlices } from "./work-slices.ts";

/** A protocol message: type, call id and unvalidated fields. */
export interface Frame {
  readonly type: string;
  readonly id: number;
  readonly rest: readonly unknown[];
  /** Encoded size. */
  readonly bytes: number;
}

export interface FramedSocketEvents {
  /** The other side's preface has come. */
  readonly onGreeting?: () => void;
  /** Throwing closes the connection. */
  readonly onFrame: (frame: Frame) => void;
  /** Called once, without an error after a clean close. */
  readonly onClosed: (error: Error | undefined) => void;
}

const batchBytes = 65_536;

/** Frames over a socket, with backpressure on what is sent. A peer that breaks the protocol is cut off. */
export class FramedSocket {
  readonly #socket: Socket;
  readonly #reader = new FrameReader();
  readonly #events: FramedSocketEvents;
  readonly #unsent = wireWriter();
  #closed = false;
  #isBlocked = false;
  #fault: Error | undefined;
  #drains: (() => void)[] = [];

  /** With `slices`, frames are handled round-robin with those of other sockets, and reading pauses meanwhile. */
  constructor(socket: Socket, events: FramedSocketEvents, slices?: WorkSlices) {
    this.#socket = socket;
    this.#events = events;
    socket.on("data", (bytes: Uint8Array) => {
      const frames = this.#reader.push(bytes);
      if (slices === undefined) while (this.#takeNext(frames));
      else this.#takeInSlices(frames, slices);
    });
    socket.on("drain", () => this.#wake());
    // Node emits no `drain` after `end()`.
    socket.on("finish", () => this.#wake());
    socket.on("error", (error) => {
      this.#fault ??= error;
    });
    socket.on("close", () => this.#close());
    socket.write(preface);
  }

  /** True while the socket's buffer is full. */
  get isBlocked(): boolean {
    return this.#isBlocked;
  }

  /** Resolves once the socket has room, or is closed. */
  drained(): Promise<void> {
    return this.#isBlocked ? new Promise((resolve) => this.#drains.push(resolve)) : Promise.resolve();
  }

  /** Queues a message and returns its size, or drops it if the connection is closed. Throws `CONTROL_TOO_LARGE` with nothing sent. */
  send(message: readonly [type: string, id: number, ...rest: unknown[]]): number {
    if (this.#closed) return 0;
    const unsent = this.#unsent;
    const start = unsent.length;
    if (start === 0) process.nextTick(this.#flush);
    try {
      const length = writeFrame(unsent, message);
      if (length > maxFrameBytes) throw new ControlTooLargeError(length, maxFrameBytes);
    } catch (error) {
      unsent.length = start;
      throw error;
    }
    const bytes = unsent.length - start;
    if (unsent.length >= batchBytes) this.#flush();
    return bytes;
  }

  /** Writes the frames of this tick with one system call. */
  readonly #flush = (): void => {
    const bytes = takeWritten(this.#unsent);
    if (bytes.length > 0 && this.#socket.writable) this.#isBlocked = !this.#socket.write(bytes);
  };

  /** Closes after sending the queued frames. */
  end(): void {
    this.#flush();
    this.#socket.end();
  }

  /** Closes immediately. */
  destroy(error?: Error): void {
    this.#fault ??= error;
    this.#socket.destroy();
  }

  /**
   * Stops reading while the output is blocked, so that a client that does not read cannot queue responses without bound. Each drain is followed by one
   * step, so that a stream which refills the output cannot starve calls.
   */
  #takeInSlices(frames: Iterator<Uint8Array, void>, slices: WorkSlices): void {
    let isDone = false;
    const step = (): boolean => {
      const hasMore = this.#takeNext(frames);
      if (this.#isBlocked) {
        this.#drains.push(() => (hasMore ? slices.add(step) : this.#socket.resume()));
        return false;
      }
      isDone = !hasMore;
      if (isDone) this.#socket.resume();
      return hasMore;
    };
    slices.add(step);
    if (!isDone) this.#socket.pause();
  }

  /** Handles the next few frames; false if there are no more. Passing each stage together keeps its code in the CPU's caches. */
  #takeNext(frames: Iterator<Uint8Array, void>): boolean {
    if (this.#closed || this.#socket.destroyed) return false;
    try {
      const wasGreeted = this.#reader.greeted;
      const batch: Frame[] = [];
      let weight = 0;
      while (weight < stepBytes) {
        const step = frames.next();
        if (step.done === true) break;
        batch.push(openFrame(step.value));
        weight += Math.max(step.value.length, minItemBytes);
      }
      if (!wasGreeted && this.#reader.greeted) this.#events.onGreeting?.();
      for (const frame of batch) this.#events.onFrame(frame);
      return weight >= stepBytes;
    } catch (error) {
      this.destroy(error instanceof Error ? error : new ControlProtocolError("unknown fault"));
      return false;
    }
  }

  #wake(): void {
    this.#isBlocked = false;
    for (const drained of this.#drains.splice(0)) drained();
  }

  #close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#wake();
    this.#events.onClosed(this.#fault);
  }
}

function openFrame(bytes: Uint8Array): Frame {
  const value = decodeWire(bytes, (reason) => new ControlProtocolError(reason));
  const fields = Array.isArray(value) ? (value as readonly unknown[]) : [];
  const type = fields[0];
  const id = fields[1];
  if (typeof type !== "string" || typeof id !== "number" || !Number.isSafeInteger(id) || id < 0) {
    throw new ControlProtocolError("a frame without a type or call id");
  }
  return { type, id, rest: fields.slice(2), bytes: bytes.length };
}

/** The error of calls that are pending when the connection closes. */
export function closedError(what: string, cause: Error | undefined, retryable: boolean): ControlClosedError {
  return new ControlClosedError(what, { retryable, ...(cause === undefined ? {} : { cause }) });
}
