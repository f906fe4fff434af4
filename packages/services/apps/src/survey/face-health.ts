/** How a systemd unit, a supervisor process or a Nomad job fares. */
import { at, listAt, numberAt, type Program, textAt } from "@revoada/workload/internal/objects";
import type { Health, Trouble } from "./part.ts";
import { placementTrouble, worstOf } from "./pod-trouble.ts";
import { activeOf, error, isReady, lostTrouble, type Pod, type Subject } from "./subject.ts";

/** What holds up the pod of another face, if not its program. */
function obstacleOf({ label, pods }: Subject): Trouble | undefined {
  return worstOf(activeOf(pods).map((pod) => lostTrouble(pod, label) ?? placementTrouble(pod.value, label)));
}

function unit(subject: Subject, { state, tone, why, restarts = 0 }: Program): Health {
  const { label, object } = subject;
  const obstacle = obstacleOf(subject);
  const result = textAt(object, "status", "record", "state", "result");
  const isRestarting = state.includes("auto-restart");
  const crashes = { count: restarts, how: "fails", isExpected: isRestarting ? result === "success" : undefined };
  if (tone === "idle") return { state: "stopped", crashes };
  if (obstacle !== undefined) return { state: "unready", trouble: obstacle, crashes };
  if (tone === "bad" || (isRestarting && result !== "success"))
    return { state: "unready", trouble: error(`${label} fails${result === "" ? "" : ` (${result})`}`), crashes };
  // A one-shot unit is activating for as long as it works, and every other start has a timeout.
  const isHeldUp = why !== undefined && !why.startsWith("result:");
  return isHeldUp
    ? { state: "unready", trouble: { type: "wait", link: "pod", message: `${label} waits: ${why}` }, crashes }
    : { state: "ready", crashes };
}

function timed(subject: Subject, { tone }: Program): Health {
  const obstacle = obstacleOf(subject);
  if (obstacle !== undefined) return { state: "impaired", trouble: { ...obstacle, link: "job" } };
  // A unit has no later run to compare with until its timer fires, so one failure counts.
  const failedRun = tone === "bad" ? { atMs: 0, wasRetried: true, how: "fails" } : undefined;
  return { state: "ready", failedRun, isUndecided: tone === "warning" };
}

function supervised(subject: Subject, { state, tone, why }: Program): Health {
  const { label, object } = subject;
  const transitions = listAt(object, "status", "report", "transitions");
  const isCrash = (one: unknown): boolean =>
    at(one, "to") === "BACKOFF" || textAt(one, "details").startsWith("expected:0");
  const status = numberAt(object, "status", "report", "exitStatus") ?? 0;
  const how = status > 0 ? `exits with ${status}` : "exits";
  const crashes = { count: numberAt(transitions.findLast(isCrash), "sequence") ?? 0, how };
  const hasCrashed = state === "BACKOFF" || (state === "EXITED" && isCrash(transitions.at(-1)));
  if (tone === "idle" && !hasCrashed) return { state: "stopped", crashes };
  const failure = tone === "bad" || hasCrashed ? error(why ? `${label} fails: ${why}` : `${label} ${how}`) : undefined;
  const trouble = obstacleOf(subject) ?? failure;
  if (trouble !== undefined) return { state: "unready", trouble, crashes };
  return state === "STARTING"
    ? { state: "unready", trouble: { type: "slow", link: "pod", message: `${label} has not started yet` }, crashes }
    : { state: "ready", crashes };
}

function nomadJob(subject: Subject, { tone, wanted, why }: Program): Health {
  const { label, pods } = subject;
  if (wanted === 0 && tone !== "bad") return { state: "stopped" };
  // An allocation that has failed is replaced, and its restarts go with it.
  const count = pods.reduce((sum, { row }) => sum + row.restarts + Number(row.tone === "bad"), 0);
  const crashes = { count, how: "fails" };
  const isFailing = ({ row }: Pod): boolean => row.tone === "bad" || (row.why !== undefined && row.restarts > 0);
  const refusal = why ? { ...error(`${label} cannot start: ${why}`), needsMachine: tone !== "bad" } : undefined;
  const failure = tone === "bad" || pods.some(isFailing) ? error(`${label} has a task that fails`) : undefined;
  const ready = activeOf(pods).filter(isReady).length;
  if (ready > 0) {
    const trouble = refusal ?? (ready < (wanted ?? 0) ? failure : undefined);
    return { state: trouble === undefined ? "ready" : "impaired", trouble, crashes };
  }
  const trouble = obstacleOf(subject) ?? refusal ?? failure;
  return {
    state: "unready",
    trouble: trouble ?? { type: "slow", link: "pod", message: `${label} has not started yet` },
    crashes,
  };
}

function periodic({ label, launches }: Subject, { state }: Program): Health {
  if (state === "dead") return { state: "stopped" };
  const launchedMs = ({ name }: Program): number => 1000 * Number(name.split("-").at(-1));
  const newest = launches.toSorted((one, other) => launchedMs(other) - launchedMs(one));
  const why = newest[0]?.why;
  const trouble: Trouble | undefined = why
    ? { type: "wait", link: "job", message: `${label} cannot start: ${why}`, needsMachine: true }
    : undefined;
  const last = newest.find((one) => one.state === "dead");
  // Nomad restarts and reschedules a task before its job ends.
  const failedRun = last?.tone === "bad" ? { atMs: launchedMs(last), wasRetried: true, how: "fails" } : undefined;
  return { state: trouble === undefined ? "ready" : "impaired", trouble, failedRun };
}

/** Undefined for a program of Kubernetes. */
export function faceHealthOf(subject: Subject): Health | undefined {
  const { row, hasTimer, launches } = subject;
  if (row?.face === "systemd") return (hasTimer ? timed : unit)(subject, row);
  if (row?.face === "supervisor") return supervised(subject, row);
  return row?.face === "nomad" ? (launches.length > 0 ? periodic : nomadJob)(subject, row) : undefined;
}
