import type { Clock } from "@revoada/fabric";
import { ProtocolViolationError } from "./errors.ts";
import type { Frame } from "./core/frame.ts";
import type { TransportLimits } from "./limits.ts";
import type { Wire } from "./wire.ts";

type Sign = Extract<Frame, { readonly kind: "ping" | "pong" | "retire" | "stay" }>;

interface LivenessHost {
  readonly clock: Clock;
  readonly limits: TransportLimits;
}

/** The connection's callbacks for its liveness checks. */
export interface LivenessOwner {
  /** True if no request or stream is in progress in either direction. */
  quiet(): boolean;
  /** True if this node could redial the peer after closing the connection. */
  canDial(): boolean;
  send(sign: Sign): void;
  /** Reports the round-trip time of a ping. */
  measured(roundTripMs: number): void;
  /** Resumes use of a connection that was waiting for the peer's consent to close. */
  stayed(): void;
}

/** An incomplete frame must grow by at least this much per `stallTimeoutMs`. */
const minProgressBytes = 64 * 1024;
/** A connection with input in this many ticks in a row is pinged as soon as it falls silent. */
const busyTicks = 4;
/** Weight of the newest sample in the smoothed round trip, as in RFC 6298. */
const roundTripGain = 1 / 8;

/** Adds a sample to the smoothed round-trip time. */
export function smoothed(previousMs: number | undefined, sampleMs: number): number {
  return previousMs === undefined ? sampleMs : previousMs + (sampleMs - previousMs) * roundTripGain;
}

/**
 * Closes a connection whose output is not read, whose frame does not complete, or whose peer is silent. The dialler
 * also closes an idle connection if the peer agrees.
 */
export class Liveness {
  readonly #wire: Wire;
  readonly #host: LivenessHost;
  readonly #owner: LivenessOwner;
  #pingToken = 0;
  #pingAtMs = 0;
  #pongToken = 0;
  #receivedBytes = 0;
  #ticksWithInput = 0;
  #cancelChallenge: () => void = () => {};
  /** When the first unanswered ping was sent. */
  #silentSinceMs: number | undefined;
  #writtenBytes = 0;
  #writtenMs: number;
  #frames = 0;
  #partialBytes = 0;
  #partialMs: number;
  #uses = 0;
  #usesSeen = 0;
  #usedMs: number;
  #retiring = false;

  constructor(wire: Wire, host: LivenessHost, owner: LivenessOwner) {
    this.#wire = wire;
    this.#host = host;
    this.#owner = owner;
    const nowMs = host.clock.monotonicMs();
    this.#writtenMs = nowMs;
    this.#partialMs = nowMs;
    this.#usedMs = nowMs;
  }

  /** True while a request to close the idle connection is unanswered. Nothing new may be sent. */
  get retiring(): boolean {
    return this.#retiring;
  }

  /** When the ping was sent after which nothing has arrived. */
  get silentSinceMs(): number | undefined {
    return this.#silentSinceMs;
  }

  /** Ends the connection unless it answers a ping in time. Other input does not count: each direction has its own back-off. */
  challenge(withinMs: number): void {
    const { clock } = this.#host;
    const token = this.#ping(clock.monotonicMs());
    this.#cancelChallenge();
    this.#cancelChallenge = clock.schedule(withinMs, () =>
      clock.nextTurn(() => {
        if (this.#pongToken < token) this.#wire.end("timeout");
      }),
    );
  }

  stop(): void {
    this.#cancelChallenge();
  }

  /** Marks the connection as used. Called for every frame except pings. */
  used(): void {
    this.#uses += 1;
  }

  /** Runs the periodic checks. `hostStalled` is set after this host has stalled. */
  tick(nowMs: number, hostStalled: boolean): void {
    if (this.#isOutputStalled(nowMs, hostStalled) || this.#isFrameStalled(nowMs, hostStalled))
      return this.#wire.end("timeout");
    this.#retire(nowMs);
    this.#checkPing(nowMs, hostStalled);
  }

  onSign(sign: Sign): void {
    switch (sign.kind) {
      case "ping":
        return this.#owner.send({ kind: "pong", token: sign.token });
      case "pong":
        return this.#onPong(sign.token);
      case "retire":
        return this.#onRetire();
      case "stay":
        if (!this.#retiring) throw new ProtocolViolationError("unsolicited stay frame");
        this.#retiring = false;
        this.#usedMs = this.#host.clock.monotonicMs();
        this.#owner.stayed();
    }
  }

  /** Detects queued output that the peer does not read. */
  #isOutputStalled(nowMs: number, hostStalled: boolean): boolean {
    const { outbox } = this.#wire;
    if (hostStalled || outbox.writtenBytes !== this.#writtenBytes || outbox.queuedBytes === 0) {
      this.#writtenBytes = outbox.writtenBytes;
      this.#writtenMs = nowMs;
    }
    return nowMs - this.#writtenMs >= this.#host.limits.stallTimeoutMs;
  }

  /** Detects an incomplete frame that grows too slowly. */
  #isFrameStalled(nowMs: number, hostStalled: boolean): boolean {
    const { frames, partialBytes } = this.#wire;
    const grown = partialBytes - this.#partialBytes >= minProgressBytes;
    if (hostStalled || partialBytes === 0 || frames !== this.#frames || grown) {
      this.#frames = frames;
      this.#partialBytes = partialBytes;
      this.#partialMs = nowMs;
    }
    return nowMs - this.#partialMs >= this.#host.limits.stallTimeoutMs;
  }

  #checkPing(nowMs: number, hostStalled: boolean): void {
    const { limits, clock } = this.#host;
    const wire = this.#wire;
    if (this.#silentSinceMs !== undefined && (hostStalled || wire.receivedAtMs >= this.#silentSinceMs))
      this.#silentSinceMs = undefined;
    const fellSilent = this.#fellSilent();
    if (this.#silentSinceMs === undefined) {
      if (!fellSilent && nowMs - wire.receivedAtMs < limits.pingIntervalMs) return;
      this.#silentSinceMs = nowMs;
      this.#ping(nowMs);
      return;
    }
    if (nowMs - this.#silentSinceMs < limits.pingTimeoutMs) return;
    const judgedMs = this.#silentSinceMs;
    // Reads input that arrived while this process was busy before declaring a timeout.
    clock.nextTurn(() => {
      if (wire.receivedAtMs < judgedMs) wire.end("timeout");
    });
  }

  /** True in the first tick without input after steady input. */
  #fellSilent(): boolean {
    const hasInput = this.#wire.receivedBytes !== this.#receivedBytes;
    const wasBusy = this.#ticksWithInput >= busyTicks;
    this.#receivedBytes = this.#wire.receivedBytes;
    this.#ticksWithInput = hasInput ? this.#ticksWithInput + 1 : 0;
    return wasBusy && !hasInput;
  }

  #ping(nowMs: number): number {
    this.#pingAtMs = nowMs;
    this.#pingToken += 1;
    this.#owner.send({ kind: "ping", token: this.#pingToken });
    return this.#pingToken;
  }

  #onPong(token: number): void {
    // A pong may answer an earlier ping, but not one that was never sent.
    if (token === 0 || token > this.#pingToken) throw new ProtocolViolationError(`unsolicited pong ${token}`);
    this.#pongToken = Math.max(this.#pongToken, token);
    if (token === this.#pingToken) this.#owner.measured(this.#wire.receivedAtMs - this.#pingAtMs);
  }

  #retire(nowMs: number): void {
    if (this.#uses !== this.#usesSeen) {
      this.#usesSeen = this.#uses;
      this.#usedMs = nowMs;
    }
    const { channel, dialledHere, ended } = this.#wire;
    // Consensus connections stay open, so that an election never waits for a handshake.
    if (ended || this.#retiring || !dialledHere || channel === "consensus") return;
    if (nowMs - this.#usedMs < this.#host.limits.idleTimeoutMs) return;
    if (!this.#owner.quiet()) return;
    this.#retiring = true;
    this.#owner.send({ kind: "retire" });
  }

  /** Closing loses nothing if this side has been idle too: the dialler sends nothing until it gets an answer. */
  #onRetire(): void {
    const { clock, limits } = this.#host;
    const { channel, dialledHere } = this.#wire;
    if (dialledHere) throw new ProtocolViolationError("retire frame from the acceptor");
    const idleMs = clock.monotonicMs() - this.#usedMs;
    const unused = this.#uses === this.#usesSeen && idleMs >= limits.idleTimeoutMs / 2;
    if (unused && this.#owner.quiet() && (channel === "join" || this.#owner.canDial())) return this.#wire.end("local");
    this.#owner.send({ kind: "stay" });
  }
}
