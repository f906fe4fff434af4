import type { PodNetwork } from "@revoada/fabric";
import { imageTimingsCondition } from "../../contract/docker-options.ts";
import { interruptionReasons } from "../../contract/interruptions.ts";
import { isConditionTrue, withCondition } from "../../helpers/conditions.ts";
import { containersOf, isPodFinished } from "../../helpers/pods.ts";
import { deadlineStart, timestamp } from "../../helpers/time.ts";
import type { Container, ResourceRequirements } from "../../types/container.ts";
import type { Condition } from "../../types/meta.ts";
import type { ContainerState, ContainerStatus, Pod, PodStatus } from "../../types/pod.ts";
import { type ContainerProgress, isSidecar, type ObservedRun, type PodPlan, runsAgain } from "./pod-plan.ts";
import type { ResizeObstacle } from "./resize.ts";

/** Why the agent has failed a pod. */
export interface Verdict {
  readonly reason: string;
  readonly message: string;
  /** The cause is the node's state. A Job's `podFailurePolicy` can ignore such failures. */
  readonly isDisruption?: boolean;
}

/** How far the resources of a pod's containers follow its spec. */
export interface SizeFacts {
  readonly granted: (container: string) => ResourceRequirements;
  readonly inEffect: (container: string) => ResourceRequirements;
  readonly obstacle: ResizeObstacle | undefined;
  readonly isInProgress: boolean;
  /** Why a granted resize has not taken effect. */
  readonly error: string | undefined;
}

/** The inputs of a pod's status. */
export interface StatusFacts {
  readonly pod: Pod;
  readonly plan: PodPlan;
  readonly progress: (container: string) => ContainerProgress;
  readonly network: PodNetwork | undefined;
  readonly runtime: string;
  /** What qualifies the ids of containers, such as `containerd`. */
  readonly engine?: string | undefined;
  readonly sizes?: SizeFacts;
  readonly nowMs: number;
  /** Now, by the monotonic clock. */
  readonly monotonicMs: number;
  /** What is not as the pod asks, beyond the notes of its runs. */
  readonly notes?: readonly string[];
  /** Set if the agent failed the pod, as after its deadline. */
  readonly verdict?: Verdict;
}

/** Seconds as kubelet writes durations: `10s`, `2m40s`, `5m0s`. */
function duration(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`;
}

function reasonOf({ cause, exitCode, isLost, reason }: ObservedRun): string {
  if (reason !== undefined) return reason;
  if (cause === "out-of-memory") return "OOMKilled";
  if (cause === "session-ended") return interruptionReasons.sessionEnded;
  if (isLost === true) return interruptionReasons.lost;
  return exitCode === 0 ? "Completed" : "Error";
}

/** The termination message. */
function messageOf({ message, cause, program, leftBehind = 0 }: ObservedRun, { spec }: Pod): string | undefined {
  if (message !== undefined) return message;
  if (cause === "session-ended") return "stopped because the node could not renew its session";
  if (cause === "out-of-memory") {
    const container = [...spec.containers, ...(spec.initContainers ?? [])].find(({ name }) => name === program);
    return `the program needed more than its memory limit of ${container?.resources?.limits?.["memory"] ?? "the pod"}`;
  }
  return leftBehind > 0 ? `processes that it left running were killed: ${leftBehind}` : undefined;
}

function terminated(run: ObservedRun, facts: StatusFacts): ContainerState {
  const { pod, verdict } = facts;
  const { exitCode = 0, startedMs, finishedMs = startedMs } = run;
  const message = messageOf(run, pod);
  return {
    terminated: {
      exitCode,
      // kubectl shows this reason instead of the pod's.
      reason: verdict?.reason === "Evicted" && run.cause === "stopped" ? verdict.reason : reasonOf(run),
      ...(message === undefined ? {} : { message }),
      startedAt: timestamp(startedMs),
      finishedAt: timestamp(finishedMs),
      containerID: containerId(run, facts),
    },
  };
}

function containerId(
  { containerId: id, pod, program, run }: ObservedRun,
  { runtime, engine = runtime }: StatusFacts,
): string {
  if (id === undefined) return `${runtime}://${pod}/${program}/${run}`;
  return id.includes("://") ? id : `${engine}://${id}`;
}

function sizeOf({ name }: Container, { granted, inEffect }: SizeFacts): Partial<ContainerStatus> {
  const { requests } = granted(name);
  return { resources: inEffect(name), ...(requests && { allocatedResources: requests }) };
}

const resizeTypes: readonly string[] = ["PodResizePending", "PodResizeInProgress"];

/** These exist only while they are true. */
function resizeConditions({ obstacle, isInProgress, error }: SizeFacts): readonly Condition[] {
  const progress = error === undefined ? {} : { reason: "Error", message: error };
  return [
    ...(obstacle === undefined ? [] : [{ type: "PodResizePending", status: "True", ...obstacle } as const]),
    ...(isInProgress ? [{ type: "PodResizeInProgress", status: "True", ...progress } as const] : []),
  ];
}

function stateOf(container: Container, facts: StatusFacts): ContainerState {
  const { pod, plan, monotonicMs } = facts;
  const { run, obstacle, notBeforeMs, pauseMs = 0 } = facts.progress(container.name);
  if (run?.state === "running") return { running: { startedAt: timestamp(run.startedMs) } };
  const waiting =
    (pod.spec.initContainers?.length ?? 0) > 0 && !plan.isInitialized ? "PodInitializing" : "ContainerCreating";
  if (obstacle !== undefined && facts.verdict === undefined)
    return { waiting: obstacle.reason === "ContainerCreating" ? { ...obstacle, reason: waiting } : obstacle };
  if (run !== undefined) {
    const isInit = pod.spec.initContainers?.includes(container) === true && !isSidecar(container);
    const again = !(isInit && run.exitCode === 0) && runsAgain(container, pod.spec, run);
    if (!again || notBeforeMs <= monotonicMs || plan.outcome !== undefined || facts.verdict !== undefined)
      return terminated(run, facts);
    const { name, namespace = "default", uid = "" } = pod.metadata;
    const message = `back-off ${duration(pauseMs)} restarting failed container=${container.name} pod=${name}_${namespace}(${uid})`;
    return { waiting: { reason: "CrashLoopBackOff", message } };
  }
  // kubectl shows this reason instead of the pod's.
  return { waiting: { reason: facts.verdict?.reason ?? waiting } };
}

function mountsOf({ volumeMounts = [] }: Container): Partial<ContainerStatus> {
  if (volumeMounts.length === 0) return {};
  return {
    volumeMounts: volumeMounts.map(({ name, mountPath, readOnly }) =>
      readOnly === true ? { name, mountPath, readOnly, recursiveReadOnly: "Disabled" } : { name, mountPath },
    ),
  };
}

function statusOf(container: Container, facts: StatusFacts): ContainerStatus {
  const { run, previous, isReady, isStarted } = facts.progress(container.name);
  const state = stateOf(container, facts);
  // A waiting container shows its latest run as `lastState`.
  const last = state.waiting === undefined ? previous : (run ?? previous);
  const isRunning = state.running !== undefined;
  const isDoneInit =
    facts.pod.spec.initContainers?.includes(container) === true && !isSidecar(container) && run?.exitCode === 0;
  return {
    name: container.name,
    state,
    lastState: last === undefined ? {} : terminated(last, facts),
    ready: (isRunning && isReady) || isDoneInit,
    started: isRunning && isStarted,
    restartCount: run?.run ?? 0,
    image: run?.image ?? container.image ?? "",
    imageID: run?.imageId ?? "",
    ...(run === undefined ? {} : { containerID: containerId(run, facts) }),
    ...(facts.sizes && sizeOf(container, facts.sizes)),
    ...mountsOf(container),
  };
}

function condition(
  type: string,
  problem: { readonly reason?: string; readonly message?: string } | undefined,
): Condition {
  return problem === undefined ? { type, status: "True" } : { type, status: "False", ...problem };
}

function conditionsOf(facts: StatusFacts, statuses: readonly ContainerStatus[]): readonly Condition[] {
  const { pod, plan, verdict } = facts;
  const isOver = plan.outcome !== undefined || verdict !== undefined;
  const unready = statuses.filter(({ ready }) => !ready).map(({ name }) => name);
  const hasSucceeded = isOver && phaseOf(facts) === "Succeeded";
  const completed = { reason: hasSucceeded ? "PodCompleted" : "PodFailed" };
  const notReady = { reason: "ContainersNotReady", message: `containers with unready status: [${unready.join(" ")}]` };
  const containers = isOver ? completed : unready.length > 0 ? notReady : undefined;
  const gates = (pod.spec.readinessGates ?? [])
    .map(({ conditionType }) => conditionType)
    .filter((type) => !isConditionTrue(pod.status?.conditions, type));
  const gated = {
    reason: "ReadinessGatesNotReady",
    message: `readiness gates that are not True: [${gates.join(" ")}]`,
  };
  const incomplete = (pod.spec.initContainers ?? [])
    .filter((container) => !isDone(container, facts.progress(container.name)))
    .map(({ name }) => name);
  const initializing = {
    reason: "ContainersNotInitialized",
    message: `containers with incomplete status: [${incomplete.join(" ")}]`,
  };
  return [
    condition("PodScheduled", undefined),
    condition("PodReadyToStartContainers", facts.network === undefined || isOver ? {} : undefined),
    { ...condition("Initialized", plan.isInitialized ? undefined : initializing), ...(hasSucceeded && completed) },
    condition("ContainersReady", containers),
    condition("Ready", containers ?? (gates.length > 0 ? gated : undefined)),
    ...(verdict?.isDisruption === true
      ? [
          {
            type: "DisruptionTarget",
            status: "True",
            reason: "TerminationByKubelet",
            message: verdict.message,
          } as const,
        ]
      : []),
  ];
}

/** Only the node reads an image, and a client that waits for health must know how long that may take. */
function imageTimingsOf({ progress }: StatusFacts, statuses: readonly ContainerStatus[]): readonly Condition[] {
  const entries = statuses.flatMap(({ name, ready, state }) => {
    const { command, ...timings } = progress(name).run?.healthCheck ?? {};
    return command === undefined || ready || state?.running === undefined ? [] : [[name, timings]];
  });
  if (entries.length === 0) return [];
  return [{ type: imageTimingsCondition, status: "True", message: JSON.stringify(Object.fromEntries(entries)) }];
}

function isDone(container: Container, { run, isStarted }: ContainerProgress): boolean {
  return run?.exitCode === 0 || (isSidecar(container) && run?.state === "running" && isStarted);
}

function phaseOf({ plan, pod, progress, verdict }: StatusFacts): NonNullable<PodStatus["phase"]> {
  if (isPodFinished(pod)) return pod.status?.phase ?? "Failed";
  if (verdict !== undefined) return "Failed";
  if (plan.outcome !== undefined) return plan.outcome;
  const hasRun = pod.spec.containers.every(({ name }) => progress(name).run !== undefined);
  return hasRun ? "Running" : "Pending";
}

function addressesOf({ address, hostAddress = address }: PodNetwork): PodStatus {
  return { hostIP: hostAddress, hostIPs: [{ ip: hostAddress }], podIP: address, podIPs: [{ ip: address }] };
}

/** The status of a pod in kubelet's wording. Preserves fields and conditions written by others. */
export function podStatus(facts: StatusFacts): PodStatus {
  const { pod, network, nowMs, verdict } = facts;
  const ofRuns = containersOf(pod).flatMap(({ name }) => facts.progress(name).run?.notes ?? []);
  const notes = [...new Set([...ofRuns, ...(facts.notes ?? [])])];
  const { message, ...stored } = pod.status ?? {};
  const containerStatuses = pod.spec.containers.map((container) => statusOf(container, facts));
  const initContainerStatuses = (pod.spec.initContainers ?? []).map((container) => statusOf(container, facts));
  const ephemeralContainerStatuses = (pod.spec.ephemeralContainers ?? []).map((container) =>
    statusOf(container, facts),
  );
  const sidecars = (pod.spec.initContainers ?? []).filter(isSidecar).map((container) => statusOf(container, facts));
  const { generation } = pod.metadata;
  const observed = generation === undefined ? {} : { observedGeneration: generation };
  const resizing = facts.sizes === undefined ? [] : resizeConditions(facts.sizes);
  const passing = [...resizing, ...imageTimingsOf(facts, containerStatuses)];
  let conditions: readonly Condition[] = (pod.status?.conditions ?? []).filter(
    ({ type }) => ![...resizeTypes, imageTimingsCondition].includes(type) || passing.some((one) => one.type === type),
  );
  for (const one of [...conditionsOf(facts, [...sidecars, ...containerStatuses]), ...passing])
    conditions = withCondition(conditions, { ...one, ...observed }, timestamp(nowMs));
  return {
    ...stored,
    // Notes that no longer hold go. A message with a reason is another writer's.
    ...(message !== undefined && (stored.reason !== undefined || isPodFinished(pod)) ? { message } : {}),
    ...observed,
    phase: phaseOf(facts),
    conditions,
    startTime: deadlineStart(pod.status?.startTime, nowMs),
    containerStatuses,
    ...(initContainerStatuses.length === 0 ? {} : { initContainerStatuses }),
    ...(ephemeralContainerStatuses.length === 0 ? {} : { ephemeralContainerStatuses }),
    ...(network === undefined ? {} : addressesOf(network)),
    ...(notes.length === 0 ? {} : { message: notes.join("; ") }),
    ...(verdict && { reason: verdict.reason, message: verdict.message }),
  };
}
