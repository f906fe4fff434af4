/** Applies Docker's restart policy to the only container of a pod. */
import type { RunStatus } from "@revoada/fabric";
import { maxRetriesOf } from "../../contract/endings.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import type { Pod } from "../../types/pod.ts";
import type { ContainerProgress, ObservedRun } from "./pod-plan.ts";

/** Signals give the codes from here, and containerd gives 255 to a container that it has lost. */
const firstKilledCode = 128;

export function mayEnd(pod: Pod): boolean {
  return maxRetriesOf(pod) !== undefined && pod.spec.containers.length === 1;
}

/** False if the node has stopped the run, lost it, or failed to start it. */
export function isOwnExit({ cause, reason }: ObservedRun): boolean {
  return reason === undefined && (cause === undefined || cause === "out-of-memory");
}

/** True if the container has exited by itself, and is not to be started again. */
export function hasEnded(
  pod: Pod,
  { run, pauseMs, failures = 0 }: ContainerProgress,
  isBeforeBoot: (run: RunStatus) => boolean,
): boolean {
  if (!mayEnd(pod) || run?.state !== "exited") return false;
  if (isPodFinished(pod)) return true;
  const { exitCode = 1 } = run;
  // While the agent was away, the watchdog or a shutdown may have ended the run. A server must not stay down for that.
  const wasSeen = pauseMs !== undefined;
  if (!isOwnExit(run) || (!wasSeen && (isBeforeBoot(run) || exitCode >= firstKilledCode))) return false;
  return exitCode === 0 || Math.max(failures, 1) > (maxRetriesOf(pod) ?? Infinity);
}
