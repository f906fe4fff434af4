/** Takes a run through its steps, on the leader. */
import { isDefect } from "@revoada/fabric/unstable/failures";
import { messageOf, sleep } from "@revoada/fabric/util";
import { advance, isRunning, mayHaveCordon, presentName, type Result, type Run, type Step } from "./core/run.ts";
import type { Mirror } from "./mirror.ts";
import type { Moves } from "./moves/moves.ts";
import type { PlanHost } from "./plan.ts";
import { attemptStep } from "./steps.ts";
import { Store, type Stored } from "./store.ts";
import { releaseTurn } from "./turn.ts";

/** The pause between two attempts. Each check runs `what-if`, and a stopped run may wait for days. */
const pausesMs: Partial<Record<Step, number>> = { check: 5_000, confirm: 5_000, await: 5_000 };
const defaultPauseMs = 500;
/** An attempt has at least this long, so that a step which is late still finds its cause. */
const minAttemptMs = 30_000;
const reportMs = 250;

const isSameStep = (one: Run | undefined, other: Run): one is Run => one?.id === other.id && one.step === other.step;

export class Driver {
  readonly #host: PlanHost;
  readonly #moves: Moves;
  readonly #mirror: Mirror;
  readonly #store: Store;
  /** The run in the step that this leader last attempted, and when it first saw that step. */
  #last: { readonly run: Run; readonly seenMs: number } | undefined;

  /** The host's signal aborts when the node no longer leads. */
  constructor(host: PlanHost, moves: Moves, mirror: Mirror) {
    this.#host = host;
    this.#moves = moves;
    this.#mirror = mirror;
    this.#store = new Store(host);
  }

  /** Resolves once no run has anything left to do. */
  async drive(): Promise<void> {
    for (;;) {
      // A new leader's replica may be behind, and a step that is repeated after the next one would not be undone.
      const stored = await this.#store.read();
      await this.#undoReplaced(stored.run);
      if (stored.run === undefined || !isRunning(stored.run)) await releaseTurn(this.#host);
      if (stored.run === undefined || stored.run.step === "over") return;
      await this.#attempt(stored, stored.run);
      this.#host.signal.throwIfAborted();
    }
  }

  /** A restore replaces the run that was under way, and with it the knowledge of its cordon. */
  async #undoReplaced(present: Run | undefined): Promise<void> {
    const run = this.#last?.run;
    if (run === undefined || run.id === present?.id) return;
    const options = { signal: this.#host.signal, report: () => undefined };
    if (mayHaveCordon(run)) await this.#moves.admit(presentName(run), run.before ?? null, options);
    this.#last = undefined;
  }

  /** The wall clock covers changes of the leader and times without one. The monotonic one covers a clock that was set back. */
  #remainingMs(run: Run): number {
    const { clock } = this.#host;
    const seenMs = this.#last !== undefined && isSameStep(this.#last.run, run) ? this.#last.seenMs : clock.monotonicMs();
    this.#last = { run, seenMs };
    return run.timeoutMs - Math.max(clock.wallMs() - run.stepMs, clock.monotonicMs() - seenMs);
  }

  async #attempt(stored: Stored, run: Run): Promise<void> {
    const { clock } = this.#host;
    const end = new AbortController();
    const signal = AbortSignal.any([end.signal, this.#host.signal]);
    const isOutdated = (): boolean => this.#mirror.state.revision > stored.revision && !isSameStep(this.#mirror.state.run, run);
    const abortIfOutdated = async (): Promise<void> => {
      while (!signal.aborted && !isOutdated()) await this.#mirror.changed.next(signal);
      end.abort();
    };
    void abortIfOutdated();
    try {
      const isLate = this.#remainingMs(run) <= 0;
      const result = await this.#perform(stored, run, signal, isLate);
      if (signal.aborted) return;
      // The reason of a timeout comes from an attempt that knows of it.
      await this.#record(run, result, result.type === "waiting" ? isLate : this.#remainingMs(run) <= 0);
      if (result.type === "waiting") await sleep(pausesMs[run.step] ?? defaultPauseMs, { clock, signal });
    } finally {
      end.abort();
    }
  }

  async #perform({ window }: Stored, run: Run, outer: AbortSignal, isLate: boolean): Promise<Result> {
    const { clock, logger } = this.#host;
    const end = new AbortController();
    const signal = AbortSignal.any([outer, end.signal]);
    const isBlocking = run.step === "vacate" && !isLate;
    const cancelTimer = clock.schedule(Math.max(this.#remainingMs(run), isBlocking ? 0 : minAttemptMs), () => end.abort());
    const progress: { line?: string } = {};
    const reporting = this.#keepReporting(run, progress, signal);
    try {
      const report = (line: string): void => void (progress.line = line);
      const host = { ...this.#host, signal };
      return await attemptStep({ host, moves: this.#moves, run, window, isLate, signal, report });
    } catch (error) {
      if (signal.aborted) return { type: "waiting", reason: progress.line ?? run.doing ?? "the step did not end in time" };
      const reason = messageOf(error);
      if (isDefect(error) || reason !== run.doing) logger.warn("a step of the reboots failed; retrying", { step: run.step, error });
      return { type: "waiting", reason };
    } finally {
      cancelTimer();
      end.abort();
      await reporting;
    }
  }

  /** Stores what a long step says, a few times a second at most. */
  async #keepReporting(run: Run, progress: { readonly line?: string }, signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#host;
    for (let stored: string | undefined; !signal.aborted; await sleep(reportMs, { clock, signal })) {
      const { line } = progress;
      if (line === undefined || line === stored) continue;
      stored = line;
      await this.#record(run, { type: "waiting", reason: line }, false).catch((error: unknown) =>
        logger.debug("failed to store the progress of the reboots", { error }),
      );
    }
  }

  /** Does nothing if the run has been cancelled meanwhile, or another leader has gone on. */
  async #record(attempted: Run, result: Result, isLate: boolean): Promise<void> {
    const { clock, logger } = this.#host;
    const { run } = await this.#store.update((state) => {
      if (!isSameStep(state.run, attempted)) return state;
      return { ...state, run: advance(state.run, result, { nowMs: Math.round(clock.wallMs()), isLate }) };
    });
    const known = attempted.log.at(-1)?.number ?? 0;
    if (run?.id !== attempted.id || run.step === attempted.step && result.type === "waiting") return;
    for (const { number, text } of run.log) if (number > known) logger.info("the reboots went on", { run: run.id, step: text });
  }
}
