import {
  type Clock,
  InvalidValueError,
  isFabricError,
  type MachineStore,
  type Metrics,
  type SpaceStatus,
  type WaitOptions,
} from "@revoada/fabric";
import {
  checkSpaceOwner,
  decodeSpaceRequest,
  encodeSpaceAnswer,
  encodeSpaceRequest,
  isSpaceWrite,
  missingLease,
  type SpaceRequest,
} from "@revoada/fabric/internal";
import { sleep } from "@revoada/utils";
import type { CatalogCommand } from "../core/command.ts";
import type { CatalogState } from "../core/records.ts";
import type { CommandOutcome } from "../core/result.ts";
import { leaseKeySteps, Turns } from "../core/space-trees/read-range.ts";
import type { SpaceEffects } from "../core/spaces/apply.ts";
import { liveCounters, usesSpaces, usesSpaceTrees } from "../core/spaces/counters.ts";
import type { StoredSpace } from "../migrations/first-key-space/stored-space.ts";
import { CatalogStoreClosedError, SpacesUnsupportedError } from "../errors.ts";
import type { LeaseAct, LessorOptions } from "../lessor.ts";
import type { ReadPacer } from "../read-pacer.ts";
import { unexpected } from "../refusal.ts";
import { ChangeFeed } from "./change-feed.ts";
import { readPage } from "./read-page.ts";
import { ReadQueue } from "./read-queue.ts";
import { readTransaction } from "./read-transaction.ts";
import { ReplicaSpace } from "./replica-space.ts";
import { SpaceLessor } from "./space-lessor.ts";
import { SpaceWrites } from "./space-writes.ts";
import { Tidier } from "./tidier.ts";
import { WriteQueue } from "./write-queue.ts";

interface LocalSpacesOptions extends Pick<LessorOptions<string>, "leadership" | "logger"> {
  readonly metrics: Metrics;
  readonly store: MachineStore;
  readonly clock: Clock;
  readonly pacer: ReadPacer;
  /** Another object after each commit. */
  readonly state: () => CatalogState;
  readonly isSupported: () => boolean;
  readonly areTreesSupported: () => boolean;
  readonly isDiskFull?: () => boolean;
  /** The room on this node's disk. */
  readonly spareBytes: () => number;
  readonly log: () => SpaceStatus["log"];
  readonly propose: (command: CatalogCommand, options: WaitOptions) => Promise<CommandOutcome>;
  readonly readBarrier: (options: WaitOptions) => Promise<unknown>;
  /** Calls {@link LocalSpaces.count} on the leader. */
  readonly countAtLeader: (lease: string, act: LeaseAct, options: WaitOptions) => Promise<number>;
}

interface OpenSpace {
  readonly space: ReplicaSpace;
  readonly writes: SpaceWrites;
  readonly tidier: Tidier;
  feed?: ChangeFeed;
}

/** Gossip takes a moment to bring the release of a node that has just joined or started. */
const maxPolls = 30;
const pollMs = 100;

/** Less history than this is not worth the watches that its end would cancel. */
const littleHistoryBytes = 1_048_576;

function* leaseIdSteps(stored: StoredSpace): Generator<void, bigint[], undefined> {
  const ids: bigint[] = [];
  const turns = new Turns();
  for (const id of stored.leaseIds()) {
    ids.push(id);
    if (turns.isOverAfter(1)) yield;
  }
  return ids;
}

/** The key spaces of one replica. */
export class LocalSpaces {
  readonly #options: LocalSpacesOptions;
  readonly #spaces = new Map<string, OpenSpace>();
  readonly #reads: ReadQueue;
  readonly #life = new AbortController();
  readonly #unsubscribe: () => void;
  /** Present once the cluster uses spaces. */
  #lessor: SpaceLessor | undefined;
  #hasWarnedOfRoom = false;

  constructor(options: LocalSpacesOptions) {
    this.#options = options;
    this.#reads = new ReadQueue(options.clock);
    this.#unsubscribe = options.leadership.onChange(() => this.#tidyAll());
    this.#startLessor();
    // The caller is still being assembled.
    if (this.#lessor !== undefined) options.clock.nextTurn(() => this.#tidyAll());
  }

  async ask(owner: string, bytes: Uint8Array, options: WaitOptions = {}): Promise<Uint8Array> {
    const open = this.#open(owner);
    if (isSpaceWrite(bytes)) return await open.writes.write(bytes, options);
    const { signal } = options;
    signal?.throwIfAborted();
    const request = decodeSpaceRequest(bytes);
    if (request.type === "changes") {
      open.feed ??= new ChangeFeed({ ...this.#options, reads: this.#reads, space: open.space });
      return encodeSpaceAnswer("changes", await open.feed.answer(request, signal));
    }
    if (request.type === "keepAlive") return this.#renew(owner, request.id, options);
    if (request.type === "timeToLive") return this.#timeToLive(owner, request.id, options);
    if (!("isStale" in request && request.isStale)) await this.#options.readBarrier(options);
    return await this.#read(this.#open(owner).space, request, signal);
  }

  async #read(space: ReplicaSpace, request: SpaceRequest, signal: AbortSignal | undefined): Promise<Uint8Array> {
    switch (request.type) {
      case "range":
        return encodeSpaceAnswer("page", await readPage(space, this.#options.pacer, request, signal));
      case "read":
        return readTransaction(space, this.#reads, request, signal);
      case "status":
        return encodeSpaceAnswer("status", this.#status(space));
      case "leaseKeys": {
        const read = (): Promise<Uint8Array[]> =>
          space.inTurns(function* (stored, trees) {
            return trees === undefined
              ? stored.leaseKeys(request.id)
              : yield* leaseKeySteps(trees, request.id, request.from);
          }, signal);
        return encodeSpaceAnswer("keys", await this.#reads.run(read, signal));
      }
      case "leases":
        return encodeSpaceAnswer("ids", await this.#reads.run(() => space.inTurns(leaseIdSteps, signal), signal));
      default:
        throw new InvalidValueError("request.type", request.type, "a read");
    }
  }

  #status(space: ReplicaSpace): SpaceStatus {
    const stored = space.stored();
    const trees = space.trees();
    const log = this.#options.log();
    // A new space gets its trees with its first command.
    const hasTrees =
      trees !== undefined || (stored.counters.changedAt === 0 && stored.bytes === 0 && this.#mayUseTrees());
    return {
      ...stored.counters,
      compactedRevision: (trees ?? stored).compactedRevision(),
      ...(hasTrees && { historyBytes: trees?.status.historyBytes ?? 0 }),
      ...(log && { log }),
      ...(this.#options.isDiskFull?.() === true && { isDiskFull: true }),
    };
  }

  /** Records in the log that the cluster uses spaces. Replicas restore them only after that. */
  async enable(hasTrees: boolean, options: WaitOptions): Promise<void> {
    await this.#commit("restore", [], options, hasTrees);
  }

  /** Begins to free the history of all spaces that have at least `minBytes` of it, to make room on the disks. */
  async dropHistory(options: WaitOptions, minBytes: number = littleHistoryBytes): Promise<void> {
    for (const owner of liveCounters.owners(this.#options.store))
      await this.#open(owner).writes.makeRoom(minBytes, options);
  }

  /** See `Lessor.count`. */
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
      const { space, feed, tidier } = this.#open(owner);
      feed?.committed(effects);
      if (leases.length > 0) this.#lessor?.changed(owner, leases);
      space.changed();
      tidier.wake();
    }
  }

  /** Call after a restore, a recovery or a snapshot of the leader. */
  replaced(): void {
    this.#startLessor();
    this.#lessor?.startAnew();
    for (const { feed, space } of this.#spaces.values()) {
      feed?.reset();
      space.changed();
    }
    this.#tidyAll();
  }

  close(): void {
    this.#life.abort(new CatalogStoreClosedError("store"));
    this.#unsubscribe();
    this.#lessor?.close();
    for (const { feed } of this.#spaces.values()) feed?.reset();
  }

  #open(owner: string): OpenSpace {
    const { signal } = this.#life;
    signal.throwIfAborted();
    let open = this.#spaces.get(owner);
    if (open !== undefined) return open;
    checkSpaceOwner(owner);
    const shared = { ...this.#options, signal, space: new ReplicaSpace({ ...this.#options, signal }, owner) };
    const queue = new WriteQueue((requests, options) => this.#commit(owner, requests, options));
    const tidier = new Tidier({
      ...shared,
      // A move needs room for a second copy.
      mayMove: () => this.#mayUseTrees() && this.#options.isDiskFull?.() !== true,
      tidy: (released) => queue.add(encodeSpaceRequest({ type: "tidy", released }), {}),
    });
    const writes = new SpaceWrites({ ...shared, queue, mayUseTrees: () => this.#mayUseTrees() });
    open = { space: shared.space, writes, tidier };
    this.#spaces.set(owner, open);
    return open;
  }

  #stored(owner: string): StoredSpace {
    return this.#open(owner).space.stored();
  }

  #mayUseTrees(): boolean {
    return usesSpaceTrees(this.#options.store) || (this.#options.areTreesSupported() && this.#hasRoomToMove());
  }

  /** An upgrade must not fill a disk that was large enough. */
  #hasRoomToMove(): boolean {
    const { store, spareBytes, logger } = this.#options;
    const neededBytes = 2 * liveCounters.owners(store).reduce((sum, owner) => sum + this.#stored(owner).bytes, 0);
    if (neededBytes <= spareBytes()) return true;
    if (!this.#hasWarnedOfRoom)
      logger.warn("key spaces keep their earlier limits until the disk has room for a copy", { neededBytes });
    this.#hasWarnedOfRoom = true;
    return false;
  }

  #tidyAll(): void {
    const { store, leadership } = this.#options;
    if (this.#lessor === undefined || this.#life.signal.aborted || leadership.term() === undefined) return;
    for (const owner of liveCounters.owners(store)) this.#open(owner).tidier.wake();
  }

  async #commit(
    owner: string,
    requests: readonly Uint8Array[],
    options: WaitOptions,
    needsTrees = false,
  ): Promise<readonly Uint8Array[]> {
    const { isSupported, clock, propose } = this.#options;
    // Only the first command depends on gossip, which knows nothing of a member that has been down since the others started.
    for (let polls = 0; needsTrees ? !this.#mayUseTrees() : this.#lessor === undefined && !isSupported(); polls++) {
      if (polls === maxPolls || this.#life.signal.aborted) throw new SpacesUnsupportedError();
      await sleep(pollMs, { clock });
    }
    const outcome = await propose({ type: "space", owner, requests, allowsTrees: this.#mayUseTrees() }, options);
    if (outcome.type !== "space" || (outcome.answers.length === 0 && requests.length > 0)) throw unexpected(outcome);
    return outcome.answers;
  }

  /** Asks only the leader, because this replica may not have the lease yet. */
  async #renew(owner: string, id: bigint, options: WaitOptions): Promise<Uint8Array> {
    try {
      const ttlMs = await this.#options.countAtLeader(`${owner}/${id}`, "renew", options);
      return encodeSpaceAnswer("ttl", { ttlMs, remainingMs: ttlMs });
    } catch (error) {
      // A leader calls the id invalid until the cluster has used a space.
      throw isFabricError(error, "CATALOG_LEASE_NOT_FOUND", "FABRIC_INVALID_VALUE") ? missingLease(id) : error;
    }
  }

  async #timeToLive(owner: string, id: bigint, options: WaitOptions): Promise<Uint8Array> {
    const { readBarrier, countAtLeader } = this.#options;
    await readBarrier(options);
    const lease = this.#stored(owner).lease(id);
    if (lease === undefined) throw missingLease(id);
    const remainingMs = await countAtLeader(`${owner}/${id}`, "look", options);
    return encodeSpaceAnswer("ttl", { ttlMs: lease.ttlMs, remainingMs });
  }

  #startLessor(): void {
    const { store } = this.#options;
    if (this.#lessor !== undefined || !usesSpaces(store)) return;
    this.#lessor = new SpaceLessor({
      ...this.#options,
      owners: () => liveCounters.owners(store),
      stored: (owner) => this.#stored(owner),
      ask: (owner, request) => this.ask(owner, request),
    });
  }
}
