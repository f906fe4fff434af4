import { type Duplex, isFabricError, type NodeId, type ReceiveOptions } from "@revoada/fabric";
import { ignore, Notifier } from "@revoada/utils";
import { type Failure, maxPayloadBytes, type SegmentHead } from "./core/frame.ts";
import { messageCost, segmentBytes, segmentCost } from "./core/segment.ts";
import { ReceiveWindow, SendWindow } from "./core/window.ts";
import { BackpressureError, ClosedError, ProtocolViolationError, RemoteError, TooLargeError } from "./errors.ts";
import type { MessageBuffers } from "./message-buffers.ts";

/** Messages of this size or more get a reusable buffer. */
const minReusedBytes = 32 * 1024;

/** What a stream needs of the connection that carries it. */
export interface StreamCarrier {
  readonly peer: NodeId;
  readonly binding: Uint8Array;
  readonly windowBytes: number;
  readonly queueBytes: number;
  /** Memory for large messages. */
  readonly buffers: MessageBuffers;
  writeSegment(id: number, totalBytes: number | undefined, last: boolean, payload: Uint8Array): void;
  writeCredit(id: number, creditBytes: number): void;
  writeEnd(id: number): void;
  writeAbort(id: number, failure: Failure): void;
  /** The stream has something to send and the credit for it. */
  ready(stream: PeerStream): void;
  /** Reserves memory for a message larger than the window. Calls `granted` as soon as enough is free. */
  reserveLarge(stream: PeerStream, bytes: number, granted: () => void): void;
  /** Releases reserved memory. */
  freeLarge(bytes: number): void;
  /** Removes a stream that has ended in both directions, and cancels its pending reservation. */
  release(stream: PeerStream): void;
}

interface Outgoing {
  readonly message: Uint8Array | "end";
  offset: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

interface Incoming {
  readonly message: Uint8Array;
  readonly largeBytes: number;
}

interface Assembly {
  readonly totalBytes: number;
  readonly largeBytes: number;
  /** Segments received before a buffer was allocated, or the only segment of a message. */
  readonly parts: Uint8Array[];
  /** The buffer for the whole message, once memory is reserved. */
  buffer: Uint8Array | undefined;
  filled: number;
}

/** A bidirectional stream over a shared connection, with credit-based flow control. */
export class PeerStream implements Duplex {
  readonly peer: NodeId;
  readonly channelBinding: Uint8Array;
  readonly id: number;
  /** Called once: when the peer accepts the stream by granting credit, or with its error. */
  onOpened: ((error: unknown) => void) | undefined;
  readonly #carrier: StreamCarrier;
  readonly #receiveWindow: ReceiveWindow;
  readonly #sendWindow: SendWindow;
  readonly #outgoing: Outgoing[] = [];
  #outgoingBytes = 0;
  readonly #incoming: Incoming[] = [];
  #assembly: Assembly | undefined;
  #largeHeldBytes = 0;
  readonly #changed = new Notifier();
  #closing: Promise<void> | undefined;
  #localEnded = false;
  #remoteEnded = false;
  #broken: ClosedError | undefined;

  constructor(carrier: StreamCarrier, id: number, creditBytes: number) {
    this.peer = carrier.peer;
    this.channelBinding = carrier.binding;
    this.id = id;
    this.#carrier = carrier;
    this.#receiveWindow = new ReceiveWindow(carrier.windowBytes);
    this.#sendWindow = new SendWindow(creditBytes);
  }

  send(message: Uint8Array): Promise<void> {
    if (this.#broken !== undefined) return Promise.reject(this.#broken);
    if (this.#closing !== undefined) return Promise.reject(new ClosedError("the stream's sending side is closed"));
    if (message.length > maxPayloadBytes) {
      return Promise.reject(new TooLargeError("stream message", message.length, maxPayloadBytes));
    }
    const queued = this.#outgoingBytes + messageCost(message.length);
    if (this.#outgoing.length > 0 && queued > this.#carrier.queueBytes) {
      return Promise.reject(new BackpressureError("stream", this.#outgoingBytes, this.#carrier.queueBytes));
    }
    this.#outgoingBytes = queued;
    return this.#enqueue(message);
  }

  async *receive({ reuse = false }: ReceiveOptions = {}): AsyncGenerator<Uint8Array> {
    for (;;) {
      if (this.#broken !== undefined) throw this.#broken;
      const next = this.#incoming.shift();
      if (next !== undefined) {
        this.#consumed(next);
        yield next.message;
        if (reuse && next.message.length >= minReusedBytes) this.#carrier.buffers.give(next.message);
      } else if (this.#remoteEnded) {
        return;
      } else {
        await this.#changed.next();
      }
    }
  }

  close(): Promise<void> {
    if (this.#broken !== undefined) return Promise.resolve();
    this.#closing ??= this.#enqueue("end");
    return this.#closing;
  }

  abort(reason?: unknown): void {
    if (this.#broken !== undefined || (this.#localEnded && this.#remoteEnded)) return;
    const failure = isFabricError(reason)
      ? { code: reason.code, message: reason.message, retryable: reason.retryable }
      : { code: "TRANSPORT_CLOSED", message: "the stream was aborted", retryable: true };
    this.#carrier.writeAbort(this.id, failure);
    this.break(new ClosedError("the stream was aborted here", reason));
  }

  /** True if a segment can be sent now. */
  get sendable(): boolean {
    const next = this.#outgoing[0];
    if (next === undefined || this.#broken !== undefined) return false;
    return (
      next.message === "end" ||
      this.#sendWindow.creditBytes >= segmentCost(this.#nextSegmentBytes(next.message, next.offset))
    );
  }

  /** Hands the next segment to the carrier. Called only while {@link sendable}. */
  pump(): void {
    const next = this.#outgoing[0] as Outgoing;
    if (next.message === "end") {
      this.#outgoing.shift();
      this.#localEnded = true;
      this.#carrier.writeEnd(this.id);
      next.resolve();
      this.#releaseIfOver();
      return;
    }
    const { message, offset } = next;
    const bytes = this.#nextSegmentBytes(message, offset);
    const last = offset + bytes === message.length;
    this.#sendWindow.use(segmentCost(bytes));
    const payload = bytes === message.length ? message : message.subarray(offset, offset + bytes);
    this.#carrier.writeSegment(this.id, offset === 0 ? message.length : undefined, last, payload);
    next.offset = offset + bytes;
    if (!last) return;
    this.#outgoing.shift();
    this.#outgoingBytes -= messageCost(message.length);
    next.resolve();
  }

  /**
   * The buffer for an arriving segment: part of its message's buffer, or a new one for a large single-segment message.
   * Undefined if there is none or the segment does not fit.
   */
  placeFor({ payloadBytes, totalBytes }: SegmentHead): Uint8Array | undefined {
    if (totalBytes !== undefined) {
      const alone = totalBytes === payloadBytes && totalBytes >= minReusedBytes && totalBytes <= segmentBytes;
      return alone ? this.#carrier.buffers.take(totalBytes) : undefined;
    }
    const { buffer, filled } = this.#assembly ?? {};
    if (buffer === undefined || filled === undefined || filled + payloadBytes > buffer.length) return undefined;
    return buffer.subarray(filled, filled + payloadBytes);
  }

  /**
   * Handles a received segment. The result says whether its bytes are retained. Throws `TRANSPORT_PROTOCOL_VIOLATION`.
   */
  onData(totalBytes: number | undefined, last: boolean, payload: Uint8Array): "done" | "keeps" {
    if (this.#broken !== undefined) return "done";
    if (this.#remoteEnded) throw new ProtocolViolationError(`data on stream ${this.id} after its end`);
    // Checks the first segment's credit before reserving memory for the rest.
    this.#receiveWindow.receive(segmentCost(payload.length));
    const assembly = totalBytes === undefined ? this.#assembly : this.#begin(totalBytes, segmentCost(payload.length));
    if (assembly === undefined)
      throw new ProtocolViolationError(`stream ${this.id} continues a message that never began`);
    const offset = assembly.filled;
    const end = offset + payload.length;
    const complete = end === assembly.totalBytes;
    if (end > assembly.totalBytes || last !== complete || (!last && payload.length !== segmentBytes)) {
      throw new ProtocolViolationError(`segment of ${payload.length} bytes at ${offset} of ${assembly.totalBytes}`);
    }
    assembly.filled = end;
    const { buffer } = assembly;
    if (buffer === undefined) assembly.parts.push(payload);
    // A placed segment is already in the buffer.
    else if (payload.buffer !== buffer.buffer) buffer.set(payload, offset);
    if (complete) {
      this.#assembly = undefined;
      this.#incoming.push({ message: buffer ?? joined(assembly.parts), largeBytes: assembly.largeBytes });
      this.#changed.notify();
    }
    return buffer === undefined ? "keeps" : "done";
  }

  /** Handles a credit frame. Throws `TRANSPORT_PROTOCOL_VIOLATION`. */
  onCredit(creditBytes: number): void {
    if (this.#broken !== undefined) return;
    this.#sendWindow.add(creditBytes);
    this.#opened(undefined);
    if (this.sendable) this.#carrier.ready(this);
  }

  /** The peer has closed its sending side. */
  onEnd(): void {
    if (this.#broken !== undefined) return;
    if (this.#remoteEnded || this.#assembly !== undefined) {
      throw new ProtocolViolationError(`stream ${this.id} ended twice or within a message`);
    }
    this.#remoteEnded = true;
    this.#changed.notify();
    this.#releaseIfOver();
  }

  /** The peer has aborted the stream. */
  onAbort(failure: Failure): void {
    const cause = new RemoteError(this.peer, failure.code, failure.message, failure.retryable);
    this.#opened(cause);
    this.break(new ClosedError("the stream was aborted by the other side", cause));
  }

  /** Ends both directions without notifying the peer, and drops unconsumed messages. */
  break(error: ClosedError): void {
    if (this.#broken !== undefined) return;
    this.#broken = error;
    this.#opened(error);
    this.#incoming.length = 0;
    this.#assembly = undefined;
    for (const waiting of this.#outgoing.splice(0)) waiting.reject(error);
    this.#changed.notify();
    this.#carrier.release(this);
    this.#carrier.freeLarge(this.#largeHeldBytes);
    this.#largeHeldBytes = 0;
  }

  #begin(totalBytes: number, receivedCost: number): Assembly {
    if (this.#assembly !== undefined)
      throw new ProtocolViolationError(`stream ${this.id} began a message within another`);
    const cost = messageCost(totalBytes);
    const large = cost > this.#receiveWindow.windowBytes;
    const assembly: Assembly = { totalBytes, largeBytes: large ? cost : 0, parts: [], buffer: undefined, filled: 0 };
    this.#assembly = assembly;
    if (large) {
      // One large message at a time: until it is consumed, the peer may send only one more window.
      if (this.#largeHeldBytes === 0) this.#reserve(assembly);
      return assembly;
    }
    if (totalBytes > segmentBytes) this.#prepare(assembly);
    // A message that fits the window may need all freed credit, so it is granted now.
    if (this.#receiveWindow.shortfall(cost - receivedCost) > 0) this.#credit(this.#receiveWindow.refill());
    return assembly;
  }

  /** Reserves memory for a whole large message, which leaves the window free for the next one. */
  #reserve(assembly: Assembly): void {
    const { largeBytes } = assembly;
    this.#carrier.reserveLarge(this, largeBytes, () => {
      this.#prepare(assembly);
      this.#largeHeldBytes += largeBytes;
      this.#receiveWindow.grant(largeBytes);
      this.#carrier.writeCredit(this.id, largeBytes);
    });
  }

  /** Allocates a message's buffer and copies the segments received so far. */
  #prepare(assembly: Assembly): void {
    // Uninitialized memory is safe here: a message is delivered only when complete.
    const buffer = this.#carrier.buffers.take(assembly.totalBytes);
    let offset = 0;
    for (const part of assembly.parts.splice(0)) {
      buffer.set(part, offset);
      offset += part.length;
    }
    assembly.buffer = buffer;
  }

  #consumed(incoming: Incoming): void {
    if (incoming.largeBytes > 0) {
      this.#largeHeldBytes -= incoming.largeBytes;
      this.#carrier.freeLarge(incoming.largeBytes);
    }
    const credit = this.#receiveWindow.consume(messageCost(incoming.message.length));
    this.#credit(this.#assembly === undefined ? credit : credit + this.#receiveWindow.refill());
    // The next large message was waiting for this one to be consumed.
    if (incoming.largeBytes > 0 && this.#assembly !== undefined && this.#assembly.largeBytes > 0)
      this.#reserve(this.#assembly);
  }

  #credit(bytes: number): void {
    if (bytes > 0 && !this.#remoteEnded) this.#carrier.writeCredit(this.id, bytes);
  }

  #enqueue(message: Uint8Array | "end"): Promise<void> {
    const sent = new Promise<void>((resolve, reject) => {
      this.#outgoing.push({ message, offset: 0, resolve, reject });
    });
    // The caller may await the result later, or never.
    sent.catch(ignore("the caller gets the error"));
    if (this.sendable) this.#carrier.ready(this);
    return sent;
  }

  #nextSegmentBytes(message: Uint8Array, offset: number): number {
    return Math.min(segmentBytes, message.length - offset);
  }

  #opened(error: unknown): void {
    const { onOpened } = this;
    this.onOpened = undefined;
    onOpened?.(error);
  }

  #releaseIfOver(): void {
    if (this.#localEnded && this.#remoteEnded) this.#carrier.release(this);
  }
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const [only] = parts;
  return parts.length === 1 && only !== undefined ? only : Buffer.concat(parts);
}
