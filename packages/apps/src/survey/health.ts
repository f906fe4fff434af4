/** How a program fares, for each kind of program. */
import {
  at,
  conditionIn,
  type Instance,
  listAt,
  numberAt,
  type Program,
  textAt,
} from "@revoada/workload/unstable/programs";
import type { Health, Trouble } from "./part.ts";
import { crashesOf, failureOf, placementTrouble, podTrouble, worstOf } from "./pod-trouble.ts";

export interface Pod {
  readonly row: Instance;
  readonly value: unknown;
  /** True if its machine does not answer. Nobody updates its status then. */
  readonly isLost: boolean;
}

/** What is stored about one program. */
export interface Subject {
  /** Undefined for pods that no known kind of object controls. */
  readonly row: Program | undefined;
  readonly object: unknown;
  readonly label: string;
  readonly pods: readonly Pod[];
  /** Those of a CronJob. */
  readonly jobs: readonly unknown[];
  /** The children of a periodic Nomad job. */
  readonly launches: readonly Program[];
}

export function isReady({ row, isLost }: Pod): boolean {
  // A Nomad allocation keeps running while its task waits for a restart.
  return row.tone === "good" && !isLost && !(row.program.face === "nomad" && row.why !== undefined);
}

function error(message: string): Trouble {
  return { type: "error", link: "pod", message };
}

function lostTrouble({ row: { node }, isLost }: Pod, label: string): Trouble | undefined {
  return isLost ? { ...error(`${label} is on ${node}, which does not answer`), cause: `node/${node}` } : undefined;
}

const activeOf = (pods: readonly Pod[]): readonly Pod[] => pods.filter(({ row }) => !row.isFinished);

function replicated({ row, label, pods }: Subject): Health {
  if (row?.wanted === 0) return { state: "stopped" };
  const active = activeOf(pods);
  const crashes = crashesOf(active.map(({ value }) => value));
  const stalled = row?.why ? error(`${label} cannot start a new pod: ${row.why}`) : undefined;
  const troubles = active.filter((pod) => !isReady(pod) && !pod.isLost).map(({ value }) => podTrouble(value, label));
  if (active.some(isReady)) {
    const trouble = worstOf(troubles.filter(({ type }) => type !== "slow")) ?? stalled;
    return { state: trouble === undefined ? "ready" : "impaired", trouble, crashes };
  }
  // A replacement says more than the pod that it replaces.
  const trouble = worstOf(troubles) ?? worstOf(active.map((pod) => lostTrouble(pod, label))) ?? stalled;
  return {
    state: "unready",
    trouble: trouble ?? { type: "wait", link: "pod", message: `${label} has no pod` },
    crashes,
  };
}

/** A run that fails now and then is retried, so only one that cannot go on counts. */
function stuckRun({ label, pods }: Subject): Trouble | undefined {
  const troubles = activeOf(pods).map((pod) => lostTrouble(pod, label) ?? podTrouble(pod.value, label));
  const found = worstOf(troubles.filter(({ type, needsMachine }) => type === "error" || needsMachine === true));
  return found && { ...found, link: "job" };
}

function howFailed({ pods }: Subject, job: unknown): string {
  if (textAt(conditionIn(job, "Failed", "True"), "reason") === "DeadlineExceeded") return "exceeds its deadline";
  const newest = pods.toSorted((one, other) => other.row.createdMs - one.row.createdMs);
  return newest.map(({ value }) => failureOf(value)).find(Boolean) ?? "fails";
}

function scheduled(subject: Subject): Health {
  const { object, jobs } = subject;
  if (at(object, "spec", "suspend") === true) return { state: "stopped" };
  const timeOf = (value: unknown, ...path: readonly string[]): number => Date.parse(textAt(value, ...path)) || 0;
  const createdMs = (job: unknown): number => timeOf(job, "metadata", "creationTimestamp");
  const successMs = timeOf(object, "status", "lastSuccessfulTime");
  const dueMs = timeOf(object, "status", "lastScheduleTime");
  const [failed] = jobs
    .filter((job) => conditionIn(job, "Failed", "True") !== undefined && createdMs(job) > successMs)
    .toSorted((one, other) => createdMs(other) - createdMs(one));
  // With `failedJobsHistoryLimit: 0` only the times tell.
  const hasVanished = jobs.every((job) => createdMs(job) < dueMs) && successMs < dueMs;
  const hasFailed = failed !== undefined || (hasVanished && listAt(object, "status", "active").length === 0);
  const trouble = stuckRun(subject);
  const state = trouble === undefined ? "ready" : "impaired";
  if (!hasFailed) return { state, trouble };
  const wasRetried =
    textAt(conditionIn(failed, "Failed", "True"), "reason") === "BackoffLimitExceeded" &&
    numberAt(failed, "spec", "backoffLimit") !== 0;
  return {
    state,
    trouble,
    failedRun: { atMs: createdMs(failed) || dueMs, wasRetried, how: howFailed(subject, failed) },
  };
}

function oneShot(subject: Subject): Health {
  const { row, label, object } = subject;
  if (row?.tone === "idle") return { state: "stopped" };
  const failure: Trouble = { type: "error", link: "job", message: `${label} ${howFailed(subject, object)}` };
  const trouble = row?.tone === "bad" ? failure : stuckRun(subject);
  return { state: trouble === undefined ? "ready" : "impaired", trouble };
}

/** What holds up the pod of another face, if not its program. */
function obstacleOf({ label, pods }: Subject): Trouble | undefined {
  return worstOf(activeOf(pods).map((pod) => lostTrouble(pod, label) ?? placementTrouble(pod.value, label)));
}

function unit(subject: Subject, { state, tone, why, restarts = 0 }: Program): Health {
  const { label, object } = subject;
  const crashes = { count: restarts, how: "fails" };
  const obstacle = obstacleOf(subject);
  const result = textAt(object, "status", "record", "state", "result");
  if (tone === "idle") return { state: "stopped", crashes };
  if (obstacle !== undefined) return { state: "unready", trouble: obstacle, crashes };
  if (tone === "bad" || state.includes("auto-restart"))
    return { state: "unready", trouble: error(`${label} fails${result === "" ? "" : ` (${result})`}`), crashes };
  // A one-shot unit is activating for as long as it works, and every other start has a timeout.
  const isHeldUp = why !== undefined && !why.startsWith("result:");
  return isHeldUp
    ? { state: "unready", trouble: { type: "wait", link: "pod", message: `${label} waits: ${why}` }, crashes }
    : { state: "ready", crashes };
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
  if (activeOf(pods).some(isReady))
    return { state: refusal === undefined ? "ready" : "impaired", trouble: refusal, crashes };
  const failure = tone === "bad" || pods.some(isFailing) ? error(`${label} has a task that fails`) : undefined;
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

export function healthOf(subject: Subject): Health {
  const { row } = subject;
  if (row?.face === "systemd") return unit(subject, row);
  if (row?.face === "supervisor") return supervised(subject, row);
  if (row?.face === "nomad") return (subject.launches.length > 0 ? periodic : nomadJob)(subject, row);
  if (row?.kind === "CronJob") return scheduled(subject);
  return row?.kind === "Job" ? oneShot(subject) : replicated(subject);
}
