import type { NodeId } from "../ids.ts";
import type { WaitOptions } from "./clock.ts";

/** Kinds of traffic that never queue behind each other: each has a connection of its own. */
export type TransportChannel = "consensus" | "gossip" | "bulk" | "join";

/** A versioned protocol and the channel that it travels on, e.g. `{name: "/revoada/raft/1", channel: "consensus"}`. */
export interface Protocol {
  readonly name: string;
  readonly channel: TransportChannel;
}

/** `host:port`, IPv6 hosts in brackets. A hint: only the key that answers there counts. */
export type Address = string;

/** The authenticated sender of a message. */
export interface PeerContext {
  readonly peer: NodeId;
  readonly protocol: Protocol;
  /**
   * Random for each start of the peer's transport, equal on all of its connections. A change means that the peer restarted, or that a second process
   * uses its key. Absent if a transport does not know it.
   */
  readonly session?: string;
  /** Aborts when the connection ends or the transport shuts down. */
  readonly signal: AbortSignal;
}

/** How a consumer takes the messages of a stream. */
export interface ReceiveOptions {
  /** True if a message's memory may be reused once the next one is requested. False by default. */
  readonly reuse?: boolean;
}

/** A two-way stream of messages with backpressure. */
export interface Duplex {
  readonly peer: NodeId;
  /** Bytes bound to this very connection and equal on both ends (RFC 9266 tls-exporter); 32 bytes. */
  readonly channelBinding: Uint8Array;
  /** Resolves once the message may be followed by another. Rejects with `TRANSPORT_CLOSED`. At most 16 MiB each. */
  send(message: Uint8Array): Promise<void>;
  /** Yields messages in order; ends when the other side closed, throws `TRANSPORT_CLOSED` when it broke off. */
  receive(options?: ReceiveOptions): AsyncIterable<Uint8Array>;
  /** Ends the sending side in order. */
  close(): Promise<void>;
  /** Breaks off at once, both ways. */
  abort(reason?: unknown): void;
}

/** The handlers of a protocol. Missing ones are refused with `TRANSPORT_UNSUPPORTED`. */
export interface ProtocolHandler {
  /** Answers a request. A thrown `FabricError` reaches the caller with its code, message and `retryable`. */
  readonly onRequest?: (payload: Uint8Array, context: PeerContext) => Promise<Uint8Array>;
  /** Receives a one-way message. Messages of one peer on one channel arrive in order; some may be lost. */
  readonly onMessage?: (payload: Uint8Array, context: PeerContext) => void;
  readonly onStream?: (stream: Duplex, context: PeerContext) => Promise<void>;
}

/** Events of connections, for failure detection. */
export type TransportEvent =
  | { readonly type: "connected"; readonly peer: NodeId; readonly channel: TransportChannel }
  /** `closed`: by the peer's kernel; `timeout`: silence; `local`: by this node; `error`: invalid input. */
  | {
      readonly type: "disconnected";
      readonly peer: NodeId;
      readonly channel: TransportChannel;
      readonly reason: "closed" | "timeout" | "local" | "error";
    };

/** The result of probing a peer's addresses. `refused`: every address answered that nothing listens there. */
export type ProbeResult = "open" | "refused" | "unreachable";

/**
 * Decides which peers may use a channel. Called for each new connection, and for open ones by {@link
 * Transport.setAdmission}.
 */
export type AdmissionPolicy = (peer: NodeId, channel: TransportChannel) => boolean;

export interface PeerStatistics {
  readonly peer: NodeId;
  readonly connected: readonly TransportChannel[];
  readonly queuedBytes: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** Smoothed round-trip time of requests and keepalives, or undefined before the first sample. */
  readonly roundTripMs?: number;
}

/** What a protocol needs of a {@link Transport}. Addresses, admission, start and shutdown are left to the transport's owner. */
export interface Messenger {
  readonly localId: NodeId;
  /** Sends a request and waits for the answer, at most `timeoutMs` (10,000 by default). At most 16 MiB each way. */
  request(peer: NodeId, protocol: Protocol, payload: Uint8Array, options?: WaitOptions): Promise<Uint8Array>;
  /** Sends without an answer, best effort. False if it was dropped at once; true guarantees nothing. Never throws. */
  send(peer: NodeId, protocol: Protocol, payload: Uint8Array): boolean;
  open(peer: NodeId, protocol: Protocol, options?: { readonly signal?: AbortSignal }): Promise<Duplex>;
  /** Offers a protocol; the returned function withdraws it. A second offer of one name throws `TRANSPORT_DUPLICATE_PROTOCOL`. */
  handle(protocol: Protocol, handler: ProtocolHandler): () => void;
  /** Calls `listener` for each event until the returned function is called. */
  onEvent(listener: (event: TransportEvent) => void): () => void;
}

/**
 * Messages between nodes that have proven their keys to each other.
 *
 * Every queue is bounded in bytes; when it is full, calls reject with `TRANSPORT_BACKPRESSURE`. Other rejections: `TRANSPORT_NO_ADDRESS` for peers
 * without a known address, `TRANSPORT_UNREACHABLE`, `TRANSPORT_WRONG_PEER` if another key answers, `TRANSPORT_NOT_ADMITTED`. If the answer to a
 * request is lost, it rejects with `TRANSPORT_CLOSED`, or `TRANSPORT_TIMEOUT` at its deadline; the other side may have acted.
 */
export interface Transport extends Messenger, AsyncDisposable {
  /** Addresses under which this node listens, with real ports. Empty before `start`. */
  listening(): readonly Address[];
  /** Listens. A second start of a started transport does nothing. */
  start(): Promise<void>;
  /** Sets a peer's addresses. An empty list forgets them. Open connections stay. */
  setAddresses(peer: NodeId, addresses: readonly Address[]): void;
  /**
   * Reconnects to a peer that is reported to be back: cancels the dial backoff and redials channels whose connection
   * was lost. Unused and locally closed channels are not dialled. The result is not reported.
   */
  redial(peer: NodeId): void;
  /** Closes the connection to a peer on one channel, if there is one. Its calls reject with `TRANSPORT_CLOSED`. The next call dials again. */
  disconnect?(peer: NodeId, channel: TransportChannel): void;
  /** Replaces the policy and ends the open connections that it does not allow. */
  setAdmission(policy: AdmissionPolicy): void;
  /** Dials once, outside of the pool, to learn whether the peer listens. */
  probe(peer: NodeId, options?: WaitOptions): Promise<ProbeResult>;
  statistics(): readonly PeerStatistics[];
  /** Closes all connections and rejects pending calls with `TRANSPORT_CLOSED`. */
  shutdown(): Promise<void>;
}
