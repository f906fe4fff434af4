import {
  InvalidValueError,
  isFabricError,
  parseDutyName,
  parseLeaseId,
  type Clock,
  type HeldDuty,
  type Lease,
  type LeaseId,
  type LeaseOptions,
  type LeaseRequest,
  type Leases,
  type LeaseStatus,
  type Leadership,
  type Logger,
  type Metrics,
  type Revision,
  type StoreReader,
} from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import { decodeCanonical, encodeCanonical, isCounter } from "./core/cbor.ts";
import type { CatalogCommand } from "./core/command.ts";
import { leaseNotFound, readDuties, readLease, readLeaseKeys, readLeases } from "./core/lease-records.ts";
import { checkGrant } from "./core/leasing.ts";
import { decodeOutcome, encodeOutcome, type CommandOutcome, type Refusal } from "./core/result.ts";
import { CatalogInvalidResultError } from "./errors.ts";
import { type LeaseAct, Lessor } from "./lessor.ts";
import type { CatalogMachine } from "./machine.ts";
import { errorOf, unexpected } from "./refusal.ts";

export interface LocalLeasesOptions {
  readonly store: StoreReader;
  readonly machine: CatalogMachine;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** On the leader, times a lease of a key space. */
  readonly countInSpace: Lessor<string>["count"];
  readonly leadership: Leadership;
  readonly propose: (command: CatalogCommand, options: LeaseOptions) => Promise<CommandOutcome>;
  readonly readBarrier: (options: LeaseOptions) => Promise<unknown>;
}

/** A request to the leader is [version, action, lease]. The lease of a key space is a text. */
const requestVersion = 1;
const acts: readonly LeaseAct[] = ["renew", "look"];

const defaultTimeoutMs = 5_000;
const askAgainMs = 50;

/** The lease API of one replica. */
export class LocalLeases implements Leases {
  readonly supported = true;
  readonly #options: LocalLeasesOptions;
  readonly #listeners = new Set<() => void>();
  readonly #lessor: Lessor<LeaseId>;
  readonly #unsubscribe: () => void;

  constructor(options: LocalLeasesOptions) {
    this.#options = options;
    const { store, logger, metrics } = options;
    this.#lessor = new Lessor({
      ...options,
      leases: () => readLeases(store),
      onCount: (count) => metrics.gauge("revoada_catalog_leases", count),
      expiry: (term, leases) => async () => {
        const outcome = await options.propose({ type: "expire", term, leases }, {});
        if (outcome.type !== "ended") throw unexpected(outcome);
        metrics.count("revoada_catalog_leases_expired_total", outcome.leases.length);
        logger.info("leases have expired", { leases: outcome.leases.length, term });
      },
    });
    const announce = (): void => {
      for (const listener of this.#listeners) listener();
    };
    this.#unsubscribe = options.machine.subscribe({
      committed: () => undefined,
      restored: () => {
        this.#lessor.startAnew();
        announce();
      },
      leasesChanged: ({ granted, ended }) => {
        // A lease that was granted and revoked in one batch is not there any more.
        const live = granted.filter(({ id }) => readLease(store, id) !== undefined);
        this.#lessor.changed(
          live,
          ended.map(({ id }) => id),
        );
        if ([...granted, ...ended].some(({ duty }) => duty !== undefined)) announce();
      },
    });
  }

  close(): void {
    this.#unsubscribe();
    this.#lessor.close();
  }

  async grant(request: LeaseRequest, options: LeaseOptions = {}): Promise<Lease> {
    const { ttlMs, duty, holder } = request;
    if (duty !== undefined) parseDutyName(duty);
    const fault = checkGrant(request);
    if (fault !== undefined) throw errorOf(fault);
    const command: CatalogCommand = {
      type: "grant",
      ttlMs,
      ...(duty === undefined ? {} : { duty }),
      ...(holder === undefined ? {} : { holder }),
    };
    const outcome = await this.#options.propose(command, options);
    if (outcome.type !== "granted") throw unexpected(outcome);
    return outcome.lease;
  }

  async keepAlive(id: LeaseId, options: LeaseOptions = {}): Promise<{ readonly ttlMs: number }> {
    return { ttlMs: await this.count(parseLeaseId(id), "renew", options) };
  }

  async revoke(id: LeaseId, options: LeaseOptions = {}): Promise<{ readonly revision: Revision }> {
    const outcome = await this.#options.propose({ type: "revoke", lease: parseLeaseId(id) }, options);
    if (outcome.type !== "ended") throw unexpected(outcome);
    return { revision: outcome.revision as Revision };
  }

  async timeToLive(id: LeaseId, options: Parameters<Leases["timeToLive"]>[1] = {}): Promise<LeaseStatus> {
    const remainingMs = await this.count(parseLeaseId(id), "look", options);
    const known = options.consistency === "stale" ? readLease(this.#options.store, id) : undefined;
    return { ...(known ?? (await this.#read(id, options))), remainingMs };
  }

  async keys(id: LeaseId, options: LeaseOptions = {}): Promise<readonly Uint8Array[]> {
    await this.#read(id, options);
    return [...readLeaseKeys(this.#options.store, id)];
  }

  async list(options: LeaseOptions = {}): Promise<readonly Lease[]> {
    await this.#options.readBarrier(options);
    return [...readLeases(this.#options.store)];
  }

  duties(): readonly HeldDuty[] {
    return readDuties(this.#options.store);
  }

  onDutiesChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Handles another replica's request to the leader. Refusals are encoded in the response. */
  async answer(request: Uint8Array, options: LeaseOptions): Promise<Uint8Array> {
    const [version, act, id] = (decodeCanonical(request) as readonly unknown[] | undefined) ?? [];
    const wanted = version === requestVersion && isCounter(act) ? acts[act] : undefined;
    if (wanted === undefined) throw new InvalidValueError("request", request, "a request about a lease");
    try {
      const remainingMs = await this.#countHere(typeof id === "string" ? id : parseLeaseId(id), wanted, options);
      return encodeOutcome({ type: "counted", remainingMs });
    } catch (error) {
      if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND", "RAFT_NOT_LEADER", "RAFT_NO_QUORUM")) throw error;
      const refusal = { code: error.code, message: error.message } as Refusal;
      return encodeOutcome({ type: "refused", refusal });
    }
  }

  async #read(id: LeaseId, options: LeaseOptions): Promise<Lease> {
    await this.#options.readBarrier(options);
    const lease = readLease(this.#options.store, parseLeaseId(id));
    if (lease === undefined) throw errorOf(leaseNotFound(id));
    return lease;
  }

  /** Runs locally on the leader and forwards otherwise. Retries for a bounded time during elections. */
  async count(
    id: LeaseId | string,
    act: LeaseAct,
    { signal, timeoutMs = defaultTimeoutMs }: LeaseOptions,
  ): Promise<number> {
    const { clock } = this.#options;
    const endMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      signal?.throwIfAborted();
      const leftMs = Math.max(1, Math.floor(endMs - clock.monotonicMs()));
      try {
        return await this.#countOnce(id, act, { timeoutMs: leftMs, ...(signal === undefined ? {} : { signal }) });
      } catch (error) {
        const mayChange = isFabricError(error) && error.retryable && clock.monotonicMs() + askAgainMs < endMs;
        if (!mayChange || signal?.aborted === true) throw error;
      }
      await sleep(askAgainMs, { clock });
    }
  }

  #countHere(id: LeaseId | string, act: LeaseAct, options: LeaseOptions): Promise<number> {
    return typeof id === "string" ? this.#options.countInSpace(id, act, options) : this.#lessor.count(id, act, options);
  }

  async #countOnce(id: LeaseId | string, act: LeaseAct, options: LeaseOptions): Promise<number> {
    const { leadership } = this.#options;
    if (leadership.term() !== undefined) return this.#countHere(id, act, options);
    const request = encodeCanonical([requestVersion, acts.indexOf(act), id]);
    const outcome = decodeOutcome(await leadership.ask(request, options));
    if (outcome?.type === "counted") return outcome.remainingMs;
    if (outcome?.type === "refused") throw errorOf(outcome.refusal);
    throw new CatalogInvalidResultError("malformed lease response from the leader");
  }
}
