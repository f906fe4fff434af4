import type { HealthTimings } from "../../contract/docker-options.ts";
import type { Container, Probe } from "../../types/container.ts";

/** A probe that may have the start period of a Docker health check. */
export type TimedProbe = Probe & HealthTimings;

export type ProbedContainer = Container & { readonly readinessProbe?: TimedProbe };

export type ProbeKind = "startup" | "liveness" | "readiness";

/** The state of one probe during one run. */
export interface ProbeState {
  readonly isHealthy: boolean;
  /** The number of consecutive equal results. */
  readonly streak: number;
  readonly lastResult?: boolean;
}

/** Before the first result a container is alive, but neither started nor ready. */
export function firstProbeState(kind: ProbeKind): ProbeState {
  return { isHealthy: kind === "liveness", streak: 0 };
}

/** Applies one result. The state flips after `successThreshold` or `failureThreshold` consecutive results. */
export function afterProbe(probe: Probe, state: ProbeState, isSuccess: boolean): ProbeState {
  const streak = state.lastResult === isSuccess ? state.streak + 1 : 1;
  const threshold = isSuccess ? (probe.successThreshold ?? 1) : (probe.failureThreshold ?? 3);
  return { isHealthy: streak >= threshold ? isSuccess : state.isHealthy, streak, lastResult: isSuccess };
}

/** True once a startup or liveness probe has reached its failure threshold. */
export function demandsRestart(probe: Probe, kind: ProbeKind, state: ProbeState): boolean {
  return kind !== "readiness" && state.lastResult === false && state.streak >= (probe.failureThreshold ?? 3);
}

/** A probe's timing in milliseconds, with the API's defaults. */
export function probeTimes(probe: Probe): {
  readonly delayMs: number;
  readonly periodMs: number;
  readonly timeoutMs: number;
} {
  const { initialDelaySeconds = 0, periodSeconds = 10, timeoutSeconds = 1 } = probe;
  return {
    delayMs: initialDelaySeconds * 1000,
    periodMs: Math.max(1, periodSeconds) * 1000,
    timeoutMs: timeoutSeconds * 1000,
  };
}

/** The longest pause between the probes of a container that is not ready, `runningMs` after its start. */
export function maxEagerPauseMs(probe: TimedProbe, runningMs: number): number {
  const { startPeriodSeconds = 0, startIntervalSeconds = 5 } = probe;
  const leftMs = startPeriodSeconds * 1000 - runningMs;
  return Math.min(probeTimes(probe).periodMs, leftMs > 0 ? Math.min(startIntervalSeconds * 1000, leftMs) : Infinity);
}
