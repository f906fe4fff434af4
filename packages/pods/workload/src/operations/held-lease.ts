import { ignore, sleep } from "@revoada/utils";
import { leaseOf, leaseTimings, type Operation, operationOf, type ProjectLease, takenOver } from "./project-lease.ts";
import type { LeaseStore } from "./take-lease.ts";

/** For one renewal or release, so that a connection to a dead server does not use up the lease. */
const callMs = 4_000;

/** Renews a project's lease, and tells when it is lost. Safety does not rest on this: each write expects the lease in its commit. */
export class HeldLease {
  readonly operation: Operation;
  /** Aborts with `COMPOSE_TAKEN_OVER`. */
  readonly signal: AbortSignal;
  readonly #store: LeaseStore;
  readonly #lost = new AbortController();
  readonly #stopped = new AbortController();
  #lease: ProjectLease;
  #release: Promise<boolean> | undefined;

  constructor(store: LeaseStore, lease: ProjectLease) {
    this.operation = operationOf(lease);
    this.signal = this.#lost.signal;
    this.#store = store;
    this.#lease = lease;
    void this.#keepRenewing();
  }

  /** Resolves with the lease as it is stored now. Rejects with `COMPOSE_TAKEN_OVER`. */
  async confirm(signal: AbortSignal): Promise<ProjectLease> {
    this.signal.throwIfAborted();
    const present = await this.#store.read(signal);
    if (present !== undefined && operationOf(present).id === this.operation.id) {
      this.#lease = present;
      return present;
    }
    // A renewal that was under way must not take the release for a loss.
    signal.throwIfAborted();
    this.#lost.abort(takenOver(this.#store.namespace, present));
    throw this.signal.reason;
  }

  /** Ends the renewals, and leaves the lease as it is. */
  stop(): void {
    this.#stopped.abort();
  }

  /** Gives the lease up. Resolves with false if the cluster has not confirmed that, so that it has to expire. */
  release(): Promise<boolean> {
    this.stop();
    this.#release ??= this.#remove(AbortSignal.timeout(callMs))
      .catch(ignore("it is lost, or expires by itself", false))
      .then((isRemoved) => isRemoved || this.signal.aborted);
    return this.#release;
  }

  async #remove(signal: AbortSignal): Promise<boolean> {
    // Asked first: afterwards, a removal whose answer was lost looks like a successor that has ended.
    let lease: ProjectLease | undefined = await this.confirm(signal);
    while (lease && operationOf(lease).id === this.operation.id && !(await this.#store.remove(lease, signal)))
      lease = await this.#store.read(signal);
    return true;
  }

  async #keepRenewing(): Promise<void> {
    const { clock } = this.#store;
    const signal = AbortSignal.any([this.signal, this.#stopped.signal]);
    for (;;) {
      await sleep(leaseTimings.renewMs, { clock, signal });
      if (signal.aborted) return;
      await this.#renew(AbortSignal.any([signal, AbortSignal.timeout(callMs)])).catch(
        ignore("the next renewal tries again, unless the lease is lost"),
      );
    }
  }

  async #renew(signal: AbortSignal): Promise<void> {
    const store = this.#store;
    for (;;) {
      signal.throwIfAborted();
      const next = leaseOf(store.namespace, { ...this.operation, renewedMs: store.clock.wallMs() });
      const written = await store.write(next, this.#lease, signal);
      if (written !== undefined) {
        this.#lease = written;
        return;
      }
      await this.confirm(signal);
    }
  }
}
