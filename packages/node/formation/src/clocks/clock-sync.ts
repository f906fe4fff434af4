import type { Logger, Messenger, Metrics, NodeId } from "@revoada/fabric";
import { alignedDelayMs, type ClusterClock, isClockSet, Notifier } from "@revoada/utils";
import { type ClockReading, knownTime, medianTime } from "./median.ts";
import { askClock, serveClock } from "./protocol.ts";
import type { TimeSources } from "./sources.ts";

export interface ClockSyncOptions {
  readonly transport: Messenger;
  readonly clock: ClusterClock;
  readonly sources: () => TimeSources;
  readonly isLeader: () => boolean;
  /** The time of the last formation change; 0 if this node does not know it. */
  readonly committedMs: () => number;
  /** Called when the time is first known, and when the error of the machine's clock changes. It is 0 for a right clock. */
  readonly onChange: (aheadMs: number) => void;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** A machine's clock that is further than this from the median is not used. */
const maxClockOffMs = 5_000;
/** A slower answer is ignored: half of the round trip is uncertain. */
const answerTimeoutMs = 2_000;
const uncertaintyMs = answerTimeoutMs / 2;
const tickMs = 1_000;
/** While the time is not known, the leader and the duties wait. */
const firstTickMs = 250;
/** A question can cause a connection, which causes the next question. */
const minRetryMs = 20;
/** On the leader, and while something is wrong. */
const shortIntervalMs = 5_000;
const longIntervalMs = 60_000;

/** A reading, and the monotonic time at which it was taken. */
interface Sample extends ClockReading {
  readonly atMs: number;
}

/** Keeps a node's {@link ClusterClock} at the median of the voters' clocks. While too few answer, it runs on from the last result. */
export class ClockSync {
  readonly #options: ClockSyncOptions;
  readonly #abort = new AbortController();
  readonly #learned = new Notifier();
  readonly #releases: (() => void)[];
  #cancelTick: (() => void) | undefined;
  #isKnown = false;
  #reportedAheadMs = 0;
  /** The latest comparison. Once the time is known, the result of an earlier one is dropped. */
  #round: { readonly nodes: string; readonly atMs: number; readonly wasOff: boolean; isOver: boolean } | undefined;

  constructor(options: ClockSyncOptions) {
    this.#options = options;
    this.#releases = [serveClock(options.transport, () => this.#ownSample())];
  }

  /** Call once the transport and the log have started. */
  start(): void {
    this.#releases.push(
      this.#options.transport.onEvent(({ type, peer }) => {
        if (type === "connected" && !this.#isKnown && this.#options.sources().voters.includes(peer)) this.poke();
      }),
    );
    this.#tick();
  }

  stop(): void {
    this.#abort.abort();
    this.#cancelTick?.();
    for (const release of this.#releases) release();
  }

  /** False until enough nodes have answered once. */
  isKnown(): boolean {
    return this.#isKnown;
  }

  /** Resolves once the time is known, or the signal aborts. */
  async known(signal: AbortSignal): Promise<void> {
    if (!this.#isKnown) await this.#learned.next(signal);
  }

  /** Call when the sources may have changed, or have become reachable. */
  poke(): void {
    if (this.#round === undefined || this.#abort.signal.aborted) return;
    const { clock, sources } = this.#options;
    const { voters, others } = sources();
    const haveChanged = [...voters, ...others].join() !== this.#round.nodes;
    const mayRetry = !this.#isKnown && clock.monotonicMs() - this.#round.atMs >= minRetryMs;
    if (haveChanged || mayRetry) void this.#compare();
  }

  #tick(): void {
    const { clock } = this.#options;
    this.#cancelTick = clock.schedule(alignedDelayMs(this.#isKnown ? tickMs : firstTickMs, clock), () => this.#tick());
    if (this.#isDue()) void this.#compare();
  }

  #isDue(): boolean {
    const { clock, isLeader } = this.#options;
    if (this.#round === undefined) return true;
    const { atMs, wasOff, isOver } = this.#round;
    if (!isOver) return false;
    const isOff = clock.machineAheadMs() !== 0;
    if (!this.#isKnown || isOff !== wasOff) return true;
    const isUrgent = isOff || this.#reportedAheadMs !== 0 || isLeader() || !isClockSet(clock.wallMs());
    return clock.monotonicMs() - atMs > (isUrgent ? shortIntervalMs : longIntervalMs) - tickMs / 2;
  }

  async #compare(): Promise<void> {
    const { transport, clock, sources, committedMs } = this.#options;
    const { voters, others } = sources();
    const nodes = [...voters, ...others];
    const isAlone = nodes.length === 1 && nodes[0] === transport.localId;
    const wasOff = clock.machineAheadMs() !== 0;
    const round = { nodes: nodes.join(), atMs: clock.monotonicMs(), wasOff, isOver: isAlone };
    this.#round = round;
    if (isAlone) {
      clock.followMachine();
      return this.#report();
    }
    const samples = await this.#collect(nodes);
    round.isOver = true;
    if ((this.#isKnown && this.#round !== round) || this.#abort.signal.aborted) return;
    const readings = this.#readings(nodes, samples);
    const hasMajority = (ids: readonly NodeId[]): boolean =>
      2 * ids.filter((id) => samples.has(id)).length > ids.length;
    if (hasMajority(nodes)) this.#adopt(medianTime(readings, committedMs()));
    else if (this.#isKnown) this.#report();
    else this.#adopt(hasMajority(voters) ? medianTime(readings, committedMs()) : knownTime(readings));
  }

  /** Waits for all nodes, or until a majority has answered alike: the others cannot move the median then. */
  #collect(nodes: readonly NodeId[]): Promise<ReadonlyMap<NodeId, Sample>> {
    const { transport, committedMs } = this.#options;
    const samples = new Map<NodeId, Sample>();
    const agreed = Promise.withResolvers<void>();
    const answers = nodes.map(async (node) => {
      const sample = await this.#ask(node);
      if (sample === undefined) return;
      samples.set(node, sample);
      const readings = this.#readings(nodes, samples);
      // After a boot, a first estimate is better than the machine's clock while a silent node is waited for.
      if (!this.#isKnown && node !== transport.localId) this.#setClock(medianTime(readings, committedMs()));
      const times = readings.map(({ machineMs }) => machineMs);
      const areAlike = times.every(isClockSet) && Math.max(...times) - Math.min(...times) <= uncertaintyMs;
      if (areAlike && 2 * times.length > nodes.length) agreed.resolve();
    });
    return Promise.race([agreed.promise, Promise.all(answers)]).then(() => samples);
  }

  async #ask(node: NodeId): Promise<Sample | undefined> {
    const { transport, clock, logger } = this.#options;
    if (node === transport.localId) return this.#ownSample();
    const { signal } = this.#abort;
    const sentMs = clock.monotonicMs();
    try {
      const reading = await askClock(transport, node, { timeoutMs: answerTimeoutMs, signal });
      const roundTripMs = clock.monotonicMs() - sentMs;
      return roundTripMs > answerTimeoutMs ? undefined : { ...reading, atMs: sentMs + roundTripMs / 2 };
    } catch (error) {
      if (!signal.aborted) logger.debug("a node did not tell its time", { node, error });
      return undefined;
    }
  }

  #ownSample(): Sample {
    const { clock } = this.#options;
    const clusterMs = this.#isKnown ? clock.wallMs() : undefined;
    return { machineMs: clock.machine.wallMs(), clusterMs, atMs: clock.monotonicMs() };
  }

  /** What the sampled clocks show now, in the order of `nodes`. */
  #readings(nodes: readonly NodeId[], samples: ReadonlyMap<NodeId, Sample>): readonly ClockReading[] {
    const nowMs = this.#options.clock.monotonicMs();
    return nodes
      .flatMap((node) => samples.get(node) ?? [])
      .map(({ machineMs, clusterMs, atMs }) => ({
        machineMs: machineMs + nowMs - atMs,
        clusterMs: clusterMs === undefined ? undefined : clusterMs + nowMs - atMs,
      }));
  }

  #adopt(agreedMs: number | undefined): void {
    if (agreedMs === undefined) return;
    this.#setClock(agreedMs);
    this.#report();
  }

  #setClock(agreedMs: number | undefined): void {
    if (agreedMs === undefined) return;
    const { clock } = this.#options;
    const machineMs = clock.machine.wallMs();
    // The noise of measuring must neither switch between the two clocks nor step the time to and fro.
    const limitMs = this.#reportedAheadMs === 0 ? maxClockOffMs : maxClockOffMs - uncertaintyMs;
    if (Math.abs(machineMs - agreedMs) <= limitMs) clock.set(machineMs);
    else if (Math.abs(clock.wallMs() - agreedMs) > uncertaintyMs) clock.set(agreedMs);
  }

  #report(): void {
    const { clock, logger, metrics, onChange } = this.#options;
    const aheadMs = clock.machineAheadMs();
    metrics.gauge("revoada_cluster_clock_ahead_ms", aheadMs);
    metrics.gauge("revoada_cluster_clock_trusted", aheadMs === 0 ? 1 : 0);
    if (this.#isKnown && Math.abs(aheadMs - this.#reportedAheadMs) <= uncertaintyMs) return;
    if (aheadMs !== 0 && this.#reportedAheadMs === 0)
      logger.warn("this node's wall clock differs from the voters' median, which is used instead", { aheadMs });
    if (aheadMs === 0 && this.#reportedAheadMs !== 0)
      logger.info("this node's wall clock agrees with the voters' median again");
    this.#reportedAheadMs = aheadMs;
    this.#isKnown = true;
    this.#learned.notify();
    onChange(aheadMs);
  }
}
