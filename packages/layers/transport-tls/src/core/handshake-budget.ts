/** Rate limits for inbound handshakes. */
export interface HandshakeLimits {
  /** Per second, from one source. */
  readonly perSecond: number;
  /** The burst size per source. */
  readonly burst: number;
  /** How long a source is blocked after a protocol violation. */
  readonly violationWaitMs: number;
}

/** A token bucket whose rate and depth shrink under load. */
class Bucket {
  readonly #perMs: number;
  readonly #depth: number;
  #level: number;
  #atMs: number;

  constructor(perSecond: number, depth: number, nowMs: number) {
    this.#perMs = perSecond / 1000;
    this.#depth = depth;
    this.#level = depth;
    this.#atMs = nowMs;
  }

  /** The time until a token is available; 0 if one is. */
  waitMs(nowMs: number, share: number): number {
    const level = this.#fill(nowMs, share);
    // Allows for floating-point rounding.
    return level > 0.999_999 ? 0 : (1 - level) / (this.#perMs * share);
  }

  take(nowMs: number, share: number): void {
    this.#level = this.#fill(nowMs, share) - 1;
  }

  /** Empties the bucket and delays its refill until the given time. */
  emptyUntil(atMs: number): void {
    this.#level = 0;
    this.#atMs = atMs;
  }

  refund(): void {
    this.#level = Math.min(this.#depth, this.#level + 1);
  }

  isFull(nowMs: number, share: number): boolean {
    return this.#fill(nowMs, share) >= this.#depthAt(share);
  }

  #depthAt(share: number): number {
    return Math.max(Math.min(minBurst, this.#depth), this.#depth * share);
  }

  #fill(nowMs: number, share: number): number {
    const filled = this.#level + Math.max(0, nowMs - this.#atMs) * this.#perMs * share;
    this.#level = Math.min(this.#depthAt(share), filled);
    this.#atMs = Math.max(this.#atMs, nowMs);
    return this.#level;
  }
}

interface Source {
  readonly bucket: Bucket;
  knownUntilMs: number;
  notBeforeMs: number;
}

/** The smallest burst under any load, so that members' handshakes can overlap their round trips. */
const minBurst = 4;
/** All unknown sources together get this multiple of one source's budget. */
const unknownSourcesFactor = 2;
/** How long a source counts as known after an admitted peer connected from it. */
const knownMs = 10 * 60_000;
const maxSources = 4096;
const never = Number.NEGATIVE_INFINITY;
/** A peer that reconnects within this time gets no refund. */
const minReconnectMs = 1000;
const maxComebacks = 4096;

/**
 * Rate-limits TLS handshakes by source, since each costs a millisecond of CPU time.
 *
 * Each source has a bucket, and unknown sources also share a common one, so that they cannot lock members out. An
 * admitted peer's handshake is refunded, at most once per second and channel. A protocol violation blocks its source
 * for a while.
 */
export class HandshakeBudget {
  readonly #limits: HandshakeLimits;
  readonly #unknownSources: Bucket;
  /** Least recently used first. */
  readonly #sources = new Map<string, Source>();
  readonly #seenMs = new Map<string, number>();

  constructor(limits: HandshakeLimits, nowMs: number) {
    this.#limits = limits;
    this.#unknownSources = new Bucket(
      limits.perSecond * unknownSourcesFactor,
      limits.burst * unknownSourcesFactor,
      nowMs,
    );
  }

  /** The time until a source may start a handshake, with the limits scaled by a share from 0 to 1. */
  waitMs(source: string, nowMs: number, share = 1): number {
    const { bucket, knownUntilMs, notBeforeMs } = this.#source(source, nowMs, share);
    const ownMs = Math.max(bucket.waitMs(nowMs, share), notBeforeMs - nowMs);
    return knownUntilMs > nowMs ? ownMs : Math.max(ownMs, this.#unknownSources.waitMs(nowMs, share));
  }

  /** Counts a handshake that begins. */
  take(source: string, nowMs: number, share = 1): void {
    const { bucket, knownUntilMs } = this.#source(source, nowMs, share);
    bucket.take(nowMs, share);
    if (knownUntilMs <= nowMs) this.#unknownSources.take(nowMs, share);
  }

  /** Records that a handshake from this source authenticated an admitted peer, identified with its channel. */
  admitted(source: string, who: string, nowMs: number): void {
    const from = this.#source(source, nowMs, 1);
    const lastMs = this.#seenMs.get(who);
    this.#seenMs.delete(who);
    if (this.#seenMs.size >= maxComebacks) this.#seenMs.delete(first(this.#seenMs));
    this.#seenMs.set(who, nowMs);
    if (lastMs === undefined || nowMs - lastMs >= minReconnectMs) {
      from.bucket.refund();
      if (from.knownUntilMs <= nowMs) this.#unknownSources.refund();
    }
    from.knownUntilMs = nowMs + knownMs;
  }

  /** Blocks a source after a protocol violation. */
  violated(source: string, nowMs: number): void {
    const from = this.#source(source, nowMs, 1);
    from.notBeforeMs = nowMs + this.#limits.violationWaitMs;
    // Prevents a full burst when the block ends.
    from.bucket.emptyUntil(from.notBeforeMs);
  }

  #source(name: string, nowMs: number, share: number): Source {
    let source = this.#sources.get(name);
    if (source === undefined) {
      if (this.#sources.size >= maxSources) this.#sources.delete(this.#evictionCandidate(nowMs, share));
      const { perSecond, burst } = this.#limits;
      source = { bucket: new Bucket(perSecond, burst, nowMs), knownUntilMs: never, notBeforeMs: never };
    } else {
      this.#sources.delete(name);
    }
    this.#sources.set(name, source);
    return source;
  }

  /** The source to evict: the oldest without relevant state, or else the oldest. */
  #evictionCandidate(nowMs: number, share: number): string {
    for (const [name, { bucket, knownUntilMs, notBeforeMs }] of this.#sources)
      if (Math.max(knownUntilMs, notBeforeMs) <= nowMs && bucket.isFull(nowMs, share)) return name;
    return first(this.#sources);
  }
}

function first(map: ReadonlyMap<string, unknown>): string {
  return map.keys().next().value as string;
}
