import {
  type HeldDuty,
  type Lease,
  type LeaseId,
  type LeaseOptions,
  type LeaseRequest,
  type Leases,
  type LeaseStatus,
  parseLeaseId,
  type Revision,
} from "@revoada/fabric";
import { decodeLease } from "../core/result.ts";
import { CatalogProtocolError } from "../errors.ts";
import { bytesOf, counterOf, dutyOf, listOf } from "./messages.ts";
import type { CatalogPool } from "./replica-pool.ts";
import { transitMs, writeTimeoutMs } from "./timeouts.ts";

/** The lease API of a remote catalog. */
export class RemoteLeases implements Leases {
  readonly supported = true;
  readonly #pool: CatalogPool;
  readonly #urgentPool: CatalogPool;
  readonly #listeners = new Set<() => void>();
  #duties: readonly HeldDuty[] = [];

  constructor(pool: CatalogPool, urgentPool: CatalogPool) {
    this.#pool = pool;
    this.#urgentPool = urgentPool;
  }

  /** Records the duty holders that a replica reported. */
  setDuties(value: unknown): void {
    const duties = listOf(value).map(dutyOf);
    if (JSON.stringify(duties) === JSON.stringify(this.#duties)) return;
    this.#duties = duties;
    for (const listener of this.#listeners) listener();
  }

  async grant({ ttlMs, duty, holder }: LeaseRequest, options?: LeaseOptions): Promise<Lease> {
    const [lease, duties] = listOf(await this.#ask("grant", [ttlMs, duty ?? null, holder ?? null], true, options));
    this.setDuties(duties);
    return leaseOf(lease);
  }

  async keepAlive(id: LeaseId, options?: LeaseOptions): Promise<{ readonly ttlMs: number }> {
    // Renewals are idempotent.
    return { ttlMs: counterOf(await this.#ask("keepAlive", [parseLeaseId(id)], false, options)) };
  }

  async revoke(id: LeaseId, options?: LeaseOptions): Promise<{ readonly revision: Revision }> {
    const [revision, duties] = listOf(await this.#ask("revoke", [parseLeaseId(id)], true, options));
    this.setDuties(duties);
    return { revision: counterOf(revision) as Revision };
  }

  async timeToLive(id: LeaseId, options?: LeaseOptions): Promise<LeaseStatus> {
    const [lease, remainingMs] = listOf(await this.#ask("timeToLive", [parseLeaseId(id)], false, options));
    return { ...leaseOf(lease), remainingMs: counterOf(remainingMs) };
  }

  async keys(id: LeaseId, options?: LeaseOptions): Promise<readonly Uint8Array[]> {
    return listOf(await this.#ask("leaseKeys", [parseLeaseId(id)], false, options)).map(bytesOf);
  }

  async list(options?: LeaseOptions): Promise<readonly Lease[]> {
    return listOf(await this.#ask("leases", [], false, options)).map(leaseOf);
  }

  /** The last reported duties. Empty before the first response. */
  duties(): readonly HeldDuty[] {
    return this.#duties;
  }

  onDutiesChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #ask(
    verb: string,
    parameters: readonly unknown[],
    isWrite: boolean,
    { signal, timeoutMs = writeTimeoutMs }: LeaseOptions = {},
  ): Promise<unknown> {
    const question = {
      verb,
      parameters: [...parameters, timeoutMs],
      isWrite,
      signal,
      timeoutMs: timeoutMs + transitMs,
    };
    return (verb === "keepAlive" ? this.#urgentPool : this.#pool).ask(question);
  }
}

function leaseOf(value: unknown): Lease {
  const lease = decodeLease(value);
  if (lease === undefined) throw new CatalogProtocolError("a lease cannot be read");
  return lease;
}
