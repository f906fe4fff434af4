/** Applies Docker's restart policy to the only container of a pod. */
import type { RunStatus } from "@revoada/fabric";
import { maxRetriesOf } from "../../contract/endings.ts";
import { inheritedPins } from "../../contract/image-pins.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import { type BackOffLimits, defaultBackOff } from "./back-off.ts";
import type { ContainerProgress, ObservedRun } from "./pod-plan.ts";

/** Signals give the codes from here, and containerd gives 255 to a container that it has lost. */
const firstKilledCode = 128;
/** A program that gives up waiting for its database does so within this time. */
const startupMs = 120_000;

export function mayEnd(pod: Pod): boolean {
  return maxRetriesOf(pod) !== undefined && pod.spec.containers.length === 1;
}

/** False if the node has stopped the run, lost it, or failed to start it. */
export function isOwnExit({ cause, reason, isLost = false }: ObservedRun): boolean {
  return reason === undefined && !isLost && (cause === undefined || cause === "out-of-memory");
}

export function durationMsOf({ startedMs, finishedMs = startedMs }: RunStatus): number {
  return finishedMs - startedMs;
}

/** True for a failure soon after a start that nobody has asked for, as after a failover or a reboot: what the program needs may not be back yet. */
function isFailedComeback(pod: Pod, run: RunStatus, failures: number): boolean {
  const pins = inheritedPins(pod);
  const replacesDisrupted = pins !== undefined && pins.wasAsked !== true;
  const wasInterrupted = run.run + 1 > failures;
  return (replacesDisrupted || wasInterrupted) && durationMsOf(run) < startupMs;
}

/** True if the container has exited by itself, and is not to be started again. */
export function hasEnded(
  pod: Pod,
  { run, pauseMs, failures = 0 }: ContainerProgress,
  isBeforeBoot: (run: RunStatus) => boolean,
  backOff: BackOffLimits = defaultBackOff,
): boolean {
  if (!mayEnd(pod) || run?.state !== "exited") return false;
  if (isPodFinished(pod)) return true;
  const { exitCode = 1 } = run;
  // While the agent was away, the watchdog or a shutdown may have ended the run. A server must not stay down for that.
  const wasSeen = pauseMs !== undefined;
  if (!isOwnExit(run) || (!wasSeen && (isBeforeBoot(run) || exitCode >= firstKilledCode))) return false;
  if (exitCode === 0) return true;
  const count = Math.max(failures, 1);
  if (isFailedComeback(pod, run, count) && (pauseMs ?? 0) < backOff.lastMs) return false;
  return count > (maxRetriesOf(pod) ?? Infinity);
}
