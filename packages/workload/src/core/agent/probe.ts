import type { Probe } from "../../types/container.ts";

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
