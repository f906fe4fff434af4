import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { alignedDelayMs, Notifier, waitAtMost } from "@revoada/utils";
import type { KeptPoint, PointCause } from "../core/points.ts";
import { isAheadOf, isOpen } from "../core/record.ts";
import type { Report } from "../core/report.ts";
import { periodOf } from "../core/retention.ts";
import { parentAmong } from "../core/rollback.ts";
import { compareSnapshots, nextSnapshotName } from "../core/snapshot-name.ts";
import { BackgroundTask } from "./background-task.ts";
import { PointKeeper } from "./point-keeper.ts";
import { PointFetcher } from "./point-transfer.ts";
import { sizeOfClaim } from "./pool-limit.ts";
import { PrimarySpace } from "./primary-space.ts";
import type { Role, RoleContext } from "./role.ts";
import type { CopyRequest, Offer, Offerer } from "./transfer.ts";

const roomCheckMs = 1_000;
const turnWaitMs = 3_000;
const idleMs = 60_000;
/** What a failed snapshot or transfer has left is not in the state, and is looked for this often. */
const leftoversMs = 10_000;

interface Sending {
  readonly standby: string;
  readonly abort: AbortController;
  /** Absent while it waits for its turn. */
  snapshot?: string;
  parent?: string | undefined;
  turn?: Disposable;
}

/** Keeps the live files, and takes snapshots of them when a standby asks and for the history. */
export class PrimaryRole implements Role {
  readonly #context: RoleContext;
  readonly #since: number;
  readonly #space: PrimarySpace;
  readonly #points: PointKeeper;
  readonly #fetcher: PointFetcher;
  readonly #scheduling: BackgroundTask;
  /** By standby, the last snapshot that it was offered. It becomes the parent of the next. */
  readonly #offered = new Map<string, string>();
  readonly #sending = new Set<Sending>();
  readonly #sent = new Notifier();
  readonly #views = new Set<string>();
  #currentAtMs = Number.NEGATIVE_INFINITY;
  /** The wall time at which a scheduled point was last taken, or found needless. */
  #scheduledAtMs: number;
  #prunedAtMs = Number.NEGATIVE_INFINITY;
  #limitBytes: number | undefined;

  constructor(context: RoleContext) {
    this.#context = context;
    this.#since = context.record().since;
    this.#space = new PrimarySpace(context, () => this.#points.holdsBlocks);
    this.#points = new PointKeeper(context, {
      lackOfRoom: () => this.#space.lackOfRoom(),
      fileBytes: () => this.#space.fileBytes,
      arePointsBlameless: () => this.#arePointsBlameless(),
      prune: () => this.#prune(),
    });
    this.#fetcher = new PointFetcher(context, this.#points);
    this.#scheduling = new BackgroundTask("cannot take a point of a standby volume", context, () =>
      this.#withLive(() => this.#takeScheduled()),
    );
    this.#scheduledAtMs = this.#points.wanted.at(-1)?.atMs ?? context.node.clock.wallMs();
  }

  report(): Partial<Report> {
    return {
      limitBytes: this.#limitBytes,
      usedBytes: this.#space.fileBytes,
      lackOfRoom: this.#space.hasReachedDiskEnd ? this.#space.limit.obstacle : undefined,
      history: this.#points.report(),
    };
  }

  async step(): Promise<number> {
    const { store, record, isBusy, node } = this.#context;
    if (store.contents.live !== this.#since) await store.exclusively(() => this.#createLive());
    await this.#withLive(async () => {
      const hasRoom = await this.#keepRoom();
      this.#noteLimit();
      if (!isBusy() && store.state.closed?.term !== record().term) await this.#close();
      await this.#pruneIfDue();
      if (!hasRoom && store.state.closed === undefined) throw this.#space.fullError();
      await this.#points.save();
    });
    void this.#points.makeRoom();
    const pauseMs = isBusy() ? alignedDelayMs(roomCheckMs, node.clock) : idleMs;
    return Math.min(pauseMs, this.#keepSchedule(), this.#fetcher.step());
  }

  /** Adds a point with all writes so far. The controller has yet to record it. */
  takePoint(cause: PointCause): Promise<KeptPoint> {
    return this.#withLive(async () => {
      const atMs = this.#context.node.clock.wallMs();
      return this.#points.add(await this.#current(0), cause, atMs);
    });
  }

  /** Lets a pod write if the term is open. Calls `register` before the term can be closed, and resolves with the directory. */
  async admit(register: () => Promise<void>): Promise<string | undefined> {
    const { store, record } = this.#context;
    if (!isOpen(record())) return undefined;
    return this.#withLive(async () => {
      const { term } = record();
      if (!isOpen(record()) || (store.state.closed?.term ?? 0) >= term) return undefined;
      await this.#space.isShort();
      // Programs that run in a full pool would take the room for this write.
      if (store.state.term !== term || store.state.closed !== undefined) {
        await store.update({ term, closed: undefined });
        // A closed term keeps its snapshots, which may hold the blocks of what the last pod has deleted.
        await this.#keepRoom();
      }
      await register();
      return store.pool.pathOf(this.#since);
    });
  }

  async offer(standby: string, ...[request, send, given]: Parameters<Offerer>): Promise<void> {
    const { clock } = this.#context.node;
    const sending: Sending = { standby, abort: new AbortController() };
    const signal = AbortSignal.any([given, this.#context.signal, sending.abort.signal]);
    for (const earlier of this.#sending) if (earlier.standby === standby) earlier.abort.abort();
    this.#sending.add(sending);
    try {
      let offer = await this.#withLive(() => this.#prepare(sending, request, signal));
      // A slow standby must not hold this one up, so it soon gets a newer snapshot if there are changes.
      const impatient = { ...request, maxAgeMs: Math.min(request.maxAgeMs, turnWaitMs) };
      while (offer === undefined) {
        await waitAtMost(turnWaitMs, this.#sent.next(signal), { clock });
        signal.throwIfAborted();
        offer = await this.#withLive(() => this.#prepare(sending, impatient, signal));
      }
      await send(offer, signal);
    } finally {
      sending.turn?.[Symbol.dispose]();
      this.#sending.delete(sending);
      this.#sent.notify();
    }
  }

  /** A snapshot for a backup, or a clone of `snapshot`. Its disposal rejects if it had to be deleted while it was read. */
  view(snapshot?: string): Promise<AsyncDisposable & { readonly path: string }> {
    const { store, node } = this.#context;
    const name = node.random.bytes(8).toHex();
    const release = async (): Promise<void> => {
      if (!this.#views.delete(name)) throw this.#space.fullError();
      await this.#prune();
    };
    return this.#withLive(async () => {
      const path = await store.pool.view(this.#since, name, snapshot);
      if (this.#views.size === 0) this.#space.endSparing();
      this.#views.add(name);
      await this.#space.maySpare();
      return { path, [Symbol.asyncDispose]: () => this.#withLive(release) };
    });
  }

  #withLive<Result>(work: () => Promise<Result>): Promise<Result> {
    const { store, record, signal } = this.#context;
    return store.exclusively(async () => {
      signal.throwIfAborted();
      if (store.contents.live !== this.#since) throw new VolumeError("VOLUME_BUSY", "its pool lacks the live files");
      if (isAheadOf(record(), store.state.newest))
        throw new VolumeError("VOLUME_REFUSED", "its pool is older than a standby's copy");
      return work();
    });
  }

  /** Undefined while the snapshot is being sent to another standby: see `Pool.send`. */
  async #prepare(sending: Sending, request: CopyRequest, signal: AbortSignal): Promise<Offer | undefined> {
    const { store } = this.#context;
    const snapshot = await this.#current(request.maxAgeMs);
    const currentAtMs = this.#currentAtMs;
    this.#offered.set(sending.standby, snapshot);
    const { usedBytes, pendingBytes } = await store.pool.space();
    const header = { snapshot, currentAtMs, fileBytes: this.#space.fileBytes, usedBytes: usedBytes + pendingBytes };
    if (request.snapshots.includes(snapshot)) return { ...header, chunks: undefined };
    if (store.isSending(snapshot)) return undefined;
    const shared = store.state.snapshots.filter((name) => !request.isFull && request.snapshots.includes(name));
    sending.snapshot = snapshot;
    sending.turn = store.use([], { sends: snapshot });
    sending.parent = parentAmong(this.#context.record(), shared);
    return { ...header, chunks: store.pool.send(snapshot, sending.parent, signal) };
  }

  async #createLive(): Promise<void> {
    const { store, record, node, signal } = this.#context;
    const { origin, claim, id } = record();
    if (origin === undefined) return;
    const { snapshot, directory } = origin;
    if (snapshot !== undefined && !store.state.snapshots.includes(snapshot)) return;
    if (directory !== undefined) await node.seeds.check(directory, claim);
    const closed = snapshot === undefined ? undefined : { term: this.#since, snapshot };
    await store.update({ newest: snapshot, closed, copy: undefined, seed: directory ?? store.state.seed });
    await store.pool.createLive(this.#since, origin, signal);
    await store.reread();
    node.tellController(id);
  }

  #noteLimit(): void {
    const { record, node } = this.#context;
    const limitBytes = sizeOfClaim(this.#context);
    if (this.#limitBytes === limitBytes) return;
    this.#limitBytes = limitBytes;
    node.tellController(record().id);
  }

  /** The program comes before its history and its copies: gives up snapshots, the oldest first, until there is room. The standbys then need a full copy. False if that is not enough. */
  async #keepRoom(): Promise<boolean> {
    const { store, record, node } = this.#context;
    if (this.#views.size === 0 && record().move === undefined) this.#space.endSparing();
    if (!(await this.#space.isShort()) || (await this.#isMovingOut())) return true;
    await store.pool.reclaim();
    if (store.state.closed === undefined) await this.#shedPoints();
    const spared = this.#points.snapshots;
    while (store.state.closed === undefined && (await this.#space.isShort())) {
      const [oldest, ...others] = store.state.snapshots.filter((name) => !spared.includes(name)).sort(compareSnapshots);
      const dropsViews = others.length === 0 && this.#views.size > 0 && !(await this.#space.maySpare());
      if (oldest === undefined && !dropsViews) return this.#shedLastPoint();
      node.logger.warn("deleting a snapshot to keep room for a volume", {
        volume: record().id,
        snapshot: oldest,
        reason: this.#space.limit.obstacle,
      });
      for (const { snapshot, parent, abort } of this.#sending)
        if (snapshot === oldest || parent === oldest) abort.abort(this.#space.fullError());
      if (dropsViews) this.#views.clear();
      store.interrupt(oldest, this.#space.fullError());
      await store.keepOnly([...others, ...spared], [...this.#views]);
      await store.pool.reclaim();
    }
    return true;
  }

  #arePointsBlameless(): Promise<boolean> {
    const hasCopies = this.#context.store.state.snapshots.some((name) => !this.#points.snapshots.includes(name));
    return this.#space.arePointsBlameless({ hasCopies });
  }

  /** The points that `rollback` needs stay: what fills the volume may be the very thing that it is to undo. */
  async #shedPoints(): Promise<void> {
    const { store } = this.#context;
    while (this.#points.mayGiveWay({ sparesLast: true }) && (await this.#space.isShort())) {
      if (await this.#arePointsBlameless()) return;
      this.#points.giveWay(this.#space.limit.obstacle ?? "", { sparesLast: true });
      await this.#prune();
      await store.pool.reclaim();
    }
  }

  /** Not even those may keep a volume full whose files have been deleted. True if there is room then. */
  async #shedLastPoint(): Promise<boolean> {
    await this.#shedPoints();
    if (!(await this.#space.isShort())) return true;
    if (this.#points.snapshots.length === 0 || !(await this.#space.keepsDeletedFiles())) return false;
    if (!this.#points.giveWay("it holds the blocks of deleted files", { sparesLast: false })) return false;
    await this.#prune();
    await this.#context.store.pool.reclaim();
    return !(await this.#space.isShort());
  }

  /** A full disk is a reason to move a volume, and the target needs a copy. */
  async #isMovingOut(): Promise<boolean> {
    const { move, primary } = this.#context.record();
    return move !== undefined && move.to !== primary && this.#space.maySpare();
  }

  /** Starts to take a point if a new period has begun. Returns the time until the next. */
  #keepSchedule(): number {
    const { record, node } = this.#context;
    const shortest = record().settings.history?.[0];
    if (shortest === undefined) return Number.POSITIVE_INFINITY;
    const nowMs = node.clock.wallMs();
    if (periodOf(nowMs, shortest) !== periodOf(this.#scheduledAtMs, shortest)) {
      this.#scheduledAtMs = nowMs;
      // A point from before a restore's commit would get the objects that the restore replaces.
      if (record().preparation === undefined) void this.#scheduling.run();
    }
    return shortest.everyMs - (nowMs % shortest.everyMs);
  }

  async #takeScheduled(): Promise<void> {
    // The steps report that.
    if (await this.#space.isShort()) return;
    const atMs = this.#context.node.clock.wallMs();
    const snapshot = await this.#current(0);
    if (snapshot !== this.#points.snapshots.at(-1)) await this.#points.add(snapshot, { reason: "schedule" }, atMs);
  }

  /** A snapshot that had all writes at most `maxAgeMs` ago. */
  async #current(maxAgeMs: number): Promise<string> {
    const { store, node } = this.#context;
    const { closed, newest, snapshots } = store.state;
    const nowMs = node.clock.monotonicMs();
    const last = snapshots.find((name) => name === newest);
    if (closed === undefined && last !== undefined && nowMs - this.#currentAtMs < maxAgeMs) return last;
    const isCurrent = last !== undefined && (closed !== undefined || !(await this.#mayHaveChanged(last)));
    const snapshot = isCurrent ? last : await this.#takeSnapshot();
    this.#currentAtMs = nowMs;
    return snapshot;
  }

  /** The exact answer costs a commit, which writes as much as the snapshot does. */
  async #mayHaveChanged(snapshot: string): Promise<boolean> {
    const { pool } = this.#context.store;
    const { pendingBytes, isShared = false } = await pool.space();
    return (pendingBytes > 0 && !isShared) || pool.hasChanged(this.#since, snapshot);
  }

  async #takeSnapshot(): Promise<string> {
    const { store, node, isBusy } = this.#context;
    if (isBusy() && (await this.#space.isShort()) && !(await this.#isMovingOut())) throw this.#space.fullError();
    const name = nextSnapshotName(this.#since, store.state.newest, node.random.bytes(4).toHex());
    await store.pool.snapshot(this.#since, name);
    await store.update({ newest: name, snapshots: [...store.state.snapshots, name] });
    this.#space.noteChange();
    return name;
  }

  async #close(): Promise<void> {
    const { store, record, node } = this.#context;
    const { term, id } = record();
    await store.update({ closed: { term, snapshot: await this.#current(0) } });
    node.tellController(id);
  }

  /** Most steps only check the room, and need not list the pool. */
  async #pruneIfDue(): Promise<void> {
    const { store, node } = this.#context;
    const kept = this.#keptSnapshots();
    const hasSurplus = store.state.snapshots.some((name) => !kept.includes(name));
    const mayHaveLeftovers = node.clock.monotonicMs() - this.#prunedAtMs >= leftoversMs;
    if (hasSurplus || mayHaveLeftovers || this.#space.limit.obstacle !== undefined) await this.#prune();
  }

  async #prune(): Promise<void> {
    const { store, node } = this.#context;
    this.#prunedAtMs = Number.NEGATIVE_INFINITY;
    await store.keepOnly(this.#keptSnapshots(), [...this.#views]);
    this.#prunedAtMs = node.clock.monotonicMs();
  }

  #keptSnapshots(): readonly (string | undefined)[] {
    const { store, record } = this.#context;
    const parents = record().standbys.flatMap(({ node, snapshot }) => [snapshot, this.#offered.get(node)]);
    const inUse = [...this.#sending].flatMap(({ snapshot, parent }) => [snapshot, parent]);
    // Without a standby, no later snapshot may come to replace it, and it would keep deleted files.
    const isNeeded = record().standbys.length > 0 || store.state.closed !== undefined;
    return [isNeeded ? store.state.newest : undefined, ...parents, ...inUse, ...this.#points.snapshots];
  }
}
