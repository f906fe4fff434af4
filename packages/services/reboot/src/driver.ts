/** Takes a run through its steps, on the leader. */
import type { ServiceHost } from "@revoada/fabric";
import { messageOf, sleep } from "@revoada/utils";
import { advance, isRunning, mayHaveCordon, type Result, type Run, type Step, withProgress } from "./core/run.ts";
import type { Mirror } from "./mirror.ts";
import type { Moves } from "./moves/moves.ts";
import { attemptStep } from "./steps.ts";
import { Store, type Stored } from "./store.ts";
import { releaseTurn } from "./turn.ts";

/** The pause between two attempts. Each check runs `what-if`, and a stopped run may wait for days. */
const pausesMs: Partial<Record<Step, number>> = { check: 5_000, vacate: 5_000, confirm: 5_000, await: 5_000 };
const defaultPauseMs = 500;
/** An attempt has at least this long, so that a step which is late still finds its cause. */
const minAttemptMs = 30_000;

const isSameStep = (one: Run | undefined, other: Run): one is Run => one?.id === other.id && one.step === other.step;

export class Driver {
  readonly #host: ServiceHost;
  readonly #moves: Moves;
  readonly #mirror: Mirror;
  readonly #store: Store;
  /** The run in the step that this leader last attempted, and when it first saw that step. */
  #last: { readonly run: Run; readonly seenMs: number } | undefined;

  /** The host's signal aborts when the node no longer leads. */
  constructor(host: ServiceHost, moves: Moves, mirror: Mirror) {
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
    if (mayHaveCordon(run)) await this.#moves.undo(options);
    this.#last = undefined;
  }

  /** The wall clock covers changes of the leader and times without one. The monotonic one covers a clock that was set back. */
  #remainingMs(run: Run): number {
    const { clock } = this.#host;
    const seenMs =
      this.#last !== undefined && isSameStep(this.#last.run, run) ? this.#last.seenMs : clock.monotonicMs();
    this.#last = { run, seenMs };
    return run.timeoutMs - Math.max(clock.wallMs() - run.stepMs, clock.monotonicMs() - seenMs);
  }

  async #attempt(stored: Stored, run: Run): Promise<void> {
    const { clock } = this.#host;
    const end = new AbortController();
    const signal = AbortSignal.any([end.signal, this.#host.signal]);
    const isOutdated = (): boolean =>
      this.#mirror.state.revision > stored.revision && !isSameStep(this.#mirror.state.run, run);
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
      const hasTimedOut = result.type === "waiting" ? isLate : this.#remainingMs(run) <= 0;
      await this.#change(run, (now, nowMs) => advance(now, result, { nowMs, isLate: hasTimedOut }));
      if (result.type === "waiting") await sleep(pausesMs[run.step] ?? defaultPauseMs, { clock, signal });
    } finally {
      end.abort();
    }
  }

  async #perform({ window }: Stored, run: Run, outer: AbortSignal, isLate: boolean): Promise<Result> {
    const { clock, logger } = this.#host;
    const end = new AbortController();
    const signal = AbortSignal.any([outer, end.signal]);
    const limitMs = Math.max(this.#remainingMs(run), run.step === "vacate" ? 0 : minAttemptMs);
    const cancelTimer = clock.schedule(limitMs, () => end.abort());
    const progress: { last?: string | undefined; stored: Promise<void> } = {
      last: run.doing,
      stored: Promise.resolve(),
    };
    const report = (line: string): void => {
      if (line === progress.last) return;
      progress.last = line;
      progress.stored = progress.stored
        .then(() => this.#change(run, (now, nowMs) => withProgress(now, line, nowMs)))
        .catch((error: unknown) => logger.debug("failed to store the progress of the reboots", { error }));
    };
    try {
      const host = { ...this.#host, signal };
      return await attemptStep({ host, moves: this.#moves, run, window, isLate, signal, report });
    } catch (error) {
      if (signal.aborted) return { type: "waiting", reason: progress.last ?? "the step has not ended in time" };
      const reason = messageOf(error);
      if (reason !== run.doing) logger.warn("a step of the reboots failed; retrying", { step: run.step, error });
      return { type: "waiting", reason };
    } finally {
      cancelTimer();
      end.abort();
      await progress.stored;
    }
  }

  /** Does nothing if the run has been cancelled meanwhile, or another leader has gone on. */
  async #change(attempted: Run, change: (run: Run, nowMs: number) => Run): Promise<void> {
    const { clock, logger } = this.#host;
    let added: Run["log"] = [];
    await this.#store.update((state) => {
      added = [];
      if (!isSameStep(state.run, attempted)) return state;
      const known = state.run.log.at(-1)?.number ?? 0;
      const run = change(state.run, Math.round(clock.wallMs()));
      added = run.log.filter(({ number }) => number > known);
      return { ...state, run };
    });
    for (const { text } of added) logger.info("the reboots went on", { run: attempted.id, step: text.trim() });
  }
}
