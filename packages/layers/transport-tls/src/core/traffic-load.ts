/** The window over which the rate is measured. */
const windowMs = 200;
/** Up to this frame rate, handshakes get their full budget. */
const calmPerSecond = 25;
/** The smallest share of the budget under any load. */
const minShare = 0.05;

/**
 * Scales the handshake budget by the traffic of admitted peers.
 *
 * A handshake blocks the event loop for a millisecond. Allowing handshakes in inverse proportion to the frame rate
 * keeps the number of delayed frames per second constant.
 */
export class TrafficLoad {
  /** The number of frames from admitted peers, without pings. Connections increment it. */
  frames = 0;
  #windowFrames = 0;
  #windowAtMs: number;
  #perSecond = 0;

  constructor(nowMs: number) {
    this.#windowAtMs = nowMs;
  }

  /** The frame rate of the last window, or of the current one if that is already higher. */
  perSecond(nowMs: number): number {
    const elapsedMs = nowMs - this.#windowAtMs;
    const since = this.frames - this.#windowFrames;
    if (elapsedMs < windowMs) return Math.max(this.#perSecond, (since * 1000) / windowMs);
    this.#perSecond = (since * 1000) / elapsedMs;
    this.#windowAtMs = nowMs;
    this.#windowFrames = this.frames;
    return this.#perSecond;
  }

  /** The share of the handshake budget that is available now, from 1/20 to 1. */
  share(nowMs: number): number {
    return Math.max(minShare, Math.min(1, calmPerSecond / Math.max(1, this.perSecond(nowMs))));
  }
}
