import { InvalidValueError } from "@revoada/fabric";
import { refuseUnknown } from "@revoada/utils";
import { maxPayloadBytes } from "./core/frame.ts";
import { messageCost } from "./core/segment.ts";

/** The transport's limits. All have defaults; bytes and counts are per connection unless stated otherwise. */
export interface TransportLimits {
  /**
   * Queued output per peer and channel, beyond which calls fail with `TRANSPORT_BACKPRESSURE`. At least 16 MiB, the
   * largest message.
   */
  readonly queueBytes: number;
  /** Requests that wait for an answer. */
  readonly pendingRequests: number;
  /** Inbound requests being handled. */
  readonly handledRequests: number;
  /** Payload bytes of inbound requests being handled. */
  readonly handledRequestBytes: number;
  /** Open streams, counted separately for each side. */
  readonly streams: number;
  /** How far a stream's sender may be ahead of its consumer. */
  readonly streamWindowBytes: number;
  /** Memory, over all streams of a connection, for messages larger than their window. */
  readonly largeMessageBytes: number;
  /** The deadline of a dial: TCP, TLS and greeting. */
  readonly dialTimeoutMs: number;
  /** How long the other side may take to accept a stream. */
  readonly openTimeoutMs: number;
  /** The delay before the next address is dialled in parallel (RFC 8305's connection attempt delay). */
  readonly dialStaggerMs: number;
  /** The deadline of an inbound handshake: TLS and greeting. */
  readonly handshakeTimeoutMs: number;
  /** Concurrent inbound handshakes of the whole transport. Beyond it the oldest is dropped. */
  readonly pendingHandshakes: number;
  /**
   * Inbound handshakes per second from one address, and twice that from all unknown addresses together. Others wait.
   * Above 25 frames per second from admitted peers the rate falls in inverse proportion, down to a twentieth.
   */
  readonly handshakesPerSecond: number;
  /** The burst of inbound handshakes from one address. Under load it shrinks with the rate, down to four. */
  readonly handshakeBurst: number;
  /**
   * How long handshakes from an address are delayed after a protocol violation. Keep it below `handshakeTimeoutMs`, or
   * other peers behind that address time out.
   */
  readonly violationWaitMs: number;
  /** The silence after which a ping is sent. */
  readonly pingIntervalMs: number;
  /** How long the peer may take to answer a ping. */
  readonly pingTimeoutMs: number;
  /** How long a peer may leave output unread, or make no progress on an incomplete frame. */
  readonly stallTimeoutMs: number;
  /** The time after which an unused connection is closed, if both sides agree. Consensus connections stay open. */
  readonly idleTimeoutMs: number;
  /** First pause between dials. */
  readonly backoffMinMs: number;
  /** Longest pause between dials. */
  readonly backoffMaxMs: number;
  /** The lifetime of the self-signed certificate, which is renewed after two thirds of it. */
  readonly certificateValidityMs: number;
  /** How long queued output is still flushed when this node closes a connection. */
  readonly lingerMs: number;
}

/** The default limits. */
const defaultLimits: TransportLimits = {
  queueBytes: 32 * 1024 * 1024,
  pendingRequests: 16_384,
  handledRequests: 4096,
  handledRequestBytes: 64 * 1024 * 1024,
  streams: 256,
  streamWindowBytes: 1024 * 1024,
  largeMessageBytes: 64 * 1024 * 1024,
  dialTimeoutMs: 3000,
  openTimeoutMs: 10_000,
  dialStaggerMs: 200,
  handshakeTimeoutMs: 3000,
  pendingHandshakes: 128,
  handshakesPerSecond: 50,
  handshakeBurst: 8,
  violationWaitMs: 1000,
  pingIntervalMs: 1000,
  pingTimeoutMs: 4000,
  stallTimeoutMs: 10_000,
  idleTimeoutMs: 60_000,
  backoffMinMs: 50,
  backoffMaxMs: 1000,
  certificateValidityMs: 21 * 24 * 3600 * 1000,
  lingerMs: 500,
};

const lowest: Partial<TransportLimits> = {
  queueBytes: maxPayloadBytes,
  streamWindowBytes: 256 * 1024,
  largeMessageBytes: messageCost(maxPayloadBytes),
  certificateValidityMs: 60_000,
};

/** `setTimeout` fires at once beyond this. */
const highestMs = 2 ** 31 - 1;

/** Checks limits and fills in the defaults. Throws `FABRIC_INVALID_VALUE`. */
export function resolveLimits(given: Partial<TransportLimits> = {}): TransportLimits {
  refuseUnknown("limits", given, Object.keys(defaultLimits) as (keyof TransportLimits)[]);
  const limits: TransportLimits = { ...defaultLimits, ...given };
  for (const [name, value] of Object.entries(limits)) {
    const least = lowest[name as keyof TransportLimits] ?? 1;
    const most = name.endsWith("Ms") ? highestMs : 2 ** 31 - 1;
    if (!Number.isSafeInteger(value) || value < least || value > most) {
      throw new InvalidValueError(`limits.${name}`, value, `an integer from ${least} to ${most}`);
    }
  }
  return limits;
}
