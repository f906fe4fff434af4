import {
  type CatalogEntry,
  type Clock,
  FabricError,
  type FencingToken,
  type LeaseId,
  type Leases,
  noLeases,
  type PrivateCatalog,
} from "@revoada/fabric";
import type { MemoryCatalog } from "@revoada/fabric/memory";

interface HeldLease {
  readonly ttlMs: number;
  readonly keys: Map<string, Uint8Array>;
  cancel: () => void;
}

const textOf = (key: Uint8Array): string => Buffer.from(key).toString("latin1");

/** Leases over a catalog in memory. As on a leader, they count from the arrival of a renewal. */
export class MemoryLeases {
  readonly #memory: MemoryCatalog;
  readonly #clock: Clock;
  readonly #held = new Map<LeaseId, HeldLease>();
  #next = 1;

  constructor(memory: MemoryCatalog, clock: Clock) {
    this.#memory = memory;
    this.#clock = clock;
  }

  grant(ttlMs: number): LeaseId {
    const id = this.#next as LeaseId;
    this.#next += 1;
    this.#held.set(id, { ttlMs, keys: new Map(), cancel: () => undefined });
    this.renew(id);
    return id;
  }

  renew(id: LeaseId): number {
    const lease = this.#held.get(id);
    if (lease === undefined) throw new FabricError("CATALOG_LEASE_NOT_FOUND", `lease ${id} has ended`);
    lease.cancel();
    lease.cancel = this.#clock.schedule(lease.ttlMs, () => void this.#end(id, lease));
    return lease.ttlMs;
  }

  revoke(id: LeaseId): Promise<void> {
    const lease = this.#held.get(id);
    if (lease === undefined) throw new FabricError("CATALOG_LEASE_NOT_FOUND", `lease ${id} has ended`);
    lease.cancel();
    return this.#end(id, lease);
  }

  longestTtlMs(): number {
    return Math.max(...[...this.#held.values()].map(({ ttlMs }) => ttlMs));
  }

  leaseOf(key: Uint8Array): LeaseId | undefined {
    return [...this.#held].find(([, { keys }]) => keys.has(textOf(key)))?.[0];
  }

  /** Runs a transaction and remembers which lease its keys are attached to. */
  async txn(...[transaction, options]: Parameters<PrivateCatalog["txn"]>): ReturnType<PrivateCatalog["txn"]> {
    const result = await this.#memory.txn(transaction, options);
    for (const operation of result.succeeded ? transaction.then : transaction.else) {
      if (operation.type === "get") continue;
      for (const { keys } of this.#held.values()) keys.delete(textOf(operation.key));
      if (operation.type === "put" && operation.lease !== undefined)
        this.#held.get(operation.lease)?.keys.set(textOf(operation.key), operation.key);
    }
    return result;
  }

  async #end(id: LeaseId, { keys }: HeldLease): Promise<void> {
    this.#held.delete(id);
    const operations = [...keys.values()].map((key) => ({ type: "delete", key }) as const);
    await this.#memory.txn({ compare: [], then: operations, else: [] });
  }
}

/** A node's connection to the catalog, which can be cut. */
export class CatalogLink {
  readonly #memory: MemoryCatalog;
  readonly #leases: MemoryLeases;
  readonly #clock: Clock;
  #isCut = false;
  #healed = Promise.withResolvers<void>();

  constructor(memory: MemoryCatalog, leases: MemoryLeases, clock: Clock) {
    this.#memory = memory;
    this.#leases = leases;
    this.#clock = clock;
  }

  cut(): void {
    this.#isCut = true;
  }

  heal(): void {
    this.#isCut = false;
    this.#healed.resolve();
    this.#healed = Promise.withResolvers();
  }

  /** Answers that a node waits for come late or never. */
  async #reach(timeoutMs = 5_000): Promise<void> {
    if (!this.#isCut) return;
    await new Promise<void>((resolve) => this.#clock.schedule(timeoutMs, resolve));
    throw new FabricError("CATALOG_UNAVAILABLE", "no majority can be reached", { retryable: true });
  }

  catalog(): PrivateCatalog {
    const leased = (entry: CatalogEntry): CatalogEntry => {
      const lease = this.#leases.leaseOf(entry.key);
      return lease === undefined ? entry : { ...entry, lease };
    };
    return {
      revision: () => this.#memory.revision(),
      get: async (key, options) => {
        // Stale reads work without a quorum.
        if (options?.consistency === "linearizable") await this.#reach();
        const entry = await this.#memory.get(key);
        return entry === undefined ? undefined : leased(entry);
      },
      range: async (request) => this.#memory.range(request),
      txn: async (transaction, options) => {
        await this.#reach();
        return this.#leases.txn(transaction, options);
      },
      watch: (request) => this.#watch(request),
    };
  }

  async *#watch(...request: Parameters<PrivateCatalog["watch"]>): ReturnType<PrivateCatalog["watch"]> {
    for await (const batch of this.#memory.watch(...request)) {
      while (this.#isCut) await this.#healed.promise;
      yield batch;
    }
  }

  leases(): Leases {
    return {
      ...noLeases,
      supported: true,
      grant: async ({ ttlMs }, options) => {
        await this.#reach(options?.timeoutMs);
        return { id: this.#leases.grant(ttlMs), ttlMs, keys: 0, token: {} as FencingToken };
      },
      keepAlive: async (id, options) => {
        await this.#reach(options?.timeoutMs);
        return { ttlMs: this.#leases.renew(id) };
      },
      revoke: async (id, options) => {
        await this.#reach(options?.timeoutMs);
        await this.#leases.revoke(id);
        return { revision: this.#memory.revision() };
      },
    };
  }
}
