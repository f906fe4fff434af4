/** Points travel between any two holders, as the difference to a snapshot that both have. */
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { messageOf, retryDelayMs } from "@revoada/utils";
import type { KeptPoint } from "../core/points.ts";
import { compareSnapshots, sinceOf } from "../core/snapshot-name.ts";
import { mebibyte } from "../core/space.ts";
import type { PointKeeper } from "./point-keeper.ts";
import type { RoleContext } from "./role.ts";
import type { Store } from "./store.ts";
import { fetchCopy, type Offer, type Offerer } from "./transfer.ts";

const roomCheckBytes = 16 * mebibyte;
/** After this many streams of one point have failed, it is asked for in full. After the second number it is given up. */
const maxBadStreams = { incremental: 3, all: 8 };

/** Sends the snapshot of a point. */
export async function offerPoint(
  store: Store,
  snapshot: string,
  ...[request, send, given]: Parameters<Offerer>
): Promise<void> {
  const { snapshots } = store.state;
  if (!snapshots.includes(snapshot)) throw new VolumeError("VOLUME_BUSY", "it no longer has this point");
  if (store.isSending(snapshot)) throw new VolumeError("VOLUME_BUSY", "it is sending this point to another node");
  const shared = snapshots.filter((name) => !request.isFull && request.snapshots.includes(name)).sort(compareSnapshots);
  const parent = shared.find((name) => compareSnapshots(name, snapshot) > 0) ?? shared.at(-1);
  using use = store.use([snapshot, parent], { sends: snapshot });
  const signal = AbortSignal.any([given, use.signal]);
  await send({ snapshot, currentAtMs: 0, chunks: store.pool.send(snapshot, parent, signal) }, signal);
}

/** Fetches the points that a pool lacks, the newest first, beside the steps of its role. A standby asks the primary, and that asks the standbys. */
export class PointFetcher {
  readonly #context: RoleContext;
  readonly #keeper: PointKeeper;
  readonly #turn: () => Promise<unknown>;
  /** By number. */
  readonly #badStreams = new Map<number, number>();
  #isRunning = false;
  #failures = 0;
  #dueMs = Number.NEGATIVE_INFINITY;

  /** `turn` resolves when no current copy is under way, which must not share the link or the disk. */
  constructor(context: RoleContext, keeper: PointKeeper, turn: () => Promise<unknown> = async () => undefined) {
    this.#context = context;
    this.#keeper = keeper;
    this.#turn = turn;
  }

  /** Starts a fetch if one is due. Returns the time until it should be called again. */
  step(): number {
    const { node, wake } = this.#context;
    const wanted = this.#isRunning ? undefined : this.#next();
    if (wanted === undefined) return Number.POSITIVE_INFINITY;
    const waitMs = this.#dueMs - node.clock.monotonicMs();
    if (waitMs > 0) return waitMs;
    this.#isRunning = true;
    void this.#attempt(wanted.point, wanted.source).finally(() => {
      this.#isRunning = false;
      wake?.();
    });
    return Number.POSITIVE_INFINITY;
  }

  #next(): { readonly point: KeptPoint; readonly source: string } | undefined {
    const { node, store, record } = this.#context;
    const { primary, since, history = [] } = record();
    const { snapshots, copy, damage } = store.state;
    const isPrimary = primary === node.node.name;
    // A damaged copy is about to be replaced, with all that shares its blocks.
    if (!isPrimary && (copy?.since !== since || damage !== undefined)) return undefined;
    const wanted = new Set(this.#keeper.wanted.map(({ number }) => number));
    const isSource = (name: string): boolean =>
      isPrimary !== (name === primary) && node.nodes.list().some((one) => one.name === name && one.isAlive);
    for (const point of history.toReversed()) {
      const { number, snapshot, holders = [] } = point;
      // A later snapshot may arrive as the next copy.
      const isLater = !isPrimary && sinceOf(snapshot) === since && compareSnapshots(snapshot, copy?.snapshot) >= 0;
      if (!wanted.has(number) || snapshots.includes(snapshot) || isLater) continue;
      const sources = holders.filter(isSource);
      const source = sources[this.#failures % sources.length];
      if (source !== undefined) return { point, source };
    }
    return undefined;
  }

  async #attempt(point: KeptPoint, source: string): Promise<void> {
    const { node, record, signal } = this.#context;
    try {
      await this.#fetch(point, source);
      this.#failures = 0;
      this.#badStreams.delete(point.number);
    } catch (error) {
      if (signal.aborted) return;
      node.logger.info("cannot fetch a point of a history", { volume: record().id, point: point.number, error });
      this.#dueMs = node.clock.monotonicMs() + retryDelayMs(this.#failures);
      this.#failures += 1;
      if ((this.#badStreams.get(point.number) ?? 0) < maxBadStreams.all) return;
      this.#badStreams.delete(point.number);
      this.#keeper.giveUp(point, `cannot fetch point ${point.number} from node ${source}: ${messageOf(error)}`);
    }
  }

  async #fetch({ number, snapshot }: KeptPoint, source: string): Promise<void> {
    const { node, store, record } = this.#context;
    const { id, since } = record();
    using use = await store.exclusively(async () => {
      this.#context.signal.throwIfAborted();
      // A failed stream has left half of the snapshot. The state on the disk may still name a deleted one, and would vouch for it after a crash.
      await this.#keeper.prune();
      await store.update({});
      // The source chooses the parent among them.
      return store.use([snapshot, ...store.state.snapshots]);
    });
    const { snapshots } = store.state;
    const signal = AbortSignal.any([this.#context.signal, use.signal]);
    const badStreams = this.#badStreams.get(number) ?? 0;
    const request = {
      id,
      since,
      snapshots,
      point: snapshot,
      isFull: badStreams >= maxBadStreams.incremental,
      maxAgeMs: 0,
    };
    await fetchCopy(node, { primary: source, request, signal }, (offer, stalled) =>
      this.#receive(snapshot, offer, stalled).catch((error: unknown) => {
        if (!stalled.aborted) this.#badStreams.set(number, badStreams + 1);
        throw error;
      }),
    );
    await store.exclusively(async () => {
      signal.throwIfAborted();
      await store.update({ snapshots: [...store.state.snapshots, snapshot] });
    });
    node.tellController(id);
  }

  async #receive(wanted: string, { snapshot, chunks }: Offer, signal: AbortSignal): Promise<void> {
    if (snapshot !== wanted || chunks === undefined)
      throw new VolumeError("VOLUME_REFUSED", `it has sent snapshot ${snapshot} instead of ${wanted}`);
    await this.#turn();
    await this.#context.store.pool.receive(snapshot, this.#paced(chunks, signal), signal, { isPoint: true });
  }

  async *#paced(chunks: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncGenerator<Uint8Array, void> {
    let uncheckedBytes = 0;
    for await (const chunk of chunks) {
      await this.#turn();
      signal.throwIfAborted();
      yield chunk;
      this.#context.node.metrics.count("revoada_standby_received_bytes_total", chunk.length);
      uncheckedBytes += chunk.length;
      if (uncheckedBytes < roomCheckBytes) continue;
      uncheckedBytes = 0;
      await this.#keeper.makeRoom();
    }
  }
}
