import type { RunStatus } from "@revoada/fabric";
import type { Container } from "../../types/container.ts";
import type { PodSpec } from "../../types/pod.ts";

/** A run with an optional reason from the agent, such as a failed start. */
export interface ObservedRun extends RunStatus {
  readonly reason?: string;
}

/** The state of a container on this node. */
export interface ContainerProgress {
  /** The newest run; absent before the first one. */
  readonly run?: ObservedRun;
  /** The run before it. */
  readonly previous?: ObservedRun;
  /** Its startup probe has passed, or it has none. */
  readonly isStarted: boolean;
  readonly isReady: boolean;
  /** The postStart hook of the newest run has not returned. */
  readonly isInPostStart?: boolean;
  /** The current back-off. `notBeforeMs` is its end, on the monotonic clock. */
  readonly pauseMs?: number;
  readonly notBeforeMs: number;
  /** How many runs have failed by themselves since the agent started. */
  readonly failures?: number;
  /** Why it could not be started. */
  readonly obstacle?: { readonly reason: string; readonly message: string };
}

/** A probe does not wake its pod. */
const readinessPollMs = 500;

/** The state before the first run. */
export const noProgress: ContainerProgress = { isStarted: false, isReady: false, notBeforeMs: 0 };

/** The next steps for a pod. */
export interface PodPlan {
  /** Containers to start, all at once. */
  readonly start: readonly string[];
  /** When the earliest back-off ends. */
  readonly wakeAtMs: number;
  /** True once every init container has completed. */
  readonly isInitialized: boolean;
  /** The final phase, once no container will run again. Sidecars must then be stopped. */
  readonly outcome?: "Succeeded" | "Failed";
}

/** An init container that runs beside the others. */
export function isSidecar({ restartPolicy }: Container): boolean {
  return restartPolicy === "Always";
}

/** Applies the restart rules and the restart policy to a run that has exited. */
export function runsAgain(container: Container, spec: PodSpec, { exitCode = 1, cause }: RunStatus): boolean {
  const rule = container.restartPolicyRules?.find(
    ({ exitCodes }) => exitCodes && (exitCodes.values ?? []).includes(exitCode) === (exitCodes.operator === "In"),
  );
  if (rule?.action === "Restart") return true;
  const policy = container.restartPolicy ?? spec.restartPolicy ?? "Always";
  // A program that was stopped, as after a failed probe, has not finished its work even if it exits with 0.
  const hasFailed = exitCode !== 0 || cause === "stopped" || cause === "session-ended";
  return policy === "Always" || (policy === "OnFailure" && hasFailed);
}

/** The final phase; undefined while a container runs or will restart. */
function outcomeOf(
  spec: PodSpec,
  progress: (container: string) => ContainerProgress,
): "Succeeded" | "Failed" | undefined {
  const codes: number[] = [];
  for (const container of spec.containers) {
    const { run } = progress(container.name);
    if (run?.state !== "exited" || runsAgain(container, spec, run)) return undefined;
    codes.push(run.exitCode ?? 1);
  }
  return codes.every((code) => code === 0) ? "Succeeded" : "Failed";
}

/**
 * Decides what to start, as kubelet does: init containers one after the other, then all others. A reboot undoes the work of
 * init containers, so runs for which `isBeforeBoot` holds do not count as initialization.
 */
export function planPod(
  spec: PodSpec,
  progress: (container: string) => ContainerProgress,
  monotonicMs: number,
  isBeforeBoot: (run: RunStatus) => boolean = () => false,
  awaited: (container: Container) => readonly string[] = () => [],
): PodPlan {
  const start: string[] = [];
  let wakeAtMs = Number.POSITIVE_INFINITY;
  const offer = (container: Container): void => {
    const { name } = container;
    const { notBeforeMs } = progress(name);
    if (awaited(container).some((other) => !progress(other).isReady))
      wakeAtMs = Math.min(wakeAtMs, monotonicMs + readinessPollMs);
    else if (notBeforeMs <= monotonicMs) start.push(name);
    else wakeAtMs = Math.min(wakeAtMs, notBeforeMs);
  };
  // Sidecars do not keep a pod alive, and are not started again once it is over.
  const outcome = outcomeOf(spec, progress);
  if (outcome !== undefined) return { start, wakeAtMs, isInitialized: true, outcome };
  for (const container of spec.ephemeralContainers ?? [])
    if (progress(container.name).run === undefined) offer(container);
  const isOfThisBoot = (run: RunStatus | undefined): boolean => run !== undefined && !isBeforeBoot(run);
  // After the first regular container has started, init containers are not rerun and an exited sidecar blocks nothing.
  const hasBegun = spec.containers.some(({ name }) => isOfThisBoot(progress(name).run));
  for (const container of spec.initContainers ?? []) {
    const { run, isStarted } = progress(container.name);
    if (isSidecar(container)) {
      if (run?.state !== "running") offer(container);
      if (!isStarted && !hasBegun) return { start, wakeAtMs, isInitialized: false };
      continue;
    }
    if (hasBegun) continue;
    if (run?.state === "exited" && run.exitCode === 0 && isOfThisBoot(run)) continue;
    if (run?.state === "exited" && run.exitCode !== 0 && !runsAgain(container, spec, run))
      return { start, wakeAtMs, isInitialized: false, outcome: "Failed" };
    if (run?.state !== "running") offer(container);
    return { start, wakeAtMs, isInitialized: false };
  }
  // A postStart hook delays the first start of later containers. Service meshes rely on this to start their proxy first.
  let isHeld = false;
  for (const container of spec.containers) {
    const { run, isInPostStart = false } = progress(container.name);
    if (run === undefined ? !isHeld : run.state === "exited" && runsAgain(container, spec, run)) offer(container);
    if (container.lifecycle?.postStart !== undefined)
      isHeld ||= run === undefined ? start.includes(container.name) : run.state === "running" && isInPostStart;
  }
  return { start, wakeAtMs, isInitialized: true };
}
