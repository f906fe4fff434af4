/** The one catalog of a test cluster, with leases and fences. */
import {
  type CatalogTransaction,
  type Clock,
  FabricError,
  type FencingToken,
  type Lease,
  type LeaseId,
  type LeaseRequest,
  type Leases,
  type PrivateCatalog,
} from "@revoada/fabric";
import { memoryCatalog, type MemoryCatalog } from "@revoada/fabric/memory";

interface Granted {
  readonly lease: Lease;
  /** As latin1. */
  readonly keys: Set<string>;
  expiresMs: number;
  cancel: () => void;
}

const nameOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");
const keyOf = (name: string): Uint8Array => Buffer.from(name, "latin1");

export class TestStore {
  readonly keys: MemoryCatalog = memoryCatalog();
  readonly #clock: Clock;
  readonly #hasQuorum: () => boolean;
  readonly #granted = new Map<LeaseId, Granted>();
  readonly #listeners = new Set<() => void>();
  #lastId = 0;

  constructor(clock: Clock, hasQuorum: () => boolean) {
    this.#clock = clock;
    this.#hasQuorum = hasQuorum;
  }

  /** The catalog of one node. `check` throws if the node cannot serve a call now. */
  viewOf(check: (isStale: boolean) => void): PrivateCatalog & { readonly leases: Leases } {
    const { keys } = this;
    const guarded = async <Result>(work: () => Result | Promise<Result>, isStale = false): Promise<Result> => {
      check(isStale);
      return work();
    };
    return {
      revision: () => keys.revision(),
      get: (key, options) => guarded(() => keys.get(key), options?.consistency === "stale"),
      range: (request, options) => guarded(() => keys.range(request), options?.consistency === "stale"),
      txn: (transaction) => guarded(() => this.#txn(transaction)),
      watch: (request) => keys.watch(request),
      leases: {
        supported: true,
        grant: (request) => guarded(() => this.#grant(request)),
        keepAlive: (id) => guarded(() => this.#renew(this.#find(id))),
        revoke: (id) => guarded(() => this.#revoke(this.#find(id))),
        timeToLive: (id) =>
          guarded(() => ({
            ...this.#find(id).lease,
            remainingMs: this.#find(id).expiresMs - this.#clock.monotonicMs(),
          })),
        keys: (id) => guarded(() => [...this.#find(id).keys].toSorted().map(keyOf)),
        list: () => guarded(() => this.#leases()),
        duties: () =>
          this.#leases().flatMap(({ id, duty, token, holder = "" }) =>
            duty ? { duty, lease: id, token, holder } : [],
          ),
        onDutiesChange: (listener) => {
          this.#listeners.add(listener);
          return () => void this.#listeners.delete(listener);
        },
      },
    };
  }

  /** A new leader gives each lease its full time. */
  restartLeases(): void {
    for (const granted of this.#granted.values()) this.#renew(granted);
  }

  /** Resolves with the function that restores the present keys. Like a real restore, it creates them anew, at one revision. */
  async backUp(): Promise<() => Promise<void>> {
    const all = { start: Uint8Array.of(), end: Uint8Array.of(255, 255) };
    const { entries } = await this.keys.range(all);
    const puts = entries.map(({ key, value }) => ({ type: "put", key, value }) as const);
    return async () => {
      const deletion = { type: "delete", key: all.start, end: all.end } as const;
      await Promise.all([[deletion], puts].map((then) => this.keys.txn({ compare: [], then, else: [] })));
    };
  }

  async #txn({ fence, ...transaction }: CatalogTransaction): ReturnType<PrivateCatalog["txn"]> {
    const held = fence && this.#leases().find(({ duty }) => duty === fence.duty);
    if (fence !== undefined && held?.token.index !== fence.token.index)
      throw new FabricError("CATALOG_FENCED", `the lease ${fence.duty} has ended`);
    for (const one of transaction.then) if (one.type === "put" && one.lease !== undefined) this.#find(one.lease);
    const result = await this.keys.txn(transaction);
    for (const one of result.succeeded ? transaction.then : transaction.else) {
      if (one.type === "get") continue;
      for (const { lease, keys } of this.#granted.values()) {
        if (one.type === "put" && one.lease === lease.id) keys.add(nameOf(one.key));
        else keys.delete(nameOf(one.key));
      }
    }
    return result;
  }

  #leases(): readonly Lease[] {
    return [...this.#granted.values()].map(({ lease, keys }) => ({ ...lease, keys: keys.size }));
  }

  #find(id: LeaseId): Granted {
    const granted = this.#granted.get(id);
    if (granted === undefined) throw new FabricError("CATALOG_LEASE_NOT_FOUND", `there is no lease ${id}`);
    return granted;
  }

  #grant(request: LeaseRequest): Lease {
    if (request.duty !== undefined && this.#leases().some(({ duty }) => duty === request.duty))
      throw new FabricError("CATALOG_DUTY_HELD", `another lease holds ${request.duty}`, { retryable: true });
    this.#lastId += 1;
    const token = { term: 1, index: this.#lastId } as FencingToken;
    const lease = { ...request, id: this.#lastId as LeaseId, keys: 0, token };
    const granted = { lease, keys: new Set<string>(), expiresMs: 0, cancel: () => {} };
    this.#granted.set(lease.id, granted);
    this.#renew(granted);
    for (const listener of this.#listeners) listener();
    return lease;
  }

  #renew(granted: Granted): { readonly ttlMs: number } {
    const { ttlMs } = granted.lease;
    granted.cancel();
    granted.expiresMs = this.#clock.monotonicMs() + ttlMs;
    granted.cancel = this.#clock.schedule(ttlMs, () => void (this.#hasQuorum() && this.#revoke(granted)));
    return { ttlMs };
  }

  async #revoke({ lease, keys, cancel }: Granted): ReturnType<Leases["revoke"]> {
    cancel();
    this.#granted.delete(lease.id);
    const then = [...keys].map((name) => ({ type: "delete", key: keyOf(name) }) as const);
    if (then.length > 0) await this.keys.txn({ compare: [], then, else: [] });
    for (const listener of this.#listeners) listener();
    return { revision: this.keys.revision() };
  }
}
