import {
  type Clock,
  InvalidValueError,
  isFabricError,
  type MachineStore,
  type Metrics,
  type SpaceStatus,
  type Term,
  type WaitOptions,
} from "@revoada/fabric";
import {
  checkSpaceOwner,
  decodeSpaceAnswer,
  decodeSpaceRequest,
  encodeSpaceAnswer,
  encodeSpaceRequest,
  isSpaceWrite,
  missingLease,
  planTransaction,
  type SpaceRequest,
} from "@revoada/fabric/key-space";
import { sleep } from "@revoada/fabric/util";
import type { CatalogCommand } from "../core/command.ts";
import type { CatalogState } from "../core/records.ts";
import type { CommandOutcome } from "../core/result.ts";
import type { SpaceEffects } from "../core/spaces/apply.ts";
import { liveCounters, usesSpaces } from "../core/spaces/counters.ts";
import { SpaceLayout } from "../core/spaces/layout.ts";
import { StoredSpace } from "../core/spaces/stored-space.ts";
import { CatalogStoreClosedError, SpacesUnsupportedError } from "../errors.ts";
import { type LeaseAct, Lessor, type LessorOptions, type TimedLease } from "../lessor.ts";
import type { ReadPacer } from "../read-pacer.ts";
import { unexpected } from "../refusal.ts";
import { ChangeFeed } from "./change-feed.ts";
import { readPage } from "./read-page.ts";
import { ReadQueue } from "./read-queue.ts";
import { WriteQueue } from "./write-queue.ts";

interface LocalSpacesOptions extends Pick<LessorOptions<string>, "leadership" | "logger"> {
  readonly metrics: Metrics;
  readonly store: MachineStore;
  readonly clock: Clock;
  readonly pacer: ReadPacer;
  /** Another object after each commit. */
  readonly state: () => CatalogState;
  readonly isSupported: () => boolean;
  readonly log: () => SpaceStatus["log"];
  readonly propose: (command: CatalogCommand, options: WaitOptions) => Promise<CommandOutcome>;
  readonly readBarrier: (options: WaitOptions) => Promise<unknown>;
  /** Calls {@link LocalSpaces.count} on the leader. */
  readonly countAtLeader: (lease: string, act: LeaseAct, options: WaitOptions) => Promise<number>;
}

interface OpenSpace {
  readonly writes: WriteQueue;
  stored: StoredSpace;
  feed?: ChangeFeed;
}

/** Gossip takes a moment to bring the release of a node that has just joined or started. */
const [supportLooks, supportLookMs] = [30, 100];

/** The key spaces of one replica. The leader knows a lease as `owner/id`. */
export class LocalSpaces {
  readonly #options: LocalSpacesOptions;
  readonly #spaces = new Map<string, OpenSpace>();
  readonly #reads: ReadQueue;
  /** Present once the cluster uses spaces. It is not the catalog's, whose expiries must not queue behind these. */
  #lessor: Lessor<string> | undefined;
  #isClosed = false;

  constructor(options: LocalSpacesOptions) {
    this.#options = options;
    this.#reads = new ReadQueue(options.clock);
    this.#startLessor();
  }

  async ask(owner: string, bytes: Uint8Array, options: WaitOptions = {}): Promise<Uint8Array> {
    const open = this.#open(owner);
    if (isSpaceWrite(bytes)) return await open.writes.add(bytes, options);
    const { signal } = options;
    signal?.throwIfAborted();
    const request = decodeSpaceRequest(bytes);
    if (request.type === "changes") {
      open.feed ??= new ChangeFeed({ ...this.#options, reads: this.#reads, space: () => this.#stored(owner) });
      return encodeSpaceAnswer("changes", await open.feed.answer(request, signal));
    }
    if (request.type === "keepAlive" || request.type === "timeToLive")
      return this.#time(owner, request.id, request.type === "keepAlive" ? "renew" : "look", options);
    if (!("isStale" in request && request.isStale)) await this.#options.readBarrier(options);
    if (request.type === "range")
      return encodeSpaceAnswer("page", await readPage(this.#options, this.#stored(owner), request.query, signal));
    if (request.type === "status") return this.#read(owner, request);
    return this.#reads.run(() => this.#read(owner, request), signal);
  }

  #read(owner: string, request: SpaceRequest): Uint8Array {
    const space = this.#stored(owner);
    switch (request.type) {
      case "read": {
        const plan = planTransaction(space, request);
        if (plan.changes.length === 0) return encodeSpaceAnswer("outcome", plan);
        throw new InvalidValueError("transaction", request.transaction, "one that only reads");
      }
      case "status": {
        const log = this.#options.log();
        return encodeSpaceAnswer("status", {
          ...space.counters,
          compactedRevision: space.compactedRevision(),
          ...(log && { log }),
        });
      }
      case "leaseKeys":
        return encodeSpaceAnswer("keys", space.leaseKeys(request.id));
      case "leases":
        return encodeSpaceAnswer("ids", space.leaseIds());
      default:
        throw new InvalidValueError("request.type", request.type, "a read");
    }
  }

  /** Records in the log that the cluster uses spaces. Replicas restore them only after that. */
  async enable(options: WaitOptions): Promise<void> {
    await this.#commit("restore", [], options);
  }

  /** See {@link Lessor.count}. */
  async count(lease: string, act: LeaseAct, options: WaitOptions): Promise<number> {
    // A new leader may not have applied the first grant yet.
    if (this.#lessor === undefined) await this.#options.leadership.confirm(options);
    if (this.#lessor === undefined) throw new InvalidValueError("lease", lease, "one of a key space");
    return this.#lessor.count(lease, act, options);
  }

  committed(commands: readonly SpaceEffects[]): void {
    if (commands.length > 0) this.#startLessor();
    for (const effects of commands) {
      const { owner, leases } = effects;
      this.#spaces.get(owner)?.feed?.committed(effects);
      if (leases.length > 0)
        this.#lessor?.changed(
          this.#timed(owner, leases),
          leases.map((id) => `${owner}/${id}`),
        );
    }
  }

  /** Call after a restore, a recovery or a snapshot of the leader. */
  replaced(): void {
    this.#startLessor();
    this.#lessor?.startAnew();
    for (const { feed } of this.#spaces.values()) feed?.reset();
  }

  close(): void {
    this.#isClosed = true;
    this.#lessor?.close();
    for (const { feed } of this.#spaces.values()) feed?.reset();
  }

  #open(owner: string): OpenSpace {
    if (this.#isClosed) throw new CatalogStoreClosedError("store");
    let open = this.#spaces.get(owner);
    if (open !== undefined) return open;
    checkSpaceOwner(owner);
    open = {
      writes: new WriteQueue((requests, options) => this.#commit(owner, requests, options)),
      stored: new StoredSpace(this.#options.store, this.#options.state(), new SpaceLayout(owner)),
    };
    this.#spaces.set(owner, open);
    return open;
  }

  #stored(owner: string): StoredSpace {
    const [open, state] = [this.#open(owner), this.#options.state()];
    if (open.stored.state !== state) open.stored = new StoredSpace(this.#options.store, state, open.stored.layout);
    return open.stored;
  }

  async #commit(owner: string, requests: readonly Uint8Array[], options: WaitOptions): Promise<readonly Uint8Array[]> {
    const { isSupported, clock, propose } = this.#options;
    // Only the first command depends on gossip, which knows nothing of a member that has been down since the others started.
    for (let looks = 0; this.#lessor === undefined && !isSupported(); looks++) {
      if (looks === supportLooks || this.#isClosed) throw new SpacesUnsupportedError();
      await sleep(supportLookMs, { clock });
    }
    const outcome = await propose({ type: "space", owner, requests }, options);
    if (outcome.type !== "space" || (outcome.answers.length === 0 && requests.length > 0)) throw unexpected(outcome);
    return outcome.answers;
  }

  async #time(owner: string, id: bigint, act: LeaseAct, options: WaitOptions): Promise<Uint8Array> {
    const { readBarrier, countAtLeader } = this.#options;
    if (act === "look" || this.#stored(owner).lease(id) === undefined) await readBarrier(options);
    const lease = this.#stored(owner).lease(id);
    if (lease === undefined) throw missingLease(id);
    const remainingMs = await countAtLeader(`${owner}/${id}`, act, options);
    return encodeSpaceAnswer("ttl", { ttlMs: act === "renew" ? remainingMs : lease.ttlMs, remainingMs });
  }

  /** Those of the leases that exist. */
  #timed(owner: string, ids: readonly bigint[] = this.#stored(owner).leaseIds()): TimedLease<string>[] {
    const space = this.#stored(owner);
    return ids.flatMap((id) => {
      const lease = space.lease(id);
      return lease === undefined ? [] : [{ id: `${owner}/${id}`, ttlMs: lease.ttlMs }];
    });
  }

  #startLessor(): void {
    const { store, state, metrics } = this.#options;
    if (this.#lessor !== undefined || !usesSpaces(store)) return;
    this.#lessor = new Lessor({
      ...this.#options,
      leases: () => liveCounters.owners(store).flatMap((owner) => this.#timed(owner)),
      onCount: (count) => metrics.gauge("revoada_catalog_space_leases", count),
      expiry: (term, leases) => {
        const seen = state().revision;
        return async () => void (await Promise.all(leases.map((lease) => this.#expire(lease, term, seen))));
      },
    });
  }

  async #expire(lease: string, term: Term, seen: number): Promise<void> {
    const [owner, id] = lease.split("/") as [string, string];
    try {
      decodeSpaceAnswer(
        "revision",
        await this.ask(owner, encodeSpaceRequest({ type: "expire", id: BigInt(id), term, seen })),
      );
    } catch (error) {
      if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND", "CATALOG_EXPIRY_REFUSED")) throw error;
    }
  }
}
