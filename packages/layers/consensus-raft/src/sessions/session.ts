import { isFabricError, type Committed, type LogIndex, type Term } from "@revoada/fabric";
import { Notifier, Settlement, waitAtMost } from "@revoada/utils";
import { checkTimeout } from "../driver/options.ts";
import {
  RaftBackpressureError,
  RaftOutcomeUnknownError,
  RaftResultNotKeptError,
  RaftSessionExpiredError,
  RaftSessionSequenceError,
} from "../errors.ts";
import type { Answer } from "./answer.ts";
import { definiteUnless, untilAnswered, type CallBounds, type SessionDependencies, type Settled } from "./attempts.ts";
import type { Envelope } from "./core/envelope.ts";
import type { SessionLimits } from "./core/limits.ts";

/** Options of a session call. */
export interface SessionCallOptions {
  readonly signal?: AbortSignal;
  /** Attempts included; the replica's `limits.proposalTimeoutMs` by default. */
  readonly timeoutMs?: number;
}

/**
 * A client whose commands are applied exactly once, however often they are sent.
 *
 * Concurrent commands are unordered, and those beyond the group's window wait. To order two commands, await the first.
 */
export interface Session<Command, Result> extends AsyncDisposable {
  /** The index of the entry that opened it. */
  readonly id: LogIndex;
  /** True once the session has expired or was closed. */
  readonly expired: boolean;
  /**
   * Proposes a command and retries until its outcome is known or the timeout ends.
   *
   * Rejects with `RAFT_SESSION_EXPIRED` if it was not applied; with `RAFT_RESULT_NOT_KEPT` if it was applied but its
   * result was too large to cache; with `RAFT_OUTCOME_UNKNOWN` only on timeout, stop or expiry after an attempt that
   * may have succeeded; and with the definite errors of `Consensus.propose`.
   */
  propose(command: Command, options?: SessionCallOptions): Promise<Committed<Result>>;
  /** Waits for pending commands and closes the session. An unclosed session is eventually evicted. */
  close(options?: SessionCallOptions): Promise<void>;
}

/** Callers that wait for room in the window. */
const maxWaiters = 10_000;

function boundsOf<Command, Result>(
  ground: SessionDependencies<Command, Result>,
  options: SessionCallOptions,
): CallBounds {
  const timeoutMs = checkTimeout(options.timeoutMs) ?? ground.timeoutMs;
  return { deadlineMs: ground.clock.monotonicMs() + timeoutMs, signal: options.signal };
}

/** Opens a session. An attempt whose answer was lost may have opened another session, which expires unused. */
export async function openSession<Command, Result>(
  ground: SessionDependencies<Command, Result>,
  limits: SessionLimits,
  options: SessionCallOptions,
): Promise<Session<Command, Result>> {
  const { committed } = await untilAnswered(ground, () => ({ kind: "open", limits }), boundsOf(ground, options));
  return new ClientSession(ground, limits, committed.index);
}

class ClientSession<Command, Result> implements Session<Command, Result> {
  readonly id: LogIndex;
  readonly #ground: SessionDependencies<Command, Result>;
  readonly #limits: SessionLimits;
  #next = 1;
  /** Every sequence number up to this one is known here. */
  #acknowledged = 0;
  readonly #settled = new Set<number>();
  readonly #waiters = new Set<Settlement<number>>();
  #underWay = 0;
  readonly #idle = new Notifier();
  #closing: Promise<void> | undefined;
  #expired = false;

  constructor(ground: SessionDependencies<Command, Result>, limits: SessionLimits, id: LogIndex) {
    this.#ground = ground;
    this.#limits = limits;
    this.id = id;
  }

  get expired(): boolean {
    return this.#expired;
  }

  async propose(command: Command, options: SessionCallOptions = {}): Promise<Committed<Result>> {
    const bounds = boundsOf(this.#ground, options);
    const sequence = await this.#enter(bounds);
    const envelope = (): Envelope<Command> => ({
      kind: "command",
      session: this.id,
      sequence,
      acknowledged: this.#acknowledged,
      command,
    });
    try {
      return this.#told(sequence, await untilAnswered(this.#ground, envelope, bounds));
    } finally {
      this.#leave(sequence);
    }
  }

  get #hasRoom(): boolean {
    return this.#next <= this.#acknowledged + this.#limits.maxInFlight;
  }

  #take(): number {
    const sequence = this.#next;
    this.#next += 1;
    this.#underWay += 1;
    return sequence;
  }

  /** The next sequence number, once there is room for it in the window. */
  #enter(bounds: CallBounds): number | Promise<number> {
    if (this.#expired || this.#closing !== undefined) throw new RaftSessionExpiredError(this.id);
    if (bounds.signal?.aborted === true) throw bounds.signal.reason;
    if (this.#waiters.size === 0 && this.#hasRoom) return this.#take();
    if (this.#waiters.size >= maxWaiters) throw new RaftBackpressureError(`${maxWaiters} commands of a session`);
    const { clock } = this.#ground;
    return Settlement.run<number>(bounds.signal, (waiter) => {
      const late = (): void =>
        waiter.reject(new RaftBackpressureError(`${this.#limits.maxInFlight} commands of a session`));
      waiter.onSettled(clock.schedule(Math.max(0, bounds.deadlineMs - clock.monotonicMs()), late));
      this.#waiters.add(waiter);
      waiter.onSettled(() => this.#waiters.delete(waiter));
    });
  }

  #leave(sequence: number): void {
    this.#settled.add(sequence);
    while (this.#settled.delete(this.#acknowledged + 1)) this.#acknowledged += 1;
    this.#underWay -= 1;
    if (this.#expired) this.#refuseWaiters();
    for (const waiter of this.#waiters) {
      if (!this.#hasRoom) break;
      waiter.resolve(this.#take());
    }
    if (this.#underWay === 0) this.#idle.notify();
  }

  #refuseWaiters(): void {
    for (const waiter of this.#waiters) waiter.reject(new RaftSessionExpiredError(this.id));
  }

  #told(sequence: number, { committed, wasUnknown }: Settled<Result>): Committed<Result> {
    const answer = committed.result;
    switch (answer.kind) {
      case "result":
        return { index: committed.index, term: committed.term, result: answer.result };
      case "repeat":
        return this.#repeated(answer);
      case "done":
        throw new RaftOutcomeUnknownError("unexpected response from the leader");
      case "refused":
        if (answer.reason === "not-kept") throw new RaftResultNotKeptError(this.id, sequence);
        if (answer.reason === "expired") this.#expired = true;
        throw definiteUnless(
          wasUnknown,
          answer.reason === "expired"
            ? new RaftSessionExpiredError(this.id)
            : new RaftSessionSequenceError(this.id, sequence, "was acknowledged before"),
        );
    }
  }

  #repeated(answer: Extract<Answer<Result>, { readonly kind: "repeat" }>): Committed<Result> {
    const { index, term } = answer;
    try {
      return { index: index as LogIndex, term: term as Term, result: this.#ground.decodeResult(answer.result) };
    } catch (error) {
      throw new RaftOutcomeUnknownError("its result could not be decoded", error);
    }
  }

  close(options: SessionCallOptions = {}): Promise<void> {
    this.#closing ??= this.#close(options);
    return this.#closing;
  }

  async #close(options: SessionCallOptions): Promise<void> {
    const bounds = boundsOf(this.#ground, options);
    this.#refuseWaiters();
    const { clock } = this.#ground;
    const leftMs = Math.max(0, bounds.deadlineMs - clock.monotonicMs());
    // Pending commands may have later deadlines than this call.
    if (this.#underWay > 0) await waitAtMost(leftMs, this.#idle.next(), { clock, signal: bounds.signal });
    // An expired session counts as closed.
    await untilAnswered(this.#ground, () => ({ kind: "close", session: this.id }), bounds);
    this.#expired = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.close();
    } catch (error) {
      // The session expires by itself, and an error of the enclosing scope must not be replaced by this one.
      if (!isFabricError(error)) throw error;
    }
  }
}
