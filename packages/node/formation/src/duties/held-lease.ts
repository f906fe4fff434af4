import { isFabricError, type Clock, type FencingToken, type Lease, type Leases, type Logger } from "@revoada/fabric";
import { alignedDelayMs, machineClock } from "@revoada/utils";
import { DutyLostError } from "../errors.ts";

export interface HeldLeaseOptions {
  readonly duty: string;
  readonly holder: string;
  readonly ttlMs: number;
  readonly leases: Leases;
  /** True if this node is the only voter, so that the lease cannot end without its knowledge. */
  readonly isSoleVoter: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** The share of a lease that is not used, because clocks differ and running work takes a moment to stop. */
const marginShare = 1 / 5;
const renewShare = 1 / 4;
/** The pause before a failed renewal is retried, as a share of the lease, with a minimum. */
const retryShare = 1 / 20;
const minRetryMs = 50;
/** How long a grant may take. On a slow disk it may outlast the lease, which begins only once it is applied. */
const minGrantTimeoutMs = 10_000;
/** How long giving a lease back is tried: a node that stops is not to wait for a quorum that is gone. */
const releaseTimeoutMs = 2_000;

/**
 * A singleton's lease as its holder sees it.
 *
 * It is renewed well before it expires. Validity is counted on this node's monotonic clock from *before* each request, and ends a margin before
 * another node may take the lease. If no renewal succeeds in time, the holder considers the lease lost without hearing so. Only a sole voter
 * goes by its own state instead, and so keeps its duties through a stall.
 */
export class HeldLease {
  readonly token: FencingToken;
  readonly #options: HeldLeaseOptions;
  readonly #lease: Lease;
  readonly #lost = new AbortController();
  #validUntilMs: number;
  /** The difference between the wall clock and the monotonic clock when the lease was last confirmed. */
  #wallOffsetMs: number;
  #cancelEnd: (() => void) | undefined;
  #cancelRenewal: (() => void) | undefined;
  #renewing = false;
  #isReleased = false;

  /** Acquires the lease. Rejects as `Leases.grant` does, with `CATALOG_DUTY_HELD` if another node holds it. */
  static async acquire(options: HeldLeaseOptions): Promise<HeldLease> {
    const { leases, clock, duty, holder, ttlMs, signal } = options;
    let sentMs = clock.monotonicMs();
    const wallOffsetMs = machineClock(clock).wallMs() - sentMs;
    const timeoutMs = Math.max(ttlMs, minGrantTimeoutMs);
    const lease = await leases.grant({ duty, holder, ttlMs }, { signal, timeoutMs });
    // A slow grant has used up much of the time that may be counted on. A renewal needs no disk.
    if (clock.monotonicMs() - sentMs > ttlMs * renewShare) {
      sentMs = clock.monotonicMs();
      await leases.keepAlive(lease.id, { signal, timeoutMs: Math.ceil(ttlMs * renewShare) });
    }
    return new HeldLease(options, lease, sentMs, wallOffsetMs);
  }

  private constructor(options: HeldLeaseOptions, lease: Lease, sentMs: number, wallOffsetMs: number) {
    this.#options = options;
    this.#lease = lease;
    this.token = lease.token;
    this.#validUntilMs = this.#goodUntil(sentMs);
    this.#wallOffsetMs = wallOffsetMs;
    this.#watchEnd();
    this.#scheduleRenewal(options.ttlMs * renewShare);
  }

  /** Aborts once the hold is lost, with why. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** True while the lease is valid by the present clock. Marks the lease as lost where it has expired. */
  isHeld(): boolean {
    return !this.#isReleased && this.#isInTime() && !this.#wasAway();
  }

  /** Throws `DUTY_LOST` if a write would certainly be refused. */
  requireHeld(): void {
    if (this.#isReleased || !this.#isInTime())
      throw this.#lost.signal.reason ?? this.#lostBecause("the lease was released");
  }

  /** Gives the lease back, so that another need not wait for its end. Never rejects. */
  async release(): Promise<void> {
    this.#isReleased = true;
    this.#stopTimers();
    const { leases, ttlMs, logger, duty } = this.#options;
    try {
      await leases.revoke(this.#lease.id, { timeoutMs: Math.min(ttlMs, releaseTimeoutMs) });
    } catch (error) {
      // The lease expires anyway.
      logger.debug("duty lease not revoked", { duty, error });
    }
  }

  #goodUntil(sentMs: number): number {
    return sentMs + this.#options.ttlMs * (1 - marginShare);
  }

  #isInTime(): boolean {
    if (this.#lost.signal.aborted) return false;
    if (this.#options.clock.monotonicMs() < this.#validUntilMs || this.#isUncontested()) return true;
    this.#lose("the lease was not renewed in time");
    return false;
  }

  #isUncontested(): boolean {
    const { isSoleVoter, leases } = this.#options;
    return isSoleVoter() && leases.duties().some(({ lease }) => lease === this.#lease.id);
  }

  /**
   * True if the wall clock has advanced more than the monotonic clock, as after the machine was suspended. The lease counts as not held until a
   * renewal confirms it. Setting the wall clock has the same effect and costs one renewal.
   */
  #wasAway(): boolean {
    const { clock, ttlMs } = this.#options;
    const aheadMs = machineClock(clock).wallMs() - clock.monotonicMs() - this.#wallOffsetMs;
    if (aheadMs <= ttlMs * marginShare) return false;
    this.#scheduleRenewal(0);
    return true;
  }

  #watchEnd(): void {
    const { clock } = this.#options;
    this.#cancelEnd?.();
    this.#cancelEnd = clock.schedule(Math.max(0, this.#validUntilMs - clock.monotonicMs()), () => {
      if (!this.#isReleased) this.#isInTime();
    });
  }

  #scheduleRenewal(delayMs: number): void {
    if (this.#renewing || this.#isReleased) return;
    this.#cancelRenewal?.();
    this.#cancelRenewal = this.#options.clock.schedule(delayMs, () => void this.#renew());
  }

  async #renew(): Promise<void> {
    const { clock, leases, ttlMs, logger, duty } = this.#options;
    if (this.#renewing || this.#isReleased || !this.#isInTime()) return;
    this.#renewing = true;
    const sentMs = clock.monotonicMs();
    const wallOffsetMs = machineClock(clock).wallMs() - clock.monotonicMs();
    let nextMs = ttlMs * renewShare;
    try {
      const leftMs = this.#isUncontested() ? ttlMs : this.#validUntilMs - sentMs;
      const timeoutMs = Math.max(1, Math.floor(Math.min(ttlMs * renewShare, leftMs)));
      await leases.keepAlive(this.#lease.id, { timeoutMs, signal: this.#lost.signal });
      this.#validUntilMs = this.#goodUntil(sentMs);
      this.#wallOffsetMs = wallOffsetMs;
      if (!this.#isReleased && this.#isInTime()) this.#watchEnd();
    } catch (error) {
      if (isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) this.#lose("its lease has ended");
      nextMs = Math.max(minRetryMs, ttlMs * retryShare);
      logger.debug("duty lease not renewed", { duty, error });
    } finally {
      this.#renewing = false;
    }
    if (!this.#lost.signal.aborted) this.#scheduleRenewal(alignedDelayMs(nextMs, clock));
  }

  #lose(why: string): void {
    if (this.#lost.signal.aborted || this.#isReleased) return;
    this.#stopTimers();
    this.#lost.abort(this.#lostBecause(why));
  }

  #lostBecause(why: string): DutyLostError {
    return new DutyLostError(this.#options.duty, why);
  }

  #stopTimers(): void {
    this.#cancelEnd?.();
    this.#cancelRenewal?.();
  }
}
