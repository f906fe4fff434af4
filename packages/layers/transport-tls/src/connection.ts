import {
  type Address,
  type Clock,
  type Duplex,
  isFabricError,
  type Logger,
  type Metrics,
  type NodeId,
  type Protocol,
  type TransportChannel,
} from "@revoada/fabric";
import type { RepeatedLines } from "@revoada/utils";
import {
  decodeFrame,
  encodeControl,
  type Failure,
  type Frame,
  maxFrameBytes,
  maxPayloadBytes,
  messageHeaderBytes,
  requestHeaderBytes,
  responseHeaderBytes,
  writeMessageHeader,
  writeRequestHeader,
  writeResponseHeader,
} from "./core/frame.ts";
import type { TrafficLoad } from "./core/traffic-load.ts";
import {
  BackpressureError,
  ClosedError,
  HandlerFailedError,
  ProtocolViolationError,
  RemoteError,
  TimeoutError,
  TooLargeError,
  UnsupportedError,
} from "./errors.ts";
import type { TransportLimits } from "./limits.ts";
import { Liveness, smoothed } from "./liveness.ts";
import { maxProtocols, type Offer, RemoteProtocols } from "./offers.ts";
import { Streams } from "./streams.ts";
import type { EndReason, Wire } from "./wire.ts";

/** What all connections of a transport share. */
export interface ConnectionHost {
  readonly clock: Clock;
  readonly limits: TransportLimits;
  readonly logger: Logger;
  /** A rate-limited log for events that peers cause. */
  readonly lines: RepeatedLines;
  readonly metrics: Metrics;
  readonly offers: ReadonlyMap<string, Offer>;
  readonly load: TrafficLoad;
  addresses(peer: NodeId): readonly Address[];
  /** Reports a protocol violation on a connection. */
  violated(wire: Wire): void;
}

interface PendingRequest {
  readonly resolve: (payload: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
  readonly startedMs: number;
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  readonly onAbort: (() => void) | undefined;
}

/** Extra queue space for small reply frames. */
const replySlackBytes = 1024 * 1024;

/** An established connection, which carries requests, one-way messages and streams in both directions. */
export class Connection {
  readonly peer: NodeId;
  readonly channel: TransportChannel;
  /** The peer's session; a restarted peer has another. */
  readonly session: Uint8Array;
  readonly wire: Wire;
  /** Called once, after all pending calls were rejected. */
  onEnd: (reason: EndReason, cause: Error | undefined) => void = () => {};
  /** Called when the peer declines to close an idle connection. */
  onStay: () => void = () => {};
  roundTripMs: number | undefined;
  readonly #host: ConnectionHost;
  readonly #streams: Streams;
  readonly #liveness: Liveness;
  readonly #abort = new AbortController();
  readonly #remoteProtocols: RemoteProtocols;
  readonly #localProtocols = new Map<string, number>();
  readonly #pending = new Map<number, PendingRequest>();
  #lastRequest = 0;
  #deadlineAtMs = Number.POSITIVE_INFINITY;
  #cancelDeadline: () => void = () => {};
  #handledRequests = 0;
  #handledBytes = 0;

  constructor(wire: Wire, session: Uint8Array, host: ConnectionHost) {
    this.peer = wire.peer;
    this.channel = wire.channel;
    this.session = session;
    this.wire = wire;
    this.#host = host;
    this.#streams = new Streams(wire, host.limits);
    this.#liveness = new Liveness(wire, host, {
      quiet: () => this.#pending.size === 0 && this.#handledRequests === 0 && this.#streams.count === 0,
      canDial: () => host.addresses(wire.peer).length > 0,
      send: (sign) => this.#control(sign),
      measured: (sampleMs) => (this.roundTripMs = smoothed(this.roundTripMs, sampleMs)),
      stayed: () => this.onStay(),
    });
    this.#remoteProtocols = new RemoteProtocols(host.offers, {
      peer: wire.peer,
      channel: wire.channel,
      session: session.toHex(),
      signal: this.#abort.signal,
    });
    wire.onEnd = (reason, cause) => this.#onWireEnd(reason, cause);
    wire.onDrain = () => this.#streams.pump();
    wire.redirect(
      maxFrameBytes,
      (body, placed) => this.#onFrame(decodeFrame(body, placed)),
      (head, bodyBytes) => this.#streams.placeFor(head, bodyBytes),
    );
  }

  /**
   * Sends a request and waits for the response. Rejects with `TRANSPORT_BACKPRESSURE`, `_TOO_LARGE`, `_TIMEOUT`,
   * `_CLOSED`, or the handler's error.
   */
  request(
    protocol: Protocol,
    payload: Uint8Array,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const refusal = this.#refusal(payload.length);
      if (refusal !== undefined) return reject(refusal);
      if (this.#pending.size >= this.#host.limits.pendingRequests) {
        return reject(new BackpressureError("pending requests", this.#pending.size, this.#host.limits.pendingRequests));
      }
      this.#liveness.used();
      const number = this.#numberOf(protocol);
      do this.#lastRequest = (this.#lastRequest + 1) >>> 0;
      while (this.#pending.has(this.#lastRequest));
      const id = this.#lastRequest;
      const startedMs = this.#host.clock.monotonicMs();
      const deadlineMs = startedMs + timeoutMs;
      const onAbort = signal === undefined ? undefined : (): void => this.#settle(id)?.reject(signal.reason);
      if (onAbort !== undefined) signal?.addEventListener("abort", onAbort, { once: true });
      this.#pending.set(id, { resolve, reject, startedMs, deadlineMs, timeoutMs, signal, onAbort });
      if (deadlineMs < this.#deadlineAtMs) this.#armDeadline(startedMs, deadlineMs);
      const { outbox } = this.wire;
      const offset = outbox.reserve(requestHeaderBytes);
      writeRequestHeader(outbox.slab, offset, id, number, payload.length);
      outbox.append(payload);
    });
  }

  /** Sends a one-way message. Returns false if it was dropped. */
  send(protocol: Protocol, payload: Uint8Array): boolean {
    if (this.#refusal(payload.length) !== undefined) return false;
    if (this.#localProtocols.size >= maxProtocols && !this.#localProtocols.has(protocol.name)) return false;
    this.#liveness.used();
    const number = this.#numberOf(protocol);
    const { outbox } = this.wire;
    const offset = outbox.reserve(messageHeaderBytes);
    writeMessageHeader(outbox.slab, offset, number, payload.length);
    outbox.append(payload);
    return true;
  }

  /** Opens a stream and waits until the other side has accepted it. */
  open(protocol: Protocol, signal: AbortSignal | undefined): Promise<Duplex> {
    return new Promise((resolve, reject) => {
      if (this.wire.ended) return reject(this.#closedError(undefined));
      this.#liveness.used();
      const { openTimeoutMs } = this.#host.limits;
      const stream = this.#streams.create(this.#numberOf(protocol));
      const onAbort = (): void => stream.abort(signal?.reason);
      const cancel = this.#host.clock.schedule(openTimeoutMs, () => {
        const error = new TimeoutError(this.peer, `opening ${protocol.name}`, openTimeoutMs);
        settle(() => reject(error));
        stream.abort(error);
      });
      const settle = (outcome: () => void): void => {
        cancel();
        signal?.removeEventListener("abort", onAbort);
        outcome();
      };
      stream.onOpened = (error) =>
        settle(() =>
          error === undefined ? resolve(stream) : reject((signal?.aborted === true ? signal.reason : error) as Error),
        );
      signal?.addEventListener("abort", onAbort, { once: true });
    });
  }

  /** Runs the periodic liveness checks. `hostStalled` is set after this host has stalled. */
  tick(nowMs: number, hostStalled: boolean): void {
    this.#liveness.tick(nowMs, hostStalled);
    if (this.#pending.size > 0) return;
    // The deadline of an answered request would wake the process for nothing.
    this.#cancelDeadline();
    this.#deadlineAtMs = Number.POSITIVE_INFINITY;
  }

  /** True while a request to close this idle connection is unanswered. New traffic waits for the answer. */
  get retiring(): boolean {
    return this.#liveness.retiring;
  }

  /** When the ping was sent after which nothing has arrived. */
  get silentSinceMs(): number | undefined {
    return this.#liveness.silentSinceMs;
  }

  /** Ends the connection with `timeout` unless it answers a ping in time. */
  challenge(withinMs: number): void {
    this.#liveness.challenge(withinMs);
  }

  end(reason: EndReason): void {
    this.wire.end(reason);
  }

  #refusal(bytes: number): Error | undefined {
    if (this.wire.ended) return this.#closedError(undefined);
    if (bytes > maxPayloadBytes) return new TooLargeError("payload", bytes, maxPayloadBytes);
    const queued = this.wire.outbox.queuedBytes;
    if (queued > 0 && queued + bytes > this.#host.limits.queueBytes) {
      this.#host.metrics.count("revoada_transport_backpressure_total", 1, { channel: this.channel });
      return new BackpressureError(`output to this peer on ${this.channel}`, queued, this.#host.limits.queueBytes);
    }
    return undefined;
  }

  #numberOf(protocol: Protocol): number {
    const known = this.#localProtocols.get(protocol.name);
    if (known !== undefined) return known;
    const number = this.#localProtocols.size;
    if (number >= maxProtocols) throw new BackpressureError("protocols of one connection", number, maxProtocols);
    this.#localProtocols.set(protocol.name, number);
    this.#control({ kind: "protocol", index: number, name: protocol.name });
    return number;
  }

  #control(frame: Parameters<typeof encodeControl>[0]): void {
    if (!this.wire.ended) this.wire.outbox.append(encodeControl(frame));
  }

  #onFrame(frame: Frame): "done" | "keeps" {
    if (frame.kind === "ping" || frame.kind === "pong" || frame.kind === "retire" || frame.kind === "stay") {
      this.#liveness.onSign(frame);
      this.#dropSlowReader();
      return "done";
    }
    this.#liveness.used();
    // Any key may use the join channel, so its frames do not count as load.
    if (this.channel !== "join") this.#host.load.frames += 1;
    switch (frame.kind) {
      case "request":
        this.#onRequest(frame.id, frame.protocol, frame.payload);
        break;
      case "response":
        this.#onResponse(frame.id, frame.payload);
        return "keeps";
      case "failure":
        this.#onFailure(frame.id, frame.failure);
        return "done";
      case "message":
        this.#onMessage(frame.protocol, frame.payload);
        return "keeps";
      case "protocol":
        this.#remoteProtocols.introduce(frame.index, frame.name);
        return "done";
      case "stream-open":
        this.#onStreamOpen(frame.id, frame.protocol, frame.creditBytes);
        break;
      case "stream-data":
        return this.#streams.onData(frame);
      case "stream-credit":
      case "stream-end":
      case "stream-abort":
        this.#streams.onFrame(frame);
        break;
    }
    this.#dropSlowReader();
    return frame.kind === "request" ? "keeps" : "done";
  }

  /** Drops a peer that keeps sending requests without reading the responses. */
  #dropSlowReader(): void {
    const queued = this.wire.outbox.queuedBytes;
    if (queued <= this.#host.limits.queueBytes + replySlackBytes) return;
    const { peer, channel } = this;
    this.#host.lines.write("warn", "dropped a peer that does not read its responses", peer, { peer, channel, queued });
    this.end("timeout");
  }

  #onRequest(id: number, number: number, payload: Uint8Array): void {
    const found = this.#remoteProtocols.find(number);
    const onRequest = found?.handler.onRequest;
    if (found === undefined || onRequest === undefined) {
      return this.#fail(id, new UnsupportedError(this.#remoteProtocols.nameOf(number), "a request"));
    }
    const { handledRequests, handledRequestBytes } = this.#host.limits;
    if (this.#handledRequests >= handledRequests) {
      return this.#fail(id, new BackpressureError("requests being handled", this.#handledRequests, handledRequests));
    }
    if (this.#handledRequests > 0 && this.#handledBytes + payload.length > handledRequestBytes) {
      return this.#fail(id, new BackpressureError("bytes being handled", this.#handledBytes, handledRequestBytes));
    }
    this.#handledRequests += 1;
    this.#handledBytes += payload.length;
    const { name } = found.context.protocol;
    let answer: Promise<Uint8Array>;
    try {
      answer = onRequest(payload, found.context);
    } catch (error) {
      this.#handled(payload.length);
      return this.#fail(id, error, name);
    }
    Promise.resolve(answer).then(
      (response) => {
        this.#handled(payload.length);
        this.#respond(id, response, name);
      },
      (error: unknown) => {
        this.#handled(payload.length);
        this.#fail(id, error, name);
      },
    );
  }

  #handled(bytes: number): void {
    this.#handledRequests -= 1;
    this.#handledBytes -= bytes;
  }

  #respond(id: number, payload: Uint8Array, protocol: string): void {
    if (this.wire.ended) return;
    if (!(payload instanceof Uint8Array))
      return this.#fail(id, new TypeError("the handler answered with no bytes"), protocol);
    const refusal = this.#refusal(payload.length);
    if (refusal !== undefined) {
      // The handler has run, so the error must not claim that nothing was done.
      const lost = new ClosedError(`the answer was lost: ${refusal.message}`);
      this.#fail(id, isFabricError(refusal, "TRANSPORT_BACKPRESSURE") ? lost : refusal, protocol);
      return this.#dropSlowReader();
    }
    const { outbox } = this.wire;
    const offset = outbox.reserve(responseHeaderBytes);
    writeResponseHeader(outbox.slab, offset, id, payload.length);
    outbox.append(payload);
  }

  #fail(id: number, error: unknown, protocol = ""): void {
    this.#control({ kind: "failure", id, failure: this.#failureOf(error, protocol) });
  }

  /** A `FabricError` is sent to the caller. Other errors may contain secrets and are only logged. */
  #failureOf(error: unknown, protocol: string): Failure {
    if (isFabricError(error)) return error;
    const { peer } = this;
    this.#host.lines.write("error", "a protocol handler failed", peer, { peer, protocol, error }, protocol);
    return new HandlerFailedError(protocol);
  }

  #onResponse(id: number, payload: Uint8Array): void {
    const request = this.#settle(id);
    if (request === undefined) return this.#strayAnswer();
    this.roundTripMs = smoothed(this.roundTripMs, this.wire.receivedAtMs - request.startedMs);
    request.resolve(payload);
  }

  #onFailure(id: number, failure: Failure): void {
    const request = this.#settle(id);
    if (request === undefined) return this.#strayAnswer();
    request.reject(new RemoteError(this.peer, failure.code, failure.message, failure.retryable));
  }

  /** An answer without a pending request is dropped. */
  #strayAnswer(): void {
    this.#host.metrics.count("revoada_transport_stray_answers_total", 1, { channel: this.channel });
  }

  #onMessage(number: number, payload: Uint8Array): void {
    const found = this.#remoteProtocols.find(number);
    const onMessage = found?.handler.onMessage;
    if (found === undefined || onMessage === undefined) {
      this.#host.metrics.count("revoada_transport_dropped_messages_total", 1, { channel: this.channel });
      return;
    }
    try {
      onMessage(payload, found.context);
    } catch (error) {
      const fields = { peer: this.peer, protocol: found.context.protocol.name, error };
      this.#host.lines.write("error", "a protocol handler failed", this.peer, fields, fields.protocol);
    }
  }

  #onStreamOpen(id: number, number: number, creditBytes: number): void {
    const found = this.#remoteProtocols.find(number);
    const onStream = found?.handler.onStream;
    if (found === undefined || onStream === undefined) {
      return this.#streams.refuse(id, new UnsupportedError(this.#remoteProtocols.nameOf(number), "a stream"));
    }
    const stream = this.#streams.accept(id, creditBytes);
    if (stream === undefined) return;
    const { context } = found;
    // An async wrapper, so that a handler that throws before its first await ends in the same place.
    const run = async (): Promise<void> => onStream(stream, context);
    run().then(
      () => stream.close(),
      (error: unknown) => {
        const { code, message, retryable } = this.#failureOf(error, context.protocol.name);
        stream.abort(new RemoteError(this.peer, code, message, retryable));
      },
    );
  }

  /** Removes a pending request. */
  #settle(id: number): PendingRequest | undefined {
    const request = this.#pending.get(id);
    if (request === undefined) return undefined;
    this.#pending.delete(id);
    if (request.onAbort !== undefined) request.signal?.removeEventListener("abort", request.onAbort);
    return request;
  }

  /** Uses one timer for all requests, so that a request which is answered in time needs none. */
  #armDeadline(nowMs: number, deadlineMs: number): void {
    this.#cancelDeadline();
    this.#deadlineAtMs = deadlineMs;
    this.#cancelDeadline = this.#host.clock.schedule(deadlineMs - nowMs, () => this.#onDeadline());
  }

  #onDeadline(): void {
    const nowMs = this.#host.clock.monotonicMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [id, request] of this.#pending) {
      if (request.deadlineMs > nowMs) nextMs = Math.min(nextMs, request.deadlineMs);
      else this.#settle(id)?.reject(new TimeoutError(this.peer, "a request", request.timeoutMs));
    }
    this.#deadlineAtMs = Number.POSITIVE_INFINITY;
    if (nextMs < Number.POSITIVE_INFINITY) this.#armDeadline(nowMs, nextMs);
  }

  #closedError(cause: Error | undefined): ClosedError {
    return new ClosedError(`the ${this.channel} connection to ${this.peer.slice(0, 12)} ended`, cause);
  }

  #onWireEnd(reason: EndReason, cause: Error | undefined): void {
    this.#cancelDeadline();
    this.#liveness.stop();
    if (reason === "error") {
      const violation = cause instanceof ProtocolViolationError;
      if (violation) this.#host.violated(this.wire);
      this.#host.metrics.count("revoada_transport_violations_total", 1, { channel: this.channel });
      const { peer, channel } = this;
      const fields = { peer, channel, violation, error: cause };
      this.#host.lines.write("warn", "connection closed because of invalid input", peer, fields, channel);
    }
    const error = this.#closedError(cause);
    for (const id of [...this.#pending.keys()]) this.#settle(id)?.reject(error);
    this.#streams.breakAll(error);
    this.#abort.abort(error);
    this.onEnd(reason, cause);
  }
}
