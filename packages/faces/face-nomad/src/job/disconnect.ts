// The `disconnect` block, and the three group settings that it replaced in Nomad 1.8.
import type { DisconnectStrategy, JobSpec, TaskGroup } from "./types.ts";

const reconcileOptions = ["best_score", "keep_original", "keep_replacement", "longest_running"];

/** What applies to a group, in whichever form it was written. A duration of 0 is not set. */
export function disconnectOf(
  group: TaskGroup | undefined,
): DisconnectStrategy & { readonly StopOnClientAfter: number } {
  const block = group?.Disconnect;
  return {
    LostAfter: group?.MaxClientDisconnect || (block?.LostAfter ?? 0),
    StopOnClientAfter: group?.StopAfterClientDisconnect || (block?.StopOnClientAfter ?? 0),
    Replace: group?.PreventRescheduleOnLost !== true && block?.Replace !== false,
    Reconcile: block?.Reconcile ?? "best_score",
  };
}

const canStopOnClient = ({ Type }: JobSpec): boolean => Type === "service" || Type === "batch";

/** The errors of the older settings, alone or beside the block. */
export function* olderDisconnectErrors(job: JobSpec, group: TaskGroup): Generator<string> {
  const lostAfter = group.MaxClientDisconnect ?? 0;
  const stopAfter = group.StopAfterClientDisconnect ?? 0;
  const { Disconnect: block, PreventRescheduleOnLost: isPrevented = false } = group;
  if (stopAfter > 0 && !canStopOnClient(job))
    yield "stop_after_client_disconnect can only be set in batch and service jobs";
  if (stopAfter < 0) yield "stop_after_client_disconnect must be a positive value";
  if (lostAfter < 0) yield "max_client_disconnect cannot be negative";
  if (lostAfter !== 0 && stopAfter !== 0)
    yield "Task group cannot be configured with both max_client_disconnect and stop_after_client_disconnect";
  if (lostAfter !== 0 && isPrevented && (group.ReschedulePolicy?.Attempts ?? 0) > 0)
    yield "max_client_disconnect and prevent_reschedule_on_lost cannot be enabled when reschedule.attempts > 0";
  if (block === null) return;
  if (lostAfter !== 0 && block.LostAfter > 0) yield "using both lost_after and max_client_disconnect is not allowed";
  if (stopAfter !== 0 && block.StopOnClientAfter !== null)
    yield "using both stop_after_client_disconnect and stop_on_client_after is not allowed";
  if (isPrevented) yield "using both prevent_reschedule_on_lost and replace is not allowed";
}

export function* disconnectErrors(job: JobSpec, group: TaskGroup): Generator<string> {
  if (group.Disconnect === null) return;
  const { LostAfter, StopOnClientAfter, Reconcile } = group.Disconnect;
  const effective = disconnectOf(group);
  if ((StopOnClientAfter ?? 0) < 0) yield "stop_after cannot be a negative duration";
  if (StopOnClientAfter !== null && !canStopOnClient(job))
    yield "stop_after can only be used with service or batch job types";
  if (LostAfter < 0) yield "lost_after cannot be a negative duration";
  if (effective.LostAfter !== 0 && (StopOnClientAfter !== null || effective.StopOnClientAfter !== 0))
    yield "Disconnect cannot be configured with both lost_after and stop_after";
  if (!reconcileOptions.includes(Reconcile)) yield `reconcile option is invalid: ${Reconcile}`;
}
