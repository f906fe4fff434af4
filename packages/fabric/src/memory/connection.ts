import { FabricError, isFabricError } from "../errors.ts";
import { type NodeId, shortId } from "../ids.ts";
import type { Clock } from "../seams/clock.ts";
import type { Duplex, PeerContext, Protocol, ProtocolHandler, TransportChannel } from "../seams/transport.ts";
import type { Failure, Frame } from "./frames.ts";
import { MemoryStream, type StreamCarrier } from "./memory-stream.ts";
import { Pipe, type PipeDependencies } from "./pipe.ts";
import {
  backpressureError,
  closedError,
  handlerFailedError,
  maxPayloadBytes,
  tooLargeError,
  unsupportedError,
} from "./transport-errors.ts";

/** The limits of a memory transport. */
export interface MemoryTransportLimits {
  /** Queued output per peer and channel. Exceeding it causes `TRANSPORT_BACKPRESSURE`. */
  readonly queueBytes: number;
  /** Requests of a connection that wait for an answer, and those that are being handled. */
  readonly pendingRequests: number;
  /** How far a stream's sender may be ahead of its consumer. */
  readonly streamWindowBytes: number;
  readonly dialTimeoutMs: number;
  /** How long the other side may take to accept a stream. */
  readonly openTimeoutMs: number;
  /** How long a link may be cut before both ends give their connections up. */
  readonly silenceTimeoutMs: number;
}

/** The reason that a connection end closed. */
export type EndReason = "closed" | "timeout" | "local" | "error";

/** The transport that owns a connection end. */
export interface EndOwner {
  readonly localId: NodeId;
  /** Differs for each transport of a network. */
  readonly session: string;
  readonly clock: Clock;
  readonly limits: MemoryTransportLimits;
  handler(protocol: Protocol): ProtocolHandler | undefined;
  received(peer: NodeId, bytes: number): void;
  sent(peer: NodeId, bytes: number): void;
  attach(end: ConnectionEnd): void;
  ended(end: ConnectionEnd, reason: EndReason): void;
}

/** A caller that awaits a response or a stream. */
export interface Waiting<Answer> {
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
}

/** One transport's side of a connection: its requests, its streams and the pipe to the other side. */
export class ConnectionEnd implements StreamCarrier {
  readonly peer: NodeId;
  readonly channel: TransportChannel;
  readonly binding: Uint8Array;
  readonly owner: EndOwner;
  /** True from the moment that the owner knows of the connection. */
  attached = false;
  isOpen = true;
  readonly #connection: Connection;
  readonly #aborter = new AbortController();
  readonly #requests = new Map<number, Waiting<Uint8Array>>();
  readonly #opening = new Map<number, Waiting<Duplex>>();
  readonly #streams = new Map<number, MemoryStream>();
  #handled = 0;
  #pipe: Pipe | undefined;

  constructor(connection: Connection, owner: EndOwner, peer: NodeId) {
    this.#connection = connection;
    this.owner = owner;
    this.peer = peer;
    this.channel = connection.channel;
    this.binding = connection.binding;
  }

  get windowBytes(): number {
    return this.owner.limits.streamWindowBytes;
  }

  get queueBytes(): number {
    return this.owner.limits.queueBytes;
  }

  get queuedBytes(): number {
    return this.#pipe?.queuedBytes ?? 0;
  }

  get pendingRequests(): number {
    return this.#requests.size + this.#opening.size;
  }

  connectTo(pipe: Pipe): void {
    this.#pipe = pipe;
  }

  resume(): void {
    this.#pipe?.resume();
  }

  push(frame: Frame): void {
    if (!this.isOpen) return;
    if ("payload" in frame) this.owner.sent(this.peer, frame.payload.length);
    const arrives = this.#pipe?.push(frame) ?? false;
    if (!arrives && frame.type.startsWith("stream-") && "id" in frame)
      this.#connection.breakStream(frame.id, closedError("a part of the stream was lost"));
  }

  release(id: number): void {
    this.#streams.delete(id);
  }

  /** Sends a request; the returned function stops waiting for its answer. */
  request(protocol: Protocol, payload: Uint8Array, waiting: Waiting<Uint8Array>): () => void {
    const id = this.#connection.nextId();
    this.#requests.set(id, waiting);
    this.push({ type: "request", id, protocol, payload });
    return () => this.#requests.delete(id);
  }

  /** Asks for a stream; the returned function stops waiting for it and refuses it when it comes. */
  open(protocol: Protocol, waiting: Waiting<Duplex>): () => void {
    const id = this.#connection.nextId();
    this.#opening.set(id, waiting);
    this.push({ type: "stream-open", id, protocol });
    return () => this.#opening.delete(id);
  }

  /** Closes this end and rejects pending calls. Notifies the peer's kernel unless the peer initiated the close. */
  end(reason: EndReason): void {
    if (!this.isOpen) return;
    if (reason !== "closed") this.#pipe?.push({ type: "fin" });
    this.isOpen = false;
    this.#connection.over();
    const error = closedError(`the ${this.channel} connection to ${shortId(this.peer)} ended (${reason})`);
    for (const waiting of [...this.#requests.values(), ...this.#opening.values()]) waiting.reject(error);
    this.#requests.clear();
    this.#opening.clear();
    for (const stream of [...this.#streams.values()]) stream.break(error);
    this.#aborter.abort(error);
    this.owner.ended(this, reason);
  }

  receive(frame: Frame): void {
    if (!this.isOpen) return;
    // The peer's data may arrive before its acceptance does.
    this.owner.attach(this);
    if ("payload" in frame) this.owner.received(this.peer, frame.payload.length);
    switch (frame.type) {
      case "fin":
        return this.end("closed");
      case "message":
        return this.#onMessage(frame.protocol, frame.payload);
      case "request":
        return this.#onRequest(frame.id, frame.protocol, frame.payload);
      case "response":
        return take(this.#requests, frame.id)?.resolve(frame.payload);
      case "failure":
        return take(this.#requests, frame.id)?.reject(errorOf(frame.failure));
      case "stream-open":
        return this.#onStreamOpen(frame.id, frame.protocol);
      case "stream-accepted":
        return this.#onStreamAccepted(frame.id);
      case "stream-refused":
        return take(this.#opening, frame.id)?.reject(errorOf(frame.failure));
      case "stream-data":
        return this.#streams.get(frame.id)?.onData(frame.payload);
      case "stream-credit":
        return this.#streams.get(frame.id)?.onCredit(frame.bytes);
      case "stream-end":
        return this.#streams.get(frame.id)?.onEnd();
      case "stream-abort":
        take(this.#opening, frame.id)?.reject(closedError("the stream was aborted by the other side"));
        return this.#streams.get(frame.id)?.break(closedError("the stream was aborted by the other side"));
    }
  }

  #context(protocol: Protocol): PeerContext {
    const { session } = this.#connection.otherOwner(this);
    return { peer: this.peer, protocol, session, signal: this.#aborter.signal };
  }

  #onMessage(protocol: Protocol, payload: Uint8Array): void {
    try {
      this.owner.handler(protocol)?.onMessage?.(payload, this.#context(protocol));
    } catch {
      // A one-way message has no response to carry the error, and bad input must not block later messages.
    }
  }

  #onRequest(id: number, protocol: Protocol, payload: Uint8Array): void {
    const onRequest = this.owner.handler(protocol)?.onRequest;
    const { pendingRequests } = this.owner.limits;
    if (onRequest === undefined) return this.#fail(id, unsupportedError(protocol.name, "a request"));
    if (this.#handled >= pendingRequests) {
      return this.#fail(id, backpressureError("requests being handled", this.#handled, pendingRequests));
    }
    this.#handled += 1;
    const answered = async (): Promise<void> => {
      try {
        const response = await onRequest(payload, this.#context(protocol));
        if (response.length > maxPayloadBytes) throw tooLargeError("a response", response.length);
        this.push({ type: "response", id, payload: response.slice() });
      } catch (error) {
        this.#fail(id, isFabricError(error) ? error : handlerFailedError(protocol.name));
      } finally {
        this.#handled -= 1;
      }
    };
    void answered();
  }

  #fail(id: number, error: FabricError): void {
    this.push({ type: "failure", id, failure: failureOf(error) });
  }

  #onStreamOpen(id: number, protocol: Protocol): void {
    const onStream = this.owner.handler(protocol)?.onStream;
    if (onStream === undefined) {
      this.push({ type: "stream-refused", id, failure: failureOf(unsupportedError(protocol.name, "a stream")) });
      return;
    }
    const stream = new MemoryStream(this, id);
    this.#streams.set(id, stream);
    this.push({ type: "stream-accepted", id });
    const served = async (): Promise<void> => {
      try {
        await onStream(stream, this.#context(protocol));
        await stream.close();
      } catch (error) {
        stream.abort(error);
      }
    };
    void served();
  }

  #onStreamAccepted(id: number): void {
    const opening = take(this.#opening, id);
    if (opening === undefined) {
      // The request was already cancelled.
      this.push({ type: "stream-abort", id });
      return;
    }
    const stream = new MemoryStream(this, id);
    this.#streams.set(id, stream);
    opening.resolve(stream);
  }

  /** Fails a stream on both sides after a lost chunk. */
  breakStream(id: number, error: FabricError): void {
    take(this.#opening, id)?.reject(error);
    this.#streams.get(id)?.break(error);
  }
}

/** A connection between two transports on one channel. */
export class Connection {
  readonly channel: TransportChannel;
  readonly binding: Uint8Array;
  readonly dialer: ConnectionEnd;
  readonly acceptor: ConnectionEnd;
  readonly #onOver: (connection: Connection) => void;
  #ids = 0;

  constructor(
    parts: {
      readonly dialer: EndOwner;
      readonly acceptor: EndOwner;
      readonly channel: TransportChannel;
      readonly binding: Uint8Array;
      readonly dependencies: PipeDependencies;
    },
    onOver: (connection: Connection) => void,
  ) {
    this.channel = parts.channel;
    this.binding = parts.binding;
    this.#onOver = onOver;
    this.dialer = new ConnectionEnd(this, parts.dialer, parts.acceptor.localId);
    this.acceptor = new ConnectionEnd(this, parts.acceptor, parts.dialer.localId);
    this.dialer.connectTo(this.#pipe(this.dialer, this.acceptor, parts.dependencies));
    this.acceptor.connectTo(this.#pipe(this.acceptor, this.dialer, parts.dependencies));
  }

  get isOpen(): boolean {
    return this.dialer.isOpen && this.acceptor.isOpen;
  }

  otherOwner(end: ConnectionEnd): EndOwner {
    return end === this.dialer ? this.acceptor.owner : this.dialer.owner;
  }

  endOf(id: NodeId): ConnectionEnd {
    return this.dialer.owner.localId === id ? this.dialer : this.acceptor;
  }

  nextId(): number {
    this.#ids += 1;
    return this.#ids;
  }

  over(): void {
    this.#onOver(this);
  }

  breakStream(id: number, error: FabricError): void {
    this.dialer.breakStream(id, error);
    this.acceptor.breakStream(id, error);
  }

  #pipe(from: ConnectionEnd, to: ConnectionEnd, dependencies: PipeDependencies): Pipe {
    const link = { from: from.owner.localId, to: to.owner.localId, channel: this.channel, clock: to.owner.clock };
    return new Pipe(link, dependencies, (frame) => to.receive(frame));
  }
}

function failureOf(error: FabricError): Failure {
  return { code: error.code, message: error.message, retryable: error.retryable };
}

function errorOf(failure: Failure): FabricError {
  return new FabricError(failure.code, failure.message, { retryable: failure.retryable });
}

function take<Answer>(callers: Map<number, Waiting<Answer>>, id: number): Waiting<Answer> | undefined {
  const waiting = callers.get(id);
  callers.delete(id);
  return waiting;
}
