import type { Clock } from "@revoada/fabric";
import {
  afterProbe,
  demandsRestart,
  firstProbeState,
  maxEagerPauseMs,
  type ProbedContainer,
  type ProbeKind,
  type ProbeState,
  probeTimes,
} from "../../core/agent/probe.ts";
import type { Probe } from "../../types/container.ts";
import type { ActionResult } from "./container-actions.ts";

/** The probe results of a running container. */
export interface ContainerHealth {
  readonly isStarted: boolean;
  readonly isReady: boolean;
}

export interface ProbeListener {
  onHealth(health: ContainerHealth): void;
  onResult?(kind: ProbeKind, result: "successful" | "failed" | "unknown"): void;
  /** `isFatal`: the container has to be restarted. */
  onFailure(kind: ProbeKind, result: ActionResult, isFatal: boolean): void;
}

/** A container that is not ready yet is probed again after this delay, which doubles up to the probe's period. */
const firstEagerMs = 100;

/** Runs the probes of one run of a container. */
export class ContainerProbes implements Disposable {
  readonly #container: ProbedContainer;
  readonly #sinceMs: number;
  readonly #clock: Clock;
  readonly #run: (probe: Probe, timeoutMs: number) => Promise<ActionResult>;
  readonly #wasFrozen: (sinceMs: number) => boolean;
  readonly #listener: ProbeListener;
  readonly #timers = new Map<ProbeKind, () => void>();
  #health: ContainerHealth;
  readonly #stopped = new Set<ProbeKind>();

  /** `before`: the stored health of a container that kept running while the daemon restarted. */
  constructor(
    container: ProbedContainer,
    dependencies: {
      readonly clock: Clock;
      readonly run: (probe: Probe, timeoutMs: number) => Promise<ActionResult>;
      readonly wasFrozen?: (sinceMs: number) => boolean;
      readonly listener: ProbeListener;
    },
    before?: ContainerHealth,
  ) {
    this.#container = container;
    this.#clock = dependencies.clock;
    this.#sinceMs = dependencies.clock.monotonicMs();
    this.#run = dependencies.run;
    this.#wasFrozen = dependencies.wasFrozen ?? (() => false);
    this.#listener = dependencies.listener;
    const isStarted = container.startupProbe === undefined || before?.isStarted === true;
    const isReady = isStarted && (container.readinessProbe === undefined || before?.isReady === true);
    this.#health = { isStarted, isReady };
    if (isStarted) this.#watchStarted();
    else this.#begin("startup", container.startupProbe);
  }

  get health(): ContainerHealth {
    return this.#health;
  }

  [Symbol.dispose](): void {
    this.stop(["startup", "liveness", "readiness"]);
  }

  stop(kinds: readonly ProbeKind[]): void {
    for (const kind of kinds) {
      this.#stopped.add(kind);
      this.#timers.get(kind)?.();
    }
  }

  #watchStarted(): void {
    this.#begin("liveness", this.#container.livenessProbe);
    this.#begin("readiness", this.#container.readinessProbe);
  }

  #begin(kind: ProbeKind, probe: Probe | undefined): void {
    if (probe === undefined || this.#stopped.has(kind)) return;
    const isHealthy = kind === "readiness" ? this.#health.isReady : kind === "liveness";
    const state = { ...firstProbeState(kind), isHealthy };
    this.#wait(kind, probe, state, probeTimes(probe).delayMs, firstEagerMs, Number.NEGATIVE_INFINITY);
  }

  /**
   * `countedMs`: when a result was last counted. The extra probes during startup do not count towards
   * `failureThreshold`, and neither does a probe that the node could not run.
   */
  #wait(kind: ProbeKind, probe: Probe, state: ProbeState, delayMs: number, eagerMs: number, countedMs: number): void {
    const { periodMs, timeoutMs } = probeTimes(probe);
    const look = async (): Promise<void> => {
      const startedMs = this.#clock.monotonicMs();
      const result = this.#wasFrozen(startedMs) ? undefined : await this.#run(probe, timeoutMs);
      if (this.#stopped.has(kind)) return;
      if (result === undefined || this.#wasFrozen(startedMs))
        return this.#wait(kind, probe, state, periodMs, eagerMs, countedMs);
      const { isSuccess, isError = false } = result;
      const isEager = !isSuccess && !state.isHealthy && kind !== "liveness";
      const counts = !isEager || startedMs - countedMs >= periodMs;
      const next = counts && !isError ? afterProbe(probe, state, isSuccess) : state;
      if (counts) this.#listener.onResult?.(kind, isError ? "unknown" : isSuccess ? "successful" : "failed");
      if (counts && !isSuccess) this.#listener.onFailure(kind, result, demandsRestart(probe, kind, next));
      if (next.isHealthy !== state.isHealthy) this.#turn(kind, next.isHealthy);
      if (this.#stopped.has(kind) || (kind === "startup" && next.isHealthy)) return;
      const spentMs = this.#clock.monotonicMs() - startedMs;
      const limitMs = maxEagerPauseMs(probe, startedMs + spentMs - this.#sinceMs);
      const pauseMs = isEager ? Math.min(eagerMs, limitMs) : Math.max(0, periodMs - spentMs);
      this.#wait(kind, probe, next, pauseMs, 2 * eagerMs, counts ? startedMs : countedMs);
    };
    this.#timers.set(
      kind,
      this.#clock.schedule(delayMs, () => void look()),
    );
  }

  #turn(kind: ProbeKind, isHealthy: boolean): void {
    if (kind === "liveness") return;
    const { isStarted } = this.#health;
    this.#health =
      kind === "startup"
        ? { isStarted: isHealthy, isReady: isHealthy && this.#container.readinessProbe === undefined }
        : { isStarted, isReady: isHealthy };
    this.#listener.onHealth(this.#health);
    if (kind === "startup" && isHealthy) this.#watchStarted();
  }
}
