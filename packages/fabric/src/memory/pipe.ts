import type { NodeId } from "../ids.ts";
import type { Clock } from "../seams/clock.ts";
import type { TransportChannel } from "../seams/transport.ts";
import { type Frame, frameBytes } from "./frames.ts";

/** The frame metadata passed to a shaper. */
export interface FramePassport {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly channel: TransportChannel;
  readonly kind: "message" | "request" | "response" | "stream";
  /** The protocol name. Present on messages, requests and stream openings. */
  readonly protocol?: string;
  readonly bytes: number;
}

/** A shaper's decision. An empty verdict passes the frame. */
export interface FrameVerdict {
  /** Drops the frame. A request then times out, and a stream is aborted. */
  readonly drop?: boolean;
  /** Added to the link's latency. */
  readonly delayMs?: number;
  /** The number of deliveries, for messages only. Default: 1. */
  readonly copies?: number;
  /** Messages only: may overtake earlier frames. */
  readonly unordered?: boolean;
}

/** Decides how each frame is delivered. */
export type FrameShaper = (frame: FramePassport) => FrameVerdict | undefined;

/** A pipe's view of the network. */
export interface PipeDependencies {
  latencyMs(from: NodeId, to: NodeId): number;
  isCut(from: NodeId, to: NodeId): boolean;
  judge(frame: FramePassport): FrameVerdict;
  /** Runs `callback` as input of a host. */
  arrive(at: Clock, delayMs: number, callback: () => void): void;
  count(what: "delivered" | "dropped" | "held"): void;
}

interface Travelling {
  readonly frame: Frame;
  readonly bytes: number;
}

const kinds: Readonly<Record<Frame["type"], FramePassport["kind"]>> = {
  message: "message",
  request: "request",
  response: "response",
  failure: "response",
  "stream-open": "stream",
  "stream-accepted": "stream",
  "stream-refused": "stream",
  "stream-data": "stream",
  "stream-credit": "stream",
  "stream-end": "stream",
  "stream-abort": "stream",
  fin: "stream",
};

/** One direction of a connection. Delivers in order after the link's latency, and buffers while the link is cut. */
export class Pipe {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly #channel: TransportChannel;
  readonly #clock: Clock;
  readonly #dependencies: PipeDependencies;
  readonly #deliver: (frame: Frame) => void;
  readonly #queue: Travelling[] = [];
  /** Frames at the front of the queue that became due while the link was cut. */
  #overdue = 0;
  #lastArrivalMs = 0;
  queuedBytes = 0;

  constructor(
    link: { readonly from: NodeId; readonly to: NodeId; readonly channel: TransportChannel; readonly clock: Clock },
    dependencies: PipeDependencies,
    deliver: (frame: Frame) => void,
  ) {
    this.from = link.from;
    this.to = link.to;
    this.#channel = link.channel;
    this.#clock = link.clock;
    this.#dependencies = dependencies;
    this.#deliver = deliver;
  }

  /** Returns false if the frame was dropped. */
  push(frame: Frame): boolean {
    const bytes = frameBytes(frame);
    const verdict = frame.type === "fin" ? {} : this.#dependencies.judge(this.#passport(frame, bytes));
    const copies = frame.type === "message" ? (verdict.copies ?? 1) : 1;
    if (verdict.drop === true || copies < 1) {
      this.#dependencies.count("dropped");
      return false;
    }
    const delayMs = this.#dependencies.latencyMs(this.from, this.to) + (verdict.delayMs ?? 0);
    const overtakes = frame.type === "message" && verdict.unordered === true;
    for (let copy = 0; copy < copies; copy += 1) {
      if (overtakes) this.#sendAside(frame, bytes, delayMs);
      else this.#sendInOrder(frame, bytes, delayMs);
    }
    return true;
  }

  /** Sends the buffered frames after the link is restored. */
  resume(): void {
    const overdue = this.#overdue;
    this.#overdue = 0;
    for (let index = 0; index < overdue; index += 1) this.#schedule(0);
  }

  /** Discards frames in flight. */
  clear(): void {
    this.#queue.length = 0;
    this.#overdue = 0;
    this.queuedBytes = 0;
  }

  #sendInOrder(frame: Frame, bytes: number, delayMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, nowMs + delayMs);
    this.#queue.push({ frame, bytes });
    this.queuedBytes += bytes;
    this.#schedule(this.#lastArrivalMs - nowMs);
  }

  #sendAside(frame: Frame, bytes: number, delayMs: number): void {
    this.queuedBytes += bytes;
    this.#dependencies.arrive(this.#clock, delayMs, () => {
      this.queuedBytes = Math.max(0, this.queuedBytes - bytes);
      const lost = this.#dependencies.isCut(this.from, this.to);
      this.#dependencies.count(lost ? "dropped" : "delivered");
      if (!lost) this.#deliver(frame);
    });
  }

  #schedule(delayMs: number): void {
    this.#dependencies.arrive(this.#clock, delayMs, () => this.#arrived());
  }

  /** Called when any frame is due. Delivers the head of the queue, to preserve order. */
  #arrived(): void {
    if (this.#queue.length === 0) return;
    if (this.#dependencies.isCut(this.from, this.to)) {
      this.#overdue += 1;
      this.#dependencies.count("held");
      return;
    }
    const next = this.#queue.shift();
    if (next === undefined) return;
    this.queuedBytes -= next.bytes;
    this.#dependencies.count("delivered");
    this.#deliver(next.frame);
  }

  #passport(frame: Frame, bytes: number): FramePassport {
    return {
      from: this.from,
      to: this.to,
      channel: this.#channel,
      kind: kinds[frame.type],
      ...("protocol" in frame ? { protocol: frame.protocol.name } : {}),
      bytes,
    };
  }
}
