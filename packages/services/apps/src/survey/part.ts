import type { AppFault, AppProgram } from "@revoada/fabric";

/** Why a program has fewer ready pods than it should. */
export interface Trouble extends AppFault {
  /** `error`: something has failed. `slow`: a step that may take minutes, such as a pull. `wait`: one that should take seconds. */
  readonly type: "error" | "slow" | "wait";
  /** True if it fits on no machine, which the loss of any machine can cause. */
  readonly needsMachine?: boolean | undefined;
}

/** The crashes of a program so far. */
export interface Crashes {
  /** Rises with each one. */
  readonly count: number;
  /** How long the last run that crashed had lasted. */
  readonly ranMs?: number | undefined;
  readonly endedMs?: number | undefined;
  /** True if the last end was no failure. */
  readonly isExpected?: boolean | undefined;
  /** Such as `exits with 1`. */
  readonly how: string;
}

/** How a program fares, by what its face and its pods have stored. */
export interface Health {
  /** `impaired`: it serves, but a pod or a run fails. `unready`: no pod is ready. */
  readonly state: "ready" | "impaired" | "unready" | "stopped";
  /** Present if it is `impaired` or `unready`. */
  readonly trouble?: Trouble | undefined;
  /** True if it is `stopped` because it has done its work, as an init service does. */
  readonly isDone?: boolean | undefined;
  readonly crashes?: Crashes | undefined;
  /** Of a scheduled job whose last run has failed. */
  readonly failedRun?: { readonly atMs: number; readonly wasRetried: boolean; readonly how: string } | undefined;
  /** True while a scheduled job runs whose face has forgotten the run before. */
  readonly isUndecided?: boolean | undefined;
}

/** One program of an app. */
export interface Part extends Health {
  readonly id: string;
  readonly program: AppProgram;
  /** What messages call it. */
  readonly label: string;
  /** True for a job that runs once or by a schedule, which nobody visits. */
  readonly isJob: boolean;
  /** Infinity if its face does not say. */
  readonly createdMs: number;
  /** When one of its pods was last created, or asked to stop. */
  readonly changedMs: number;
  /** Those of its pods. */
  readonly labels: Readonly<Record<string, string>>;
  readonly nodes: readonly string[];
  readonly claims: readonly string[];
  readonly readyPods: readonly { readonly id: string; readonly node: string; readonly address: string }[];
}

/** When a pod of these programs was last created, or asked to stop. Jobs do not count. */
export function latestChangeMs(parts: readonly Part[]): number {
  return parts.reduce((latest, { changedMs, isJob }) => (isJob ? latest : Math.max(latest, changedMs)), 0);
}
