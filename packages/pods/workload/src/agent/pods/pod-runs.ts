import type { Clock, HeldPod, PodRuntime, RunSpec, RunStartOptions, RunStatus } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import type { PodMeter } from "../metrics/pod-meter.ts";

/** A pod that a runtime already held when the agent started. */
export interface RecoveredPod extends HeldPod {
  readonly runtime: PodRuntime;
}

/** Tracks the latest run of each program of a pod. Reports each exit exactly once, and only after its start has resolved. */
export class PodRuns {
  readonly #uid: string;
  readonly #clock: Clock;
  readonly #meter: PodMeter;
  readonly #onChange: (run: RunStatus, before: RunStatus) => void;
  readonly #latest = new Map<string, RunStatus>();
  readonly #runtimes = new Map<string, PodRuntime>();
  /** Exits that arrived before the runtime answered the start. */
  readonly #earlyExits = new Map<string, RunStatus>();
  readonly #starting = new Set<Promise<unknown>>();

  constructor(
    uid: string,
    recovered: readonly RecoveredPod[],
    clock: Clock,
    meter: PodMeter,
    onChange: (run: RunStatus, before: RunStatus) => void,
  ) {
    this.#uid = uid;
    this.#clock = clock;
    this.#meter = meter;
    this.#onChange = onChange;
    for (const { runtime, runs } of recovered) for (const run of runs) this.#track(runtime, run);
  }

  get latest(): ReadonlyMap<string, RunStatus> {
    return this.#latest;
  }

  runtimeOf(program: string): PodRuntime | undefined {
    return this.#runtimes.get(program);
  }

  running(): readonly RunStatus[] {
    return [...this.#latest.values()].filter(({ state }) => state === "running");
  }

  /** Resolves with a running status even if the program has already exited; the exit is reported in the next turn. */
  async start(runtime: PodRuntime, spec: RunSpec, options: RunStartOptions): Promise<RunStatus> {
    const starting = this.#meter.operation("start_container", runtime.start(this.#uid, spec, options));
    this.#starting.add(starting);
    try {
      const started = await starting;
      const run: RunStatus = { ...started, state: "running" };
      this.#track(runtime, run);
      const exit = started.state === "exited" ? started : this.#earlyExits.get(spec.name);
      if (exit?.run === run.run) this.#clock.nextTurn(() => this.observe(exit));
      return run;
    } finally {
      this.#starting.delete(starting);
      this.#earlyExits.delete(spec.name);
    }
  }

  /** Resolves once the starts in progress have ended. */
  async started(): Promise<void> {
    await Promise.allSettled(this.#starting);
  }

  /** Takes an exit or a notice from a runtime. */
  observe(run: RunStatus): void {
    const known = this.#latest.get(run.program);
    if (known?.run === run.run && known.state === "running") {
      this.#latest.set(run.program, run);
      this.#onChange(run, known);
    } else if (run.state === "exited" && this.#starting.size > 0) this.#earlyExits.set(run.program, run);
  }

  /** Stops every program, including those still starting. A later call can shorten the grace period. */
  async stopAll(graceMs: number): Promise<void> {
    const stopRunning = (): Promise<unknown> =>
      Promise.all(
        this.running().map(async ({ program }) => this.runtimeOf(program)?.stop(this.#uid, program, { graceMs })),
      );
    await Promise.all([
      stopRunning(),
      ...[...this.#starting].map((start) => start.then(stopRunning, ignore("its caller gets the error"))),
    ]);
  }

  #track(runtime: PodRuntime, run: RunStatus): void {
    this.#latest.set(run.program, run);
    this.#runtimes.set(run.program, runtime);
  }
}
