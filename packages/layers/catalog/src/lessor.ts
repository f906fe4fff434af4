import { type Clock, isFabricError, type Leadership, type Logger, type Term, type WaitOptions } from "@revoada/fabric";
import { sleep, TaskFailures, waitAtMost } from "@revoada/utils";
import { catalogLimits } from "./core/limits.ts";
import { CatalogLeaseNotFoundError, LeaseNotLeaderError, LeaseUndecidedError } from "./errors.ts";

/** Whether a question about a lease renews it. */
export type LeaseAct = "renew" | "look";

export interface TimedLease<Id> {
  readonly id: Id;
  readonly ttlMs: number;
}

export interface LessorOptions<Id> {
  readonly clock: Clock;
  readonly leadership: Leadership;
  /** Reads all leases from the store. */
  readonly leases: () => Iterable<TimedLease<Id>>;
  /** Reads one lease. Needed if `leases` gives only the first ones, and the others follow through `changed`. */
  readonly find?: (id: Id) => TimedLease<Id> | undefined;
  /** Prepares an expiry that is valid only in this term. The returned function proposes it, and is called again if it fails. */
  readonly expiry: (term: Term, leases: readonly Id[]) => () => Promise<void>;
  readonly onCount: (leases: number) => void;
  readonly logger: Logger;
}

/** Minimum interval between expiry checks. */
const minTickMs = 100;
/** Maximum interval between expiry checks. */
const maxTickMs = 5_000;
/** A tick this late means that the process was paused, and renewals may be unread. */
const stallMs = 250;
/** What a lease has left after a stall, at least, unless its TTL is shorter. With its full TTL after each stall, a long lease might never expire. */
const afterStallMs = 10_000;
/** Delay before a failed expiry is retried. */
const retryMs = 1_000;
/** How long a renewal waits for a lease whose end is being committed. */
const defaultWaitMs = 5_000;

interface Countdown {
  readonly ttlMs: number;
  deadlineMs: number;
}

/**
 * Expires leases. Active only on the leader.
 *
 * A new leader restarts every TTL once it has applied all earlier entries. Renewals are kept only in memory. This is
 * safe because each renewal first confirms leadership with a majority, so any later leader restarts the TTL after the
 * renewal. An expired lease cannot be renewed while its expiry is being committed, and the expiry is refused in any
 * other term.
 */
export class Lessor<Id extends number | string> {
  readonly #options: LessorOptions<Id>;
  readonly #countdowns = new Map<Id, Countdown>();
  /** Leases whose end is being committed. */
  readonly #ending = new Map<Id, Promise<void>>();
  readonly #unsubscribe: () => void;
  /** The term in which this node expires leases, or undefined if it does not lead. */
  #term: Term | undefined;
  #beginning: { readonly term: Term; readonly done: Promise<void> } | undefined;
  #cancelTick: (() => void) | undefined;
  #plannedMs = 0;
  #closed = false;

  constructor(options: LessorOptions<Id>) {
    this.#options = options;
    this.#unsubscribe = options.leadership.onChange(() => this.#follow());
    this.#follow();
  }

  close(): void {
    this.#closed = true;
    this.#unsubscribe();
    this.#stop();
  }

  /**
   * Returns the remaining milliseconds of a lease, optionally renewing it first. Rejects with `RAFT_NOT_LEADER` on
   * other nodes.
   */
  async count(id: Id, act: LeaseAct, options: WaitOptions): Promise<number> {
    const { leadership, clock } = this.#options;
    // A stall that ends right at a deadline makes no tick late. The lease must not expire while this renewal is confirmed.
    const due = act === "renew" ? this.#countdowns.get(id) : undefined;
    if (due !== undefined && !this.#ending.has(id))
      due.deadlineMs = Math.max(due.deadlineMs, clock.monotonicMs() + stallMs);
    const term = await leadership.confirm(options);
    await this.#within(this.#term === term ? undefined : this.#beginning?.done, options);
    if (act === "renew") {
      await this.#within(this.#ending.get(id), options);
      if (this.#ending.has(id) && this.#term === term) throw new LeaseUndecidedError(id);
    }
    if (this.#term !== term || leadership.term() !== term) throw new LeaseNotLeaderError();
    const untimed = this.#countdowns.has(id) ? undefined : this.#options.find?.(id);
    if (untimed !== undefined) this.changed([untimed], []);
    const countdown = this.#countdowns.get(id);
    if (countdown === undefined) throw new CatalogLeaseNotFoundError(`lease ${id} does not exist, or has ended`);
    const nowMs = clock.monotonicMs();
    if (act === "look") return Math.max(0, Math.floor(countdown.deadlineMs - nowMs));
    countdown.deadlineMs = nowMs + countdown.ttlMs;
    return countdown.ttlMs;
  }

  /** Waits for `work` or the timeout, whichever comes first. */
  async #within(work: Promise<void> | undefined, { signal, timeoutMs = defaultWaitMs }: WaitOptions): Promise<void> {
    if (work === undefined) return;
    await waitAtMost(timeoutMs, work, { clock: this.#options.clock, signal });
    signal?.throwIfAborted();
  }

  #follow(): void {
    const term = this.#options.leadership.term();
    if (term === undefined) return this.#stop();
    if (this.#closed || term === this.#term || term === this.#beginning?.term) return;
    this.#stop();
    const { promise, resolve } = Promise.withResolvers<void>();
    // Set before the start, which checks after each wait that it was not superseded.
    this.#beginning = { term, done: promise };
    void this.#begin(term).then(resolve);
  }

  #stop(): void {
    this.#term = undefined;
    this.#beginning = undefined;
    this.#cancelTick?.();
    this.#cancelTick = undefined;
    this.#countdowns.clear();
    this.#ending.clear();
  }

  /** Confirms leadership, which applies all earlier entries, and then loads the leases. */
  async #begin(term: Term): Promise<void> {
    const { leadership, clock, logger } = this.#options;
    const wanted = (): boolean => !this.#closed && this.#beginning?.term === term && leadership.term() === term;
    const failures = new TaskFailures("lease expiry is paused until leadership is confirmed", { clock, logger });
    while (wanted()) {
      try {
        if ((await leadership.confirm()) === term) break;
      } catch (error) {
        failures.record(error);
      }
      await sleep(minTickMs, { clock });
    }
    failures.clear();
    if (!wanted()) return;
    this.#term = term;
    this.#beginning = undefined;
    this.startAnew();
  }

  /** Call after the stored leases were replaced. */
  startAnew(): void {
    if (this.#term === undefined) return;
    this.#countdowns.clear();
    for (const lease of this.#options.leases()) this.#start(lease);
    this.#measure();
    if (this.#countdowns.size > 0) this.#schedule(minTickMs);
  }

  #start({ id, ttlMs }: TimedLease<Id>): void {
    this.#countdowns.set(id, { ttlMs, deadlineMs: this.#options.clock.monotonicMs() + ttlMs });
  }

  /** Call after a commit. The leases in `granted` must still exist. */
  changed(granted: readonly TimedLease<Id>[], ended: readonly Id[]): void {
    if (this.#term === undefined) return;
    for (const id of ended) this.#countdowns.delete(id);
    for (const lease of granted) this.#start(lease);
    this.#measure();
    if (granted.length === 0) return;
    const soonestMs = granted.reduce((least, { ttlMs }) => Math.min(least, ttlMs), Number.POSITIVE_INFINITY);
    const isLater = this.#options.clock.monotonicMs() + soonestMs >= this.#plannedMs;
    if (this.#cancelTick === undefined || !isLater) this.#schedule(soonestMs);
  }

  #measure(): void {
    this.#options.onCount(this.#countdowns.size);
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#options;
    this.#cancelTick?.();
    const waitMs = Math.min(maxTickMs, Math.max(minTickMs, delayMs));
    this.#plannedMs = clock.monotonicMs() + waitMs;
    this.#cancelTick = clock.schedule(waitMs, () => this.#tick());
  }

  #tick(): void {
    const { clock, logger } = this.#options;
    const term = this.#term;
    this.#cancelTick = undefined;
    if (term === undefined) return;
    const nowMs = clock.monotonicMs();
    const lateMs = nowMs - this.#plannedMs;
    if (lateMs > stallMs) {
      // The holders kept running, and their renewals have not been read yet.
      logger.info("process was paused; extending all leases", { lateMs: Math.round(lateMs) });
      for (const countdown of this.#countdowns.values()) {
        const leftMs = Math.max(countdown.deadlineMs - this.#plannedMs, afterStallMs);
        countdown.deadlineMs = nowMs + Math.min(leftMs, countdown.ttlMs);
      }
    }
    let nextMs = Number.POSITIVE_INFINITY;
    const over: Id[] = [];
    for (const [id, { deadlineMs }] of this.#countdowns) {
      if (deadlineMs <= nowMs && this.#ending.has(id)) continue;
      if (deadlineMs <= nowMs && over.length < catalogLimits.expiries) over.push(id);
      else nextMs = Math.min(nextMs, deadlineMs);
    }
    if (over.length > 0) this.#end(term, over);
    // One command expires a limited number of leases, so some may remain.
    if (this.#countdowns.size > 0) this.#schedule(nextMs - nowMs);
  }

  #end(term: Term, leases: readonly Id[]): void {
    const done = this.#commitEnd(term, leases);
    for (const id of leases) this.#ending.set(id, done);
    void done.then(() => {
      if (this.#term !== term) return;
      for (const id of leases) if (this.#ending.get(id) === done) this.#ending.delete(id);
    });
  }

  /**
   * Retries until the outcome is known. An expiry with an unknown outcome may still commit, so renewals stay blocked
   * until a later one settles both.
   */
  async #commitEnd(term: Term, leases: readonly Id[]): Promise<void> {
    const { expiry, clock, logger } = this.#options;
    const expire = expiry(term, leases);
    const failures = new TaskFailures("failed to expire leases; retrying", { clock, logger });
    while (this.#term === term && !this.#closed) {
      try {
        await expire();
        break;
      } catch (error) {
        if (isFabricError(error, "CATALOG_EXPIRY_REFUSED")) break;
        failures.record(error);
      }
      await sleep(retryMs, { clock });
    }
    failures.clear();
  }
}
