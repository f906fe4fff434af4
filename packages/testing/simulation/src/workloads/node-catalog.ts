import type { CatalogFront } from "@revoada/catalog";
import { CatalogOutcomeUnknownError } from "@revoada/catalog/internal";
import {
  FabricError,
  type CatalogEntry,
  type DutyCatalog,
  type LeaseOptions,
  type Leases,
  type RangeRequest,
  type RangeResult,
  type ReadOptions,
  type Revision,
  type WatchBatch,
} from "@revoada/fabric";
import type { MachineClock } from "./machine-clock.ts";
import type { Network } from "./network.ts";
import type { Leader, SharedLog } from "./shared-log.ts";

const defaultTimeoutMs = 5_000;
/** How long one attempt to read may take before the next one. */
const attemptMs = 1_000;
const askAgainMs = 50;
/** The maximum lag of a stale read. */
const maxLagMs = 40;

type Answer<T> = { readonly value: T } | { readonly error: unknown } | "lost" | "not sent";

/** The catalog as one process sees it: over the network, which may lose a request or its answer. */
export class NodeCatalog implements Omit<DutyCatalog, "compact"> {
  readonly #name: string;
  readonly clock: MachineClock;
  readonly #log: SharedLog;
  readonly #network: Network;
  #connectedAtMs = 0;

  constructor(name: string, clock: MachineClock, log: SharedLog, network: Network) {
    this.#name = name;
    this.clock = clock;
    this.#log = log;
    this.#network = network;
  }

  get leases(): Pick<Leases, "grant" | "keepAlive" | "revoke" | "timeToLive" | "list" | "duties"> {
    return {
      grant: (request, options) => this.#ask((front) => front.leases.grant(request, options), options, "write"),
      keepAlive: (id, options) => this.#ask((front) => front.leases.keepAlive(id, options), options, "write"),
      revoke: (id, options) => this.#ask((front) => front.leases.revoke(id, options), options, "write"),
      timeToLive: (id, options = {}) => this.#ask((front) => front.leases.timeToLive(id, options), options, "read"),
      list: (options = {}) => this.#ask((front) => front.leases.list(options), options, "read"),
      duties: () => this.#log.leader?.front.leases.duties() ?? [],
    };
  }

  revision(): Revision {
    return this.#knownRevision();
  }

  compactedRevision(): Revision {
    return this.#log.reader.compactedRevision();
  }

  counts(): ReturnType<DutyCatalog["counts"]> {
    return this.#log.reader.counts();
  }

  async get(key: Uint8Array, options: ReadOptions = {}): Promise<CatalogEntry | undefined> {
    if (options.consistency !== "stale") return this.#ask((front) => front.get(key), options, "read");
    const { entries } = await this.#log.reader.range({ start: key, revision: this.#knownRevision() });
    return entries[0];
  }

  async range(request: RangeRequest, options: ReadOptions = {}): Promise<RangeResult> {
    if (options.consistency !== "stale") return this.#ask((front) => front.range(request), options, "read");
    return this.#log.reader.range({ revision: this.#knownRevision(), ...request });
  }

  txn(...[transaction, options = {}]: Parameters<DutyCatalog["txn"]>): ReturnType<DutyCatalog["txn"]> {
    return this.#ask((front) => front.txn(transaction), options, "write");
  }

  watch(request: Parameters<DutyCatalog["watch"]>[0]): AsyncIterable<WatchBatch> {
    return this.#follow(this.#log.reader.watch(request));
  }

  async *#follow(source: AsyncIterable<WatchBatch>): AsyncGenerator<WatchBatch, void, undefined> {
    for await (const batch of source) {
      do await this.#pause(Math.max(1, this.#lagMs()));
      while (!this.#log.isFollowedBy(this.#name));
      yield batch;
    }
  }

  #lagMs(): number {
    const [master = this.#name] = this.#network.masters;
    return this.#network.delayMs(this.#name, master);
  }

  /** The revision of the local replica, which stops advancing during a partition. */
  #knownRevision(): Revision {
    const nowMs = this.clock.host.monotonicMs();
    if (this.#log.isFollowedBy(this.#name)) this.#connectedAtMs = nowMs;
    // A restore discards the history of every replica.
    const floor = this.#log.reader.compactedRevision();
    return Math.max(floor, this.#log.revisionAt(this.#connectedAtMs - maxLagMs)) as Revision;
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.clock.host.input(delayMs, resolve));
  }

  async #ask<T>(
    act: (front: CatalogFront) => Promise<T>,
    { timeoutMs = defaultTimeoutMs, signal }: LeaseOptions = {},
    kind: "read" | "write",
  ): Promise<T> {
    const { host } = this.clock;
    const endMs = host.monotonicMs() + timeoutMs;
    for (;;) {
      signal?.throwIfAborted();
      const leftMs = endMs - host.monotonicMs();
      if (leftMs <= 0)
        throw new FabricError("RAFT_NO_QUORUM", `no leader has answered ${this.#name}`, { retryable: true });
      const leader = this.#log.leaderFor(this.#name);
      const limitMs = kind === "read" ? Math.min(attemptMs, leftMs) : leftMs;
      const answer = leader === undefined ? "not sent" : await this.#attempt(leader, act, limitMs);
      if (answer === "lost" && kind === "write") throw new CatalogOutcomeUnknownError("write");
      if (typeof answer === "object" && "value" in answer) return answer.value;
      if (typeof answer === "object" && !isFromFormerLeader(answer.error)) throw answer.error;
      await this.#pause(askAgainMs);
    }
  }

  /** One request on its way to the leader and back. */
  #attempt<T>(leader: Leader, act: (front: CatalogFront) => Promise<T>, limitMs: number): Promise<Answer<T>> {
    const { host } = this.clock;
    const delayMs = (): number => this.#network.delayMs(this.#name, leader.name);
    return new Promise((resolve) => {
      const giveUp = host.schedule(limitMs, () => resolve("lost"));
      const answer = (one: Answer<T>): void => {
        host.input(delayMs(), () => {
          if (!this.#network.isOpen(leader.name, this.#name)) return;
          giveUp();
          resolve(one);
        });
      };
      leader.host.input(delayMs(), () => {
        if (!this.#network.isOpen(this.#name, leader.name)) return;
        act(leader.front).then(
          (value) => answer({ value }),
          (error: unknown) => answer({ error }),
        );
      });
    });
  }
}

/** True if a deposed leader rejected the request without applying it. */
function isFromFormerLeader(error: unknown): boolean {
  return error instanceof FabricError && error.code === "RAFT_NOT_LEADER";
}
