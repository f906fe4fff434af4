import { at, listAt, numberAt, textAt, type KubeObject } from "../api/object.ts";
import { hasCondition, orNone, since } from "./format.ts";

/** A pod's status text, ready count and restart count. */
interface PodSummary {
  readonly reason: string;
  readonly ready: number;
  readonly restarts: number;
  readonly lastRestart: string;
}

function exitReason(terminated: unknown): string {
  const signal = numberAt(terminated, ["signal"]);
  return (
    textAt(terminated, "reason") ||
    (signal === 0 ? `ExitCode:${numberAt(terminated, ["exitCode"])}` : `Signal:${signal}`)
  );
}

function laterRestart(last: string, container: unknown): string {
  const finished = textAt(container, "lastState", "terminated", "finishedAt");
  return finished > last ? finished : last;
}

/** The names of restartable init containers. */
function sidecarNames(pod: KubeObject): ReadonlySet<string> {
  const containers = listAt(pod, "spec", "initContainers");
  return new Set(containers.filter((one) => at(one, "restartPolicy") === "Always").map((one) => textAt(one, "name")));
}

/** The status text during initialization; undefined afterwards. */
function initReason(pod: KubeObject, sidecars: ReadonlySet<string>): string | undefined {
  for (const [index, container] of listAt(pod, "status", "initContainerStatuses").entries()) {
    const terminated = at(container, "state", "terminated");
    if (terminated !== undefined && numberAt(terminated, ["exitCode"]) === 0) continue;
    if (sidecars.has(textAt(container, "name")) && at(container, "started") === true) continue;
    if (terminated !== undefined) return `Init:${exitReason(terminated)}`;
    const waiting = textAt(container, "state", "waiting", "reason");
    if (waiting !== "" && waiting !== "PodInitializing") return `Init:${waiting}`;
    return `Init:${index}/${listAt(pod, "spec", "initContainers").length}`;
  }
  return undefined;
}

function mainReason(pod: KubeObject, otherwise: string): string {
  let reason = otherwise;
  let failure = "";
  let isRunning = false;
  for (const container of listAt(pod, "status", "containerStatuses").toReversed()) {
    const waiting = textAt(container, "state", "waiting", "reason");
    const terminated = at(container, "state", "terminated");
    if (waiting !== "") reason = waiting;
    else if (terminated !== undefined) {
      reason = exitReason(terminated);
      if (numberAt(terminated, ["exitCode"]) !== 0) failure = reason;
    } else if (at(container, "ready") === true && at(container, "state", "running") !== undefined) isRunning = true;
  }
  if (reason !== "Completed") return reason;
  if (isRunning && hasCondition(pod["status"], "Ready")) return "Running";
  if (failure !== "") return failure;
  return isRunning ? "NotReady" : reason;
}

function summarize(pod: KubeObject): PodSummary {
  const status = pod["status"];
  const phase = textAt(status, "phase");
  const sidecars = sidecarNames(pod);
  const isGated = listAt(status, "conditions").some(
    (one) => textAt(one, "type") === "PodScheduled" && textAt(one, "reason") === "SchedulingGated",
  );
  const stated = isGated ? "SchedulingGated" : textAt(status, "reason") || phase;
  const initializing = initReason(pod, sidecars);
  const inits = listAt(status, "initContainerStatuses");
  const isInitial = initializing !== undefined && !hasCondition(status, "Initialized");
  const counted = isInitial
    ? inits
    : [...inits.filter((one) => sidecars.has(textAt(one, "name"))), ...listAt(status, "containerStatuses")];
  const isUp = (one: unknown): boolean => at(one, "ready") === true && at(one, "state", "running") !== undefined;
  return {
    reason: isInitial ? initializing : mainReason(pod, initializing ?? stated),
    ready: isInitial ? 0 : counted.filter(isUp).length,
    restarts: counted.reduce<number>((sum, one) => sum + numberAt(one, ["restartCount"]), 0),
    lastRestart: counted.reduce<string>(laterRestart, ""),
  };
}

function readinessGates(pod: KubeObject): string {
  const gates = listAt(pod, "spec", "readinessGates");
  const open = gates.filter((gate) => hasCondition(pod["status"], textAt(gate, "conditionType")));
  return gates.length === 0 ? "<none>" : `${open.length}/${gates.length}`;
}

/** The cells of a pod, as kubectl shows it. */
export function podCells(pod: KubeObject, nowMs: number): readonly unknown[] {
  const { reason, ready, restarts, lastRestart } = summarize(pod);
  const total = listAt(pod, "spec", "containers").length + sidecarNames(pod).size;
  const phase = textAt(pod, "status", "phase");
  let shown = reason;
  if (pod.metadata.deletionTimestamp !== undefined) {
    if (textAt(pod, "status", "reason") === "NodeLost") shown = "Unknown";
    else if (phase !== "Succeeded" && phase !== "Failed") shown = "Terminating";
  }
  const when = restarts === 0 || lastRestart === "" ? "" : ` (${since(lastRestart, nowMs)} ago)`;
  return [
    pod.metadata.name,
    `${ready}/${total}`,
    shown,
    `${restarts}${when}`,
    since(pod.metadata.creationTimestamp, nowMs),
    orNone(textAt(pod, "status", "podIPs", 0, "ip") || textAt(pod, "status", "podIP")),
    orNone(textAt(pod, "spec", "nodeName")),
    orNone(textAt(pod, "status", "nominatedNodeName")),
    readinessGates(pod),
  ];
}
