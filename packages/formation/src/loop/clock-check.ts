import {
  type Clock,
  type Consensus,
  InvalidValueError,
  type Logger,
  type Messenger,
  type Metrics,
  type NodeId,
} from "@revoada/fabric";
import { FieldReader, Notifier } from "@revoada/fabric/util";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import { protocols } from "../protocols.ts";
import { maxTimeMs } from "../time.ts";

/** How a leader's wall clock compares with the clocks of the voters. */
export interface ClockVerdict {
  /** How far it is ahead of their median, in milliseconds; negative where it is behind. */
  readonly aheadMs: number;
  /** False if that is more than five seconds: the median is used in its place. */
  readonly trusted: boolean;
}

export interface ClockCheckOptions {
  readonly transport: Messenger;
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status" | "onChange">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** A wall clock that is further than this from the voters' median is not used. */
const maxClockOffMs = 5_000;
const checkIntervalMs = 5_000;
/** Until a majority has answered in this term, commands wait: ask again sooner. */
const firstCheckIntervalMs = 500;
/** Slower answers are ignored: half of the round trip is uncertain. */
const answerTimeoutMs = 2_000;

/** A time and the monotonic moment at which it was set. */
interface TimePoint {
  readonly atMs: number;
  readonly timeMs: number;
}

/**
 * The time that a leader stamps commands with.
 *
 * At the start of its term and every five seconds the leader asks all voters for their wall clocks. Once a majority has answered, itself included, it
 * uses its own wall clock if that is within five seconds of their median, and the median otherwise. In between, time runs on the monotonic clock, so
 * setting the wall clock changes no duration. {@link ClockCheck.ready} waits for the first majority; before that a new leader only knows the time of
 * the last command.
 *
 * Time never goes back. If committed time is ahead, because an earlier leader's clock was, it runs at half speed until it is right again.
 */
export class ClockCheck {
  readonly #options: ClockCheckOptions;
  readonly #withdraw: readonly (() => void)[];
  readonly #abort = new AbortController();
  readonly #checked = new Notifier();
  #term: number | undefined;
  /** The estimate of the true time; undefined until a majority has answered in this term. */
  #estimate: TimePoint | undefined;
  /** Committed time that was ahead of the estimate. */
  #floor: TimePoint | undefined;
  #verdict: ClockVerdict | undefined;
  #cancelCheck: () => void = () => undefined;

  constructor(options: ClockCheckOptions) {
    this.#options = options;
    const { transport, consensus, clock } = options;
    this.#withdraw = [
      transport.handle(protocols.clock, {
        onRequest: async () => encodeCanonical({ version: 1, wallMs: Math.floor(clock.wallMs()) }),
      }),
      consensus.onChange(() => this.#follow()),
    ];
  }

  stop(): void {
    this.#abort.abort();
    this.#cancelCheck();
    this.#checked.notify();
    for (const withdraw of this.#withdraw) withdraw();
  }

  /** The last comparison of this term; undefined on followers and until enough voters have answered. */
  verdict(): ClockVerdict | undefined {
    this.#follow();
    return this.#verdict;
  }

  /** False on a leader that a majority of the voters has not yet answered in this term. */
  isReady(): boolean {
    this.#follow();
    return this.#term === undefined || this.#estimate !== undefined;
  }

  /** Resolves once the time is known in this term, or this node does not lead any more. Rejects when the signal aborts. */
  async ready(signal: AbortSignal): Promise<void> {
    if (this.isReady()) return;
    await this.#checked.next(signal);
    signal.throwIfAborted();
  }

  /** The time to decide by, milliseconds since the epoch; never before `committedMs`. */
  nowMs(committedMs: number): number {
    this.#follow();
    const nowMs = Math.max(this.#run(this.#estimate, 1), this.#run(this.#floor, 0.5));
    if (nowMs >= committedMs) return Math.min(Math.floor(nowMs), maxTimeMs);
    this.#floor = { atMs: this.#options.clock.monotonicMs(), timeMs: committedMs };
    return committedMs;
  }

  #run(from: TimePoint | undefined, speed: number): number {
    return from === undefined ? 0 : from.timeMs + speed * (this.#options.clock.monotonicMs() - from.atMs);
  }

  /** Starts over with each term in which this node leads. */
  #follow(): void {
    const { role, term } = this.#options.consensus.status();
    const leads = role === "leader" && !this.#abort.signal.aborted;
    if ((leads ? (term as number) : undefined) === this.#term) return;
    this.#term = leads ? term : undefined;
    this.#estimate = undefined;
    this.#floor = undefined;
    this.#verdict = undefined;
    this.#cancelCheck();
    this.#measure();
    this.#checked.notify();
    if (leads) this.#check(term);
  }

  #check(term: number): void {
    const { id, configuration } = this.#options.consensus.status();
    const others = configuration.voters.map((voter) => voter.id).filter((voter) => voter !== id);
    if (others.length === 0) this.#judge([]);
    else void this.#ask(others, term);
    const intervalMs = this.#estimate === undefined ? firstCheckIntervalMs : checkIntervalMs;
    this.#cancelCheck = this.#options.clock.schedule(intervalMs, () => {
      if (this.#term === term && !this.#abort.signal.aborted) this.#check(term);
    });
  }

  async #ask(others: readonly NodeId[], term: number): Promise<void> {
    const aheads: number[] = [];
    // Fewer answers than a majority give no useful median.
    const isMajority = (): boolean => 2 * (aheads.length + 1) > others.length + 1;
    await Promise.all(
      others.map(async (voter) => {
        const aheadMs = await this.#askOne(voter);
        if (aheadMs !== undefined) aheads.push(aheadMs);
        this.#follow();
        // A voter that is down answers late or never: the first majority is enough to begin with.
        if (this.#term === term && this.#estimate === undefined && isMajority()) this.#set(medianAhead(aheads));
      }),
    );
    if (this.#term === term && isMajority()) this.#judge(aheads);
  }

  /** The least by which this clock is ahead of a voter's; undefined if the voter did not answer in time. */
  async #askOne(voter: NodeId): Promise<number | undefined> {
    const { transport, clock, logger } = this.#options;
    const [sentMs, wallMs] = [clock.monotonicMs(), clock.wallMs()];
    try {
      const request = encodeCanonical({ version: 1 });
      const options = { timeoutMs: answerTimeoutMs, signal: this.#abort.signal };
      const theirsMs = readClock(await transport.request(voter, protocols.clock, request, options));
      const uncertainMs = (clock.monotonicMs() - sentMs) / 2;
      if (uncertainMs > answerTimeoutMs / 2) return undefined;
      const aheadMs = wallMs + uncertainMs - theirsMs;
      return Math.sign(aheadMs) * Math.max(0, Math.abs(aheadMs) - uncertainMs);
    } catch (error) {
      if (!this.#abort.signal.aborted) logger.debug("clock request to a voter failed", { voter, error: String(error) });
      return undefined;
    }
  }

  #set(aheadMs: number): void {
    const { clock } = this.#options;
    const isNear = Math.abs(aheadMs) <= maxClockOffMs;
    this.#estimate = { atMs: clock.monotonicMs(), timeMs: clock.wallMs() - (isNear ? 0 : aheadMs) };
    this.#checked.notify();
  }

  #judge(aheads: readonly number[]): void {
    const aheadMs = medianAhead(aheads);
    this.#set(aheadMs);
    const trusted = Math.abs(aheadMs) <= maxClockOffMs;
    const { logger } = this.#options;
    if (!trusted && this.#verdict?.trusted !== false)
      logger.warn("this node's wall clock differs from the voters' median, which is used instead", { aheadMs });
    if (trusted && this.#verdict?.trusted === false)
      logger.info("this node's wall clock agrees with the voters' median again", { aheadMs });
    this.#verdict = { aheadMs, trusted };
    this.#measure();
  }

  #measure(): void {
    const { metrics } = this.#options;
    metrics.gauge("revoada_cluster_clock_ahead_ms", this.#verdict?.aheadMs ?? 0);
    metrics.gauge("revoada_cluster_clock_trusted", this.#verdict?.trusted === false ? 0 : 1);
  }
}

/** Throws `FABRIC_INVALID_VALUE`. */
function readClock(bytes: Uint8Array): number {
  const fields = new FieldReader(decodeCanonical(bytes, "clock"), "clock");
  const [version, wallMs] = [fields.number("version"), fields.number("wallMs")];
  fields.finish();
  if (version !== 1 || !Number.isSafeInteger(wallMs))
    throw new InvalidValueError("clock", wallMs, "whole milliseconds");
  return wallMs;
}

/** How far the own clock is ahead of the median of all clocks, its own included. */
function medianAhead(aheads: readonly number[]): number {
  const sorted = [0, ...aheads].toSorted((a, b) => a - b);
  const upper = sorted[Math.floor(sorted.length / 2)] ?? 0;
  const median = sorted.length % 2 === 1 ? upper : (upper + (sorted[sorted.length / 2 - 1] ?? 0)) / 2;
  // Adding 0 turns -0 into 0.
  return 0 + Math.round(median);
}
