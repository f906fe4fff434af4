import { isFabricError, type Metrics } from "@revoada/fabric";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { dayMs, mapAsync, Notifier } from "@revoada/utils";
import { isLackOfRoom } from "../btrfs/tools.ts";
import { lastNumberOf } from "../core/history.ts";
import { standbyOn } from "../core/record.ts";
import type { Report } from "../core/report.ts";
import { copyAfterRollback } from "../core/rollback.ts";
import { compareSnapshots } from "../core/snapshot-name.ts";
import { PointKeeper } from "./point-keeper.ts";
import { PointFetcher } from "./point-transfer.ts";
import type { Role, RoleContext } from "./role.ts";
import { StandbySpace } from "./standby-space.ts";
import { fetchCopy, type Offer } from "./transfer.ts";

/** Over half, so that standbys fall into step and share their snapshots. After a failover they then have a common parent. */
const reusedShare = 0.6;
const recordWaitMs = 1_000;
/** The target of a move copies without a pause until a round is this short, or for this many rounds. It then stays close while it is verified. */
const catchUp = { roundMs: 1_500, rounds: 5, intervalMs: 5_000 };
/** After this many changes that could not be applied, the standby asks for all files. */
const maxBadStreams = 3;
const firstRetryMs = 120_000;
/** The pace of streams that the pool keeps refusing. */
const refusedStreams = { bytesPerMs: 100, maxPauseMs: 3_600_000 };

/** Fetches a copy from the primary once in each interval, and between them the points that it lacks. */
export class StandbyRole implements Role {
  readonly #context: RoleContext;
  readonly #space: StandbySpace;
  readonly #points: PointKeeper;
  readonly #fetcher: PointFetcher;
  readonly #copied = new Notifier();
  readonly #startedMs: number;
  #currentAtMs: number | undefined;
  /** The `final` of the record when the last copy was asked for. */
  #askedFinal: string | undefined;
  /** Likewise, the number of the last point. */
  #askedPoint = 0;
  #isHurried = false;
  /** The snapshot of the copy that is under way. */
  #arriving: string | undefined;
  /** When the points that it has given up are next wanted again. The disk may have room by then. */
  #retry = { atMs: 0, pauseMs: firstRetryMs, sizeBytes: 0 };
  #receivedBytes: number | undefined;
  #badStreams = 0;
  /** Why the pool has refused the last stream, and when the next is asked for. */
  #refusal: { readonly error: unknown; readonly untilMs: number } | undefined;
  #moveRounds = 0;

  constructor(context: RoleContext) {
    this.#context = context;
    this.#points = new PointKeeper(context, {
      lackOfRoom: () => this.#space.reserve(),
      // More than the primary allows itself, since a copy wastes other blocks.
      fileBytes: () => this.#space.fileBytes && 1.5 * this.#space.fileBytes,
      prune: () => this.#prune(),
    });
    this.#fetcher = new PointFetcher(context, this.#points, () =>
      this.#copied.until(() => this.#arriving === undefined),
    );
    this.#space = new StandbySpace(context, this.#points);
    this.#startedMs = context.node.clock.monotonicMs();
  }

  report(): Partial<Report> {
    const lagMs = this.#context.node.clock.monotonicMs() - (this.#currentAtMs ?? this.#startedMs);
    return {
      lagMs,
      lackOfRoom: this.#space.lackOfRoom,
      ageMs: this.#currentAtMs === undefined ? undefined : lagMs,
      isCaughtUp: this.#moveRounds >= catchUp.rounds,
      receivedBytes: this.#receivedBytes,
      history: this.#points.report(),
    };
  }

  /** Asks for a copy now, instead of at the end of the interval. */
  hurry(): void {
    this.#isHurried = true;
    this.#context.wake?.();
  }

  async step(): Promise<number> {
    const { node, store } = this.#context;
    const record = this.#context.record();
    const { id, since, settings, final, move } = record;
    await this.#followRollback();
    const { copy } = store.state;
    // Until then the former copy is the one that counts, and a third would need room of its own.
    if (copy?.since === since && copy.snapshot !== standbyOn(record, node.node.name)?.snapshot) {
      node.tellController(id);
      return recordWaitMs;
    }
    await store.exclusively(async () => {
      await this.#prune();
      await this.#points.save();
    });
    this.#retryPoints();
    const isTarget = move?.to === node.node.name;
    if (!isTarget) this.#moveRounds = 0;
    const lacksFinal = final !== undefined && final !== copy?.snapshot && final !== this.#askedFinal;
    const isUrgent = lacksFinal || this.#isHurried || (isTarget && this.#moveRounds < catchUp.rounds);
    const startedMs = node.clock.monotonicMs();
    const intervalMs = isTarget ? Math.min(settings.intervalMs, catchUp.intervalMs) : settings.intervalMs;
    const dueMs = (this.#currentAtMs ?? Number.NEGATIVE_INFINITY) + intervalMs - startedMs;
    const lacksPoint =
      this.#askedPoint < lastNumberOf(record) && compareSnapshots(this.#points.snapshots.at(-1), copy?.snapshot) > 0;
    const fetchMs = this.#fetcher.step();
    if (dueMs > 0 && !isUrgent && !lacksPoint) return Math.min(dueMs, fetchMs);

    this.#isHurried = false;
    await this.#copy({ maxAgeMs: isUrgent ? 0 : reusedShare * intervalMs, isUrgent, isTarget });
    this.#askedFinal = final;
    this.#askedPoint = lastNumberOf(record);
    if (isTarget) this.#moveRounds += node.clock.monotonicMs() - startedMs < catchUp.roundMs ? catchUp.rounds : 1;
    return 0;
  }

  #retryPoints(): void {
    const { node, record } = this.#context;
    const nowMs = node.clock.monotonicMs();
    const { atMs, pauseMs, sizeBytes } = this.#retry;
    const hasGivenUp = this.#points.report().givenUp.length > 0;
    const isDue = nowMs >= atMs && this.#space.lackOfRoom === undefined;
    if (hasGivenUp && !isDue && sizeBytes === record().sizeBytes) return;
    const nextMs = hasGivenUp ? Math.min(4 * pauseMs, dayMs) : pauseMs;
    this.#retry = { atMs: nowMs + nextMs, pauseMs: nextMs, sizeBytes: record().sizeBytes };
    this.#points.wantAllAgain();
  }

  async #followRollback(): Promise<void> {
    const { node, store, record } = this.#context;
    const copy = copyAfterRollback(record(), standbyOn(record(), node.node.name), store.state);
    if (copy !== store.state.copy) await store.exclusively(() => store.update({ copy }));
  }

  async #copy({
    maxAgeMs,
    isUrgent,
    isTarget,
  }: {
    maxAgeMs: number;
    isUrgent: boolean;
    isTarget: boolean;
  }): Promise<void> {
    const { node, store, record, signal } = this.#context;
    const { id, since, primary } = record();
    if (this.#refusal !== undefined && node.clock.monotonicMs() < this.#refusal.untilMs) throw this.#refusal.error;
    // A deleted file works until the next reboot, and must not count as a copy.
    if (!(await node.pools.isSound(id))) throw new VolumeError("VOLUME_COPY_FAILED", "its pool is gone or read-only");
    // A former primary may be full, and would refuse every stream.
    if (isUrgent) await this.#space.reserve();
    // The pods of a move would wait for a full copy.
    const isWasteful = !isUrgent && (await this.#space.prepare()) && !isTarget;
    const request = {
      id,
      since,
      snapshots: store.state.snapshots,
      isFull: isWasteful || this.#space.needsFullCopy || this.#badStreams >= maxBadStreams,
      maxAgeMs,
    };
    await fetchCopy(node, { primary, request, signal }, (offer, stalled) =>
      this.#take({ ...offer, chunks: this.#space.guard(offer, request.isFull) }, stalled),
    );
    if (isWasteful) this.#points.wantAllAgain();
  }

  async #take({ snapshot, currentAtMs, chunks }: Offer, signal: AbortSignal): Promise<void> {
    const { store, record, node } = this.#context;
    const { id, since } = record();
    const { copy } = store.state;
    const isKnown = copy?.since === since && copy.snapshot === snapshot;
    if (copy?.since === since && !isKnown && compareSnapshots(snapshot, copy.snapshot) <= 0)
      throw new VolumeError("VOLUME_REFUSED", "the primary has older data than this copy");
    this.#arriving = snapshot;
    try {
      if (chunks !== undefined) await this.#receive(snapshot, chunks, signal);
      if (!isKnown) await store.exclusively(() => this.#noteCopy(snapshot, chunks !== undefined));
    } finally {
      this.#arriving = undefined;
      this.#copied.notify();
    }
    const isFirst = this.#currentAtMs === undefined;
    this.#currentAtMs = currentAtMs;
    if (isFirst) node.tellController(id);
  }

  async #noteCopy(snapshot: string, isReceived: boolean): Promise<void> {
    const { store, record } = this.#context;
    const { snapshots } = store.state;
    if (!isReceived && !snapshots.includes(snapshot))
      throw new VolumeError("VOLUME_BUSY", "its snapshot has given way");
    await store.update({
      snapshots: [...new Set([...snapshots, snapshot])],
      copy: { since: record().since, snapshot },
    });
  }

  async #receive(snapshot: string, chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<void> {
    const { store, node } = this.#context;
    // After a change of primary, the state on the disk may still name a deleted snapshot of this name, and would vouch for half of one after a crash.
    if (store.state.copy?.since !== this.#context.record().since) await store.exclusively(() => store.update({}));
    if (this.#badStreams > 0) await store.pool.reclaim();
    try {
      await store.pool.receive(snapshot, this.#counted(chunks, node.metrics), signal);
      this.#badStreams = 0;
      this.#refusal = undefined;
    } catch (error) {
      // A full copy would need even more room.
      if (isFabricError(error, "VOLUME_COPY_FAILED") && !isLackOfRoom(error)) this.#badStreams += 1;
      if (isFabricError(error, "VOLUME_REFUSED")) this.#noteRefusal(error);
      throw error;
    } finally {
      this.#receivedBytes = undefined;
    }
  }

  /** The first refusal may have led to a pool that fits. After another, only a person can help, and each attempt would write the same bytes in vain. */
  #noteRefusal(error: unknown): void {
    const wastedBytes = this.#refusal === undefined ? 0 : (this.#receivedBytes ?? 0);
    const pauseMs = Math.min(refusedStreams.maxPauseMs, wastedBytes / refusedStreams.bytesPerMs);
    this.#refusal = { error, untilMs: this.#context.node.clock.monotonicMs() + pauseMs };
  }

  #counted(chunks: AsyncIterable<Uint8Array>, metrics: Metrics): AsyncIterable<Uint8Array> {
    return mapAsync(chunks, (chunk) => {
      this.#receivedBytes = (this.#receivedBytes ?? 0) + chunk.length;
      metrics.count("revoada_standby_received_bytes_total", chunk.length);
      return chunk;
    });
  }

  /** The copies of the other standbys are kept as parents for after a failover, unless their room may be needed. */
  #prune(): Promise<void> {
    const { store, node } = this.#context;
    const record = this.#context.record();
    const others = this.#badStreams > 0 ? [] : record.standbys.map(({ snapshot }) => snapshot);
    const own = [store.state.copy?.snapshot, standbyOn(record, node.node.name)?.snapshot];
    return store.keepOnly(
      [...own, ...others, ...this.#points.snapshots],
      this.#arriving === undefined ? [] : [this.#arriving],
    );
  }
}
