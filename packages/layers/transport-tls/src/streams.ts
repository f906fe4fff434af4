import type { NodeId } from "@revoada/fabric";
import {
  dataHeaderBytes,
  encodeControl,
  type Failure,
  type Frame,
  peekSegment,
  writeDataHeader,
} from "./core/frame.ts";
import { BackpressureError, type ClosedError, ProtocolViolationError } from "./errors.ts";
import type { TransportLimits } from "./limits.ts";
import { MessageBuffers } from "./message-buffers.ts";
import { PeerStream, type StreamCarrier } from "./stream.ts";
import type { Wire } from "./wire.ts";

/** Streams fill the outbox only up to this size, to keep the latency of other frames low. */
const pumpedBytes = 512 * 1024;

interface Reservation {
  readonly stream: PeerStream;
  readonly bytes: number;
  readonly granted: () => void;
}

/** The streams of one connection. Schedules their segments and bounds the memory of large messages. */
export class Streams implements StreamCarrier {
  readonly peer: NodeId;
  readonly binding: Uint8Array;
  readonly windowBytes: number;
  readonly queueBytes: number;
  readonly buffers: MessageBuffers = new MessageBuffers();
  readonly #wire: Wire;
  readonly #limits: TransportLimits;
  readonly #open = new Map<number, PeerStream>();
  readonly #ready = new Set<PeerStream>();
  readonly #reservations: Reservation[] = [];
  #largeFreeBytes: number;
  #lastId: number;
  #localCount = 0;
  #pumping = false;

  constructor(wire: Wire, limits: TransportLimits) {
    this.peer = wire.peer;
    this.binding = wire.binding;
    this.windowBytes = limits.streamWindowBytes;
    this.queueBytes = limits.queueBytes;
    this.#wire = wire;
    this.#limits = limits;
    this.#largeFreeBytes = limits.largeMessageBytes;
    // Diallers use odd numbers and acceptors even ones, so that both may open at once.
    this.#lastId = wire.dialledHere ? -1 : 0;
  }

  /** The number of open streams of both sides. */
  get count(): number {
    return this.#open.size;
  }

  /** Opens a stream. Throws `TRANSPORT_BACKPRESSURE` if too many are open. */
  create(protocol: number): PeerStream {
    if (this.#localCount >= this.#limits.streams) {
      throw new BackpressureError("open streams", this.#localCount, this.#limits.streams);
    }
    do this.#lastId = (this.#lastId + 2) >>> 0;
    while (this.#open.has(this.#lastId));
    const id = this.#lastId;
    this.#localCount += 1;
    const stream = new PeerStream(this, id, 0);
    this.#open.set(id, stream);
    this.#control({ kind: "stream-open", id, protocol, creditBytes: this.windowBytes });
    return stream;
  }

  /** Accepts the peer's stream, or returns undefined if too many are open. Throws `TRANSPORT_PROTOCOL_VIOLATION`. */
  accept(id: number, creditBytes: number): PeerStream | undefined {
    if (this.#isLocal(id) || this.#open.has(id))
      throw new ProtocolViolationError(`the peer may not open stream id ${id}`);
    const open = this.#open.size - this.#localCount;
    if (open >= this.#limits.streams) {
      this.refuse(id, new BackpressureError("open streams", open, this.#limits.streams));
      return undefined;
    }
    const stream = new PeerStream(this, id, creditBytes);
    this.#open.set(id, stream);
    this.writeCredit(id, this.windowBytes);
    return stream;
  }

  refuse(id: number, failure: Failure): void {
    this.#control({ kind: "stream-abort", id, failure });
  }

  /** The buffer for an arriving segment, if its message has one. */
  placeFor(head: Uint8Array, bodyBytes: number): Uint8Array | undefined {
    const segment = peekSegment(head, bodyBytes);
    return segment && this.#open.get(segment.id)?.placeFor(segment);
  }

  /**
   * Handles a received segment. The result says whether its bytes are retained. Throws `TRANSPORT_PROTOCOL_VIOLATION`.
   */
  onData(frame: Extract<Frame, { readonly kind: "stream-data" }>): "done" | "keeps" {
    return this.#open.get(frame.id)?.onData(frame.totalBytes, frame.last, frame.payload) ?? "done";
  }

  /** Frames for a closed stream were in flight when it closed, and are ignored. */
  onFrame(frame: Extract<Frame, { readonly kind: "stream-credit" | "stream-end" | "stream-abort" }>): void {
    const stream = this.#open.get(frame.id);
    if (stream === undefined) return;
    switch (frame.kind) {
      case "stream-credit":
        return stream.onCredit(frame.creditBytes);
      case "stream-end":
        return stream.onEnd();
      case "stream-abort":
        return stream.onAbort(frame.failure);
    }
  }

  /** Writes segments round-robin while the outbox has room. */
  pump(): void {
    if (this.#pumping) return;
    this.#pumping = true;
    for (const stream of this.#ready) {
      if (this.#wire.outbox.queuedBytes >= pumpedBytes) break;
      this.#ready.delete(stream);
      if (!stream.sendable) continue;
      stream.pump();
      // Moves the stream to the end, where this loop reaches it again.
      if (stream.sendable) this.#ready.add(stream);
    }
    this.#pumping = false;
  }

  breakAll(error: ClosedError): void {
    for (const stream of [...this.#open.values()]) stream.break(error);
  }

  ready(stream: PeerStream): void {
    this.#ready.add(stream);
    this.pump();
  }

  writeSegment(id: number, totalBytes: number | undefined, last: boolean, payload: Uint8Array): void {
    if (this.#wire.ended) return;
    const { outbox } = this.#wire;
    const offset = outbox.reserve(dataHeaderBytes(totalBytes !== undefined));
    writeDataHeader(outbox.slab, offset, id, totalBytes, last, payload.length);
    outbox.append(payload);
  }

  writeCredit(id: number, creditBytes: number): void {
    this.#control({ kind: "stream-credit", id, creditBytes });
  }

  writeEnd(id: number): void {
    this.#control({ kind: "stream-end", id });
  }

  writeAbort(id: number, failure: Failure): void {
    this.#control({ kind: "stream-abort", id, failure });
  }

  reserveLarge(stream: PeerStream, bytes: number, granted: () => void): void {
    this.#reservations.push({ stream, bytes, granted });
    this.#grantReservations();
  }

  freeLarge(bytes: number): void {
    this.#largeFreeBytes += bytes;
    this.#grantReservations();
  }

  release(stream: PeerStream): void {
    if (!this.#open.delete(stream.id)) return;
    if (this.#open.size === 0) this.buffers.clear();
    this.#ready.delete(stream);
    const index = this.#reservations.findIndex((reservation) => reservation.stream === stream);
    if (index >= 0) this.#reservations.splice(index, 1);
    this.#grantReservations();
    if (this.#isLocal(stream.id)) this.#localCount -= 1;
  }

  /** Grants reservations in order, so that a very large message is not starved. */
  #grantReservations(): void {
    for (
      let reservation = this.#reservations[0];
      reservation !== undefined && reservation.bytes <= this.#largeFreeBytes;
      reservation = this.#reservations[0]
    ) {
      this.#reservations.shift();
      this.#largeFreeBytes -= reservation.bytes;
      reservation.granted();
    }
  }

  #isLocal(id: number): boolean {
    return (id % 2 === 1) === this.#wire.dialledHere;
  }

  #control(frame: Parameters<typeof encodeControl>[0]): void {
    if (!this.#wire.ended) this.#wire.outbox.append(encodeControl(frame));
  }
}
