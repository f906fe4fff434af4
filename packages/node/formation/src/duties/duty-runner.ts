import {
  isFabricError,
  type Catalog,
  type Clock,
  type Duty,
  type DutyContext,
  type FencingToken,
  type Logger,
  type Metrics,
  type NodeId,
} from "@revoada/fabric";
import { alignedDelayMs, TaskFailures } from "@revoada/utils";
import type { ChainArchiver } from "../chain/archiver.ts";
import { DutyLostError } from "../errors.ts";
import { dutyCatalog } from "./duty-catalog.ts";
import { HeldLease } from "./held-lease.ts";
import type { DutyStanding } from "./placement.ts";

/** `idle`: this node may not do it. `waiting`: another node does it, or the lease is being requested. `failed`: it is retried later. */
export type DutyState = "idle" | "waiting" | "starting" | "running" | "stopping" | "failed";

export interface DutyRunnerOptions {
  readonly duty: Duty;
  readonly node: NodeId;
  readonly catalog: Catalog;
  readonly chain?: Pick<ChainArchiver, "archive"> | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly leaseTtlMs: number;
  readonly standing: () => DutyStanding;
  /** This node's rank among the candidates for a free singleton; 0 tries first. */
  readonly rank: () => number;
  readonly isSoleVoter: () => boolean;
  /** True if gossip has lost so many voters that the rest are no majority. */
  readonly isCutOff: () => boolean;
  readonly isEvicted: (node: NodeId) => boolean;
  /** Called after the state changed. */
  readonly onChange: () => void;
}

/** How much longer each rank waits before it tries to take a free singleton. */
const rankStepMs = 500;
/** The pause after a refused lease, and the longest time between two checks of who holds the duty. */
const askAgainMs = 1_000;
const lookAgainMs = 5_000;
/** The pause after a duty failed; it doubles each time. */
const minBackoffMs = 1_000;
const maxBackoffMs = 60_000;
/** How long to wait for a duty to stop. */
const endTimeoutMs = 10_000;

/** One duty's life on one node: it runs while the node may do it and, for a singleton, holds its lease. */
export class DutyRunner {
  readonly duty: Duty;
  readonly #options: DutyRunnerOptions;
  readonly #closing = new AbortController();
  #state: DutyState = "idle";
  #hold: HeldLease | undefined;
  #error: string | undefined;
  #failures = 0;
  #wake: () => void = () => undefined;
  #life: Promise<void> | undefined;
  readonly #startFailures: TaskFailures;
  readonly #leaseFailures: TaskFailures;

  constructor(options: DutyRunnerOptions) {
    this.#options = options;
    const logger = options.logger.child({ duty: options.duty.name });
    const task = { clock: options.clock, logger, signal: this.#closing.signal };
    this.#leaseFailures = new TaskFailures("duty lease not granted", {
      ...task,
      expectedCodes: ["CATALOG_DUTY_HELD", "CATALOG_LEASE_NOT_FOUND"],
    });
    this.#startFailures = new TaskFailures("duty failed, retrying later", { ...task, expectedLevel: "warn" });
    this.duty = options.duty;
  }

  get state(): DutyState {
    return this.#state;
  }

  /** The token that is held here. */
  get token(): FencingToken | undefined {
    return this.#hold?.token;
  }

  /** The last failure, while the state is `failed`. */
  get error(): string | undefined {
    return this.#state === "failed" ? this.#error : undefined;
  }

  start(): void {
    this.#life ??= this.#live();
  }

  /** Re-evaluates the duty after the formation or a lease changed. */
  poke(): void {
    this.#wake();
  }

  /** Ends the duty and gives its lease back. */
  async stop(): Promise<void> {
    this.#closing.abort();
    this.#wake();
    await this.#life;
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async #live(): Promise<void> {
    while (!this.#isClosed) {
      if (this.#options.standing() === "none") {
        this.#startFailures.clear();
        this.#become("idle");
        await this.#changeOrNextLook();
        continue;
      }
      const isSingleton = this.duty.kind === "singleton";
      const hold = isSingleton ? await this.#acquire() : undefined;
      this.#leaseFailures.clear();
      if (isSingleton && hold === undefined) continue;
      await this.#run(hold);
      if (this.#state === "failed") await this.#backOff();
    }
    this.#become("idle");
  }

  /** Waits until the duty is free and it is this node's turn; undefined if this node may no longer hold it. */
  async #acquire(): Promise<HeldLease | undefined> {
    const { catalog, clock, logger, leaseTtlMs, node, isSoleVoter } = this.#options;
    const { name } = this.duty;
    this.#become("waiting");
    let freeSinceMs: number | undefined;
    while (!this.#isClosed && this.#options.standing() === "takes") {
      if (await this.#isHeldByOther()) {
        // If the other node fails too, health reports a duty without a holder.
        this.#leaseFailures.clear();
        this.#startFailures.clear();
        freeSinceMs = undefined;
        await this.#changeOrNextLook();
        continue;
      }
      freeSinceMs ??= clock.monotonicMs();
      const turnMs = freeSinceMs + this.#options.rank() * rankStepMs - clock.monotonicMs();
      if (turnMs > 0) {
        await this.#changeWithin(turnMs);
        continue;
      }
      const signal = this.#closing.signal;
      const { leases } = catalog;
      try {
        return await HeldLease.acquire({
          duty: name,
          holder: node,
          ttlMs: leaseTtlMs,
          leases,
          isSoleVoter,
          clock,
          logger,
          signal,
        });
      } catch (error) {
        this.#leaseFailures.record(error);
        await this.#changeWithin(askAgainMs);
      }
    }
    // A cordoned node waits until the cordon is lifted, or no other master is left.
    if (!this.#isClosed && this.#options.standing() === "keeps") await this.#changeOrNextLook();
    return undefined;
  }

  /** Revokes a lease that this node held before a restart, or that of an evicted holder if the duty allows it. */
  async #isHeldByOther(): Promise<boolean> {
    const { catalog, node, logger, leaseTtlMs, isEvicted } = this.#options;
    const held = catalog.leases.duties().find(({ duty }) => duty === this.duty.name);
    if (held === undefined) return false;
    const isStale = held.holder === node || (this.duty.revokeOnEviction === true && isEvicted(held.holder as NodeId));
    if (!isStale) return true;
    try {
      await catalog.leases.revoke(held.lease, { signal: this.#closing.signal, timeoutMs: leaseTtlMs });
      return false;
    } catch (error) {
      logger.debug("stale duty lease not revoked", { duty: this.duty.name, error });
      return !isFabricError(error, "CATALOG_LEASE_NOT_FOUND");
    }
  }

  async #run(hold: HeldLease | undefined): Promise<void> {
    const { metrics } = this.#options;
    const ending = new AbortController();
    this.#hold = hold;
    this.#become("starting");
    hold?.lost.addEventListener("abort", () => this.#wake(), { once: true });
    const signal = hold === undefined ? ending.signal : AbortSignal.any([ending.signal, hold.lost]);
    try {
      await this.#runUntilEnded(hold, signal, () => ending.abort());
    } catch (error) {
      const mayGoOn = this.#mayGoOn(hold);
      ending.abort();
      if (mayGoOn) this.#fail(error);
    }
    if (hold?.lost.aborted === true) metrics.count("revoada_cluster_duty_losses_total", 1, { duty: this.duty.name });
    const released = hold?.release();
    // Without a majority, this would only delay a restart, as that at a new address. The next start revokes the lease.
    if (!this.#isClosed || !this.#options.isCutOff()) await released;
    this.#hold = undefined;
  }

  async #runUntilEnded(hold: HeldLease | undefined, signal: AbortSignal, abort: () => void): Promise<void> {
    const { logger, metrics } = this.#options;
    const { name } = this.duty;
    const starting = this.duty.start(this.#context(hold, signal));
    const attempt = { isSettled: false };
    const settled = (): void => {
      attempt.isSettled = true;
      this.#wake();
    };
    starting.then(settled, settled);
    while (!attempt.isSettled && this.#mayGoOn(hold)) await this.#changeOrNextLook();
    if (this.#mayGoOn(hold)) {
      await starting;
      this.#failures = 0;
      this.#startFailures.clear();
      metrics.count("revoada_cluster_duty_starts_total", 1, { duty: name });
      logger.info("duty started", { duty: name, ...(hold === undefined ? {} : { fence: hold.token }) });
      this.#become("running");
    }
    while (this.#mayGoOn(hold)) await this.#changeOrNextLook();
    this.#become("stopping");
    abort();
    await this.#end(starting);
    logger.info("duty stopped", { duty: name, why: this.#whyEnded(hold) });
  }

  #mayGoOn(hold: HeldLease | undefined): boolean {
    return !this.#isClosed && this.#options.standing() !== "none" && hold?.lost.aborted !== true;
  }

  #whyEnded(hold: HeldLease | undefined): string {
    if (hold?.lost.aborted === true) return (hold.lost.reason as Error).message;
    return this.#isClosed ? "the node is stopping" : "the node is no longer an active master with a working replica";
  }

  #context(hold: HeldLease | undefined, signal: AbortSignal): DutyContext {
    const { catalog, chain, clock, logger, metrics, node } = this.#options;
    const { name } = this.duty;
    const isHeld = (): boolean => !signal.aborted && (hold?.isHeld() ?? true);
    const mayDrop = (): void => {
      if (!isHeld()) throw new DutyLostError(name, "the lease ended while blocks were archived");
    };
    return {
      duty: name,
      node,
      ...(hold === undefined ? {} : { token: hold.token }),
      catalog: dutyCatalog(catalog, name, hold),
      ...(chain === undefined
        ? {}
        : { chain: { archive: (order, options) => chain.archive(order, { ...options, mayDrop }) } }),
      clock,
      logger: logger.child({ duty: name }),
      metrics,
      signal,
      isHeld,
    };
  }

  /** Waits for the duty to stop, up to a limit. If it does not, it is abandoned, and the fencing token refuses its writes. */
  async #end(starting: Promise<AsyncDisposable>): Promise<void> {
    const { clock, logger } = this.#options;
    const late = Promise.withResolvers<void>();
    const cancel = clock.schedule(endTimeoutMs, () => {
      logger.error("duty does not stop", { duty: this.duty.name, waitedMs: endTimeoutMs });
      late.resolve();
    });
    const ended = starting.then(async (running) => running[Symbol.asyncDispose]());
    // Nothing else handles a failure after that.
    const heard = ended.catch((error: unknown) =>
      logger.debug("duty stopped with an error", { duty: this.duty.name, error }),
    );
    await Promise.race([heard, late.promise]);
    cancel();
  }

  #fail(error: unknown): void {
    const { metrics } = this.#options;
    this.#failures += 1;
    this.#error = error instanceof Error ? error.message : String(error);
    metrics.count("revoada_cluster_duty_failures_total", 1, { duty: this.duty.name });
    this.#startFailures.record(error);
    this.#become("failed");
  }

  async #backOff(): Promise<void> {
    const { clock } = this.#options;
    const untilMs = clock.monotonicMs() + Math.min(maxBackoffMs, minBackoffMs * 2 ** Math.min(this.#failures - 1, 16));
    while (!this.#isClosed && clock.monotonicMs() < untilMs) await this.#changeWithin(untilMs - clock.monotonicMs());
  }

  #become(state: DutyState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#options.metrics.gauge("revoada_cluster_duty_running", state === "running" ? 1 : 0, { duty: this.duty.name });
    this.#options.onChange();
  }

  #changeOrNextLook(): Promise<void> {
    return this.#changeWithin(alignedDelayMs(lookAgainMs, this.#options.clock));
  }

  /** Resolves when something changes, or after the given time. */
  #changeWithin(timeoutMs: number): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    return new Promise((resolve) => {
      const cancel = this.#options.clock.schedule(timeoutMs, () => resolve());
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
  }
}
