import type { RunRecord, StartRun, SupervisedRun } from "@revoada/workload/internal/testing";
import type { MachineClock } from "./machine-clock.ts";

/** How a simulated program exits. */
export interface ExitBehaviour {
  /** How long after SIGTERM it is gone; `Infinity` for one that ignores it. */
  readonly termMs: number;
  /** When it ends by itself; `Infinity` for never. */
  readonly endsAfterMs: number;
  /** Asked at that time. */
  readonly mayEnd: () => boolean;
}

export interface RunListener {
  readonly onExit: (record: RunRecord) => void;
  /** Called when a pause begins or ends. */
  readonly onNotice: (record: RunRecord) => void;
}

/** How long after SIGKILL the last process has gone. */
const killMs = 2;

/** A simulated run, which only starts, pauses and exits. */
export class SimulatedRun implements SupervisedRun {
  readonly spec: StartRun;
  readonly #clock: MachineClock;
  readonly #exitBehaviour: ExitBehaviour;
  readonly #listener: RunListener;
  readonly #waiting: (() => void)[] = [];
  #record: RunRecord;
  #killAtMs = Number.POSITIVE_INFINITY;
  #cause: RunRecord["cause"];

  constructor(spec: StartRun, clock: MachineClock, exitBehaviour: ExitBehaviour, listener: RunListener) {
    const { pod, program, run, logDirectory } = spec;
    this.spec = spec;
    this.#clock = clock;
    this.#exitBehaviour = exitBehaviour;
    this.#listener = listener;
    const startedMs = clock.wallMs();
    const process = { pid: 1, startTicks: "", groups: [], unenforced: [] };
    this.#record = { pod, program, run, state: "running", startedMs, logDirectory, ...process };
    clock.schedule(exitBehaviour.endsAfterMs, () => {
      if (exitBehaviour.mayEnd() && this.#record.isPaused !== true) this.#endIn(0, 1);
    });
  }

  get record(): RunRecord {
    return this.#record;
  }

  async begun(): Promise<void> {
    // Simulated programs need no setup.
  }

  stop(graceMs: number, _signal: string, cause: "stopped" | "session-ended" = "stopped"): Promise<void> {
    if (this.#record.state === "exited") return Promise.resolve();
    if (this.#record.isPaused === true) {
      this.#cause = "session-ended";
      this.#endIn(killMs, 137);
    }
    if (this.#cause === undefined && graceMs > 0) this.#endIn(this.#exitBehaviour.termMs, 0);
    this.#cause ??= cause;
    const killAtMs = this.#clock.monotonicMs() + graceMs;
    if (killAtMs < this.#killAtMs) {
      this.#killAtMs = killAtMs;
      this.#endIn(graceMs + killMs, 137);
    }
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  pause(): boolean {
    if (this.#record.isPaused !== true) this.#setPaused(true);
    return this.#record.isPaused === true;
  }

  resume(): void {
    if (this.#record.isPaused === true) this.#setPaused(false);
  }

  async input(): Promise<void> {
    // Simulated programs ignore their input.
  }

  #setPaused(isPaused: boolean): void {
    if (this.#record.state === "exited" || this.#cause !== undefined) return;
    const { isPaused: _before, ...record } = this.#record;
    this.#record = isPaused ? { ...record, isPaused } : record;
    this.#listener.onNotice(this.#record);
  }

  #endIn(delayMs: number, exitCode: number): void {
    this.#clock.schedule(delayMs, () => {
      if (this.#record.state === "exited") return;
      const cause = this.#cause === undefined ? {} : { cause: this.#cause };
      const { isPaused: _isPaused, ...record } = this.#record;
      this.#record = { ...record, state: "exited", finishedMs: this.#clock.wallMs(), exitCode, ...cause };
      this.#listener.onExit(this.#record);
      for (const resolve of this.#waiting) resolve();
    });
  }
}
