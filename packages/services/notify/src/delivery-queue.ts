/** Delivers to each target on its own, so that one that hangs delays no other. */
import { isFabricError } from "@revoada/fabric";
import { isLeader } from "@revoada/service-kit/internal";
import { isDefect, messageOf } from "@revoada/utils";
import { type Journal, queuedFor, withDelivered, withFailure, withPause } from "./core/journal.ts";
import type { Draft, Message } from "./core/message.ts";
import { retryAfterOf } from "./errors.ts";
import type { NotifyHost } from "./host.ts";
import type { TargetEntry } from "./records.ts";
import type { Relay } from "./relay.ts";
import { maxRetryAfterMs } from "./send/replies.ts";
import type { Store, Stored } from "./store.ts";

const heartbeatMs = 60_000;
const minRetryMs = 500;
const maxRetryMs = 5 * 60_000;
/** Fewer failures in a row are no health problem. */
const lastingFailures = 3;

export function testDraft(node: string): Draft {
  const action = "To see all targets, run: revoada notify list";
  return { event: "test", severity: "ok", title: "test message", lines: [`${node} reaches this target.`], action };
}

/** The deliveries to one target. Times are monotonic. */
class TargetState {
  isBusy = false;
  failures = 0;
  dueMs = -Infinity;
  /** Until when the target has asked to be left alone. */
  pausedUntilMs = -Infinity;
  /** The id of the newest message that was seen in its queue. */
  newest: string | undefined;
  /** Messages that are done with, and that the journal may still list. */
  readonly finished: Set<string> = new Set();
  /** The messages that it has rejected, and whether it has accepted another since. */
  readonly rejected: Map<string, boolean> = new Map();
}

export class DeliveryQueue {
  readonly #host: NotifyHost;
  readonly #store: Store;
  readonly #relay: Relay;
  readonly #states = new Map<string, TargetState>();

  constructor(host: NotifyHost, store: Store, relay: Relay) {
    this.#host = host;
    this.#store = store;
    this.#relay = relay;
  }

  /** Starts the queued deliveries and heartbeats that are due. */
  deliverQueue({ targets, journal }: Stored): void {
    for (const id of this.#states.keys()) if (!targets.some((one) => one.id === id)) this.#states.delete(id);
    for (const target of targets) {
      // An earlier sender may have been asked for the pause.
      const pauseMs = (journal.pausedUntilMs?.[target.id] ?? 0) - this.#host.clock.wallMs();
      if (pauseMs > 0 && pauseMs <= maxRetryAfterMs) continue;
      if (target.kind === "heartbeat") void this.#attempt(target, (state) => this.#beat(target, state));
      else this.#startDrain(target, journal);
    }
  }

  /** Starts a delivery that needs no quorum. Call it again until `onDelivered` was called. */
  deliverDirectly(target: TargetEntry, message: Message, onDelivered: () => void): void {
    void this.#attempt(target, () => this.#relay.deliver(target, message).then(onDelivered));
  }

  #stateOf({ id }: TargetEntry): TargetState {
    const state = this.#states.getOrInsertComputed(id, () => new TargetState());
    return state;
  }

  #startDrain(target: TargetEntry, journal: Journal): void {
    const state = this.#stateOf(target);
    const newest = queuedFor(journal, target.id).at(-1)?.id;
    if (newest === undefined || state.isBusy) return;
    // A new message does not wait for the backoff that older ones have earned.
    if (newest !== state.newest) state.dueMs = -Infinity;
    state.newest = newest;
    void this.#attempt(target, () => this.#drain(target, state));
  }

  async #beat(target: TargetEntry, state: TargetState): Promise<void> {
    await this.#relay.deliver(target, this.#store.stamp(testDraft(this.#host.node.name)));
    state.dueMs = this.#host.clock.monotonicMs() + heartbeatMs;
    await this.#store.update((journal) => withFailure(journal, target.id, undefined));
  }

  async #drain(target: TargetEntry, state: TargetState): Promise<void> {
    const { finished, rejected } = state;
    // Linearizable, since the previous sender may have delivered some.
    const queued = queuedFor((await this.#store.read("linearizable")).journal, target.id);
    for (const id of rejected.keys()) if (!queued.some((one) => one.id === id)) rejected.delete(id);
    let rejection: Error | undefined;
    for (const message of queued) {
      if (!isLeader(this.#host)) return;
      // A target that rejects everything is not sent its whole queue at each attempt.
      if (rejection !== undefined && rejected.has(message.id)) continue;
      rejection = finished.has(message.id) ? undefined : await this.#offer(target, message, state);
      if (rejection !== undefined) continue;
      finished.add(message.id);
      await this.#store.update((journal) =>
        withFailure(withDelivered(journal, target.id, finished), target.id, undefined),
      );
    }
    finished.clear();
    if (rejection !== undefined) throw rejection;
  }

  /** Returns the rejection if the message is to be tried again. One that is rejected before and after another was accepted is given up. */
  async #offer(target: TargetEntry, message: Message, { rejected }: TargetState): Promise<Error | undefined> {
    try {
      await this.#relay.deliver(target, message);
      for (const id of rejected.keys()) rejected.set(id, true);
    } catch (error) {
      if (!isFabricError(error, "NOTIFY_REJECTED")) throw error;
      if (rejected.get(message.id) !== true) {
        rejected.set(message.id, false);
        return error;
      }
      this.#host.logger.warn("gave up a notification", { target: target.name, title: message.title, error });
    }
    return undefined;
  }

  async #attempt(target: TargetEntry, work: (state: TargetState) => Promise<void>): Promise<void> {
    const { clock, signal } = this.#host;
    const state = this.#stateOf(target);
    if (state.isBusy || clock.monotonicMs() < Math.max(state.dueMs, state.pausedUntilMs)) return;
    state.isBusy = true;
    try {
      await work(state);
      state.failures = 0;
    } catch (error) {
      const limitMs = target.kind === "heartbeat" ? heartbeatMs : maxRetryMs;
      state.dueMs = clock.monotonicMs() + Math.min(minRetryMs * 2 ** state.failures, limitMs);
      state.pausedUntilMs = clock.monotonicMs() + (retryAfterOf(error) ?? 0);
      state.failures += 1;
      if (!signal.aborted) await this.#recordFailure(target, state, error);
    } finally {
      state.isBusy = false;
    }
  }

  async #recordFailure({ id, name }: TargetEntry, { failures }: TargetState, failure: unknown): Promise<void> {
    const { logger, clock } = this.#host;
    const level = failures === 1 ? "warn" : "debug";
    logger[isDefect(failure) ? "error" : level]("cannot send a notification", { target: name, error: failure });
    const pauseMs = retryAfterOf(failure) ?? 0;
    const isLasting = failures >= lastingFailures || pauseMs > maxRetryMs;
    if ((!isLasting && pauseMs === 0) || !isLeader(this.#host)) return;
    const untilMs = Math.floor(clock.wallMs() + pauseMs);
    await this.#store
      .update((journal) => {
        const paused = pauseMs > 0 ? withPause(journal, id, untilMs) : journal;
        return isLasting ? withFailure(paused, id, messageOf(failure)) : paused;
      })
      .catch((error: unknown) => logger.warn("cannot record that a target fails", { target: name, error }));
  }
}
