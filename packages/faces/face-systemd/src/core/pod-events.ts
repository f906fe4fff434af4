import { fail } from "./machine.ts";
import type { Manager } from "./manager.ts";
import { companionsOf, runsOnMachine } from "./placement.ts";
import type { ShimEvent } from "./shim-link.ts";
import { isDown, type Unit } from "./unit.ts";

/** Why a pod is gone. `lost`: with its machine, or deleted. `refused`: it could not be placed or started. */
export interface PodEnd {
  readonly cause: "lost" | "refused" | "out-of-memory";
  readonly message: string;
}

/** True for a unit that belongs on another machine when it loses its own. A oneshot that was under way is not repeated. */
function shouldMove({ state, settings, active, type }: Unit): boolean {
  if (state.job?.type === "stop" || state.connection !== undefined) return false;
  if (state.job?.type === "restart" || state.sub === "auto-restart") return true;
  if (type === "service" && settings.Type === "oneshot") return active === "active";
  return active !== "deactivating" && (!isDown(active) || state.job !== undefined);
}

/** Stops a unit and its companions in order, and starts them in new pods. */
function evict(manager: Manager, unit: Unit): void {
  const { pod } = unit.state;
  unit.send({ op: "drain" });
  if (pod?.phase === "evicted") return;
  const leaving = companionsOf(manager.table, unit).filter(({ state }) => state.pod?.group === pod?.group);
  for (const { state } of leaving) if (state.pod !== undefined) state.pod.phase = "evicted";
  for (const one of leaving.filter(({ active }) => !isDown(active))) {
    const job = manager.tryEnqueue(one, shouldMove(one) ? "restart" : "stop", "ignore-requirements");
    if (job !== undefined) job.isRecovery = true;
  }
}

/** Applies an event of a unit's shim. Events that were already applied are ignored. */
export function applyShimEvent(manager: Manager, unit: Unit, event: ShimEvent): void {
  const { state } = unit;
  const { pod, job } = state;
  if (pod === undefined || event.sequence <= pod.lastEvent) return;
  pod.lastEvent = event.sequence;
  pod.hasProcesses = event.hasProcesses;
  pod.acknowledged += pod.outbox.splice(0, event.acknowledged - pod.acknowledged).length;
  if (pod.pendingTimeoutMs !== undefined && !unit.isBusy) {
    if (state.deadlineMs !== undefined)
      state.deadlineMs = Math.max(state.deadlineMs, manager.nowMs + pod.pendingTimeoutMs);
    delete pod.pendingTimeoutMs;
  }
  if (event.type === "failed" || event.type === "reason") {
    state.statusText = event.text;
    manager.logger.warn("a command of a unit failed", { unit: unit.name, reason: event.text });
  }
  if (event.type === "ready") {
    if (pod.phase === "pending") pod.phase = "ready";
    state.facts = Object.fromEntries(event.text.split("\n").map((line) => [line.charAt(0), line.slice(2)]));
    unit.redefine();
  } else if (event.type === "checked") {
    state.conditionResults = [...event.text].map((digit) => digit === "1");
    if (job !== undefined) job.isChecked = true;
  } else if (event.type === "evicted") evict(manager, unit);
  else manager.machine(unit).onEvent?.(event);
  if (!unit.isBusy) manager.jobs.onStateChange(unit);
}

/** The exit statuses with which systemd reports a bad sandbox, `User=` or `Group=`, by the message of the process runtime. */
const setupFailures = [
  [/^failed to make \//, 226],
  [/\buser\b|\bthe id\b/, 217],
  [/\bgroup\b/, 216],
] as const;

function refuse(manager: Manager, unit: Unit, message: string): void {
  const { state } = unit;
  const { nowMs } = manager;
  if (state.job?.type !== "start") return;
  state.job.runningSinceMs = nowMs;
  Object.assign(state, { result: "success", isAutoRestarting: false });
  // Otherwise a socket or path would ask for pods without end.
  if (state.job.dueSinceMs !== undefined) unit.admit("Start", nowMs);
  const status = unit.type === "service" ? setupFailures.find(([pattern]) => pattern.test(message))?.[1] : undefined;
  if (status !== undefined)
    state.main = { key: "ExecStart", index: 0, pid: 0, startMs: nowMs, exitMs: nowMs, code: 1, status };
  fail(manager, unit, status === undefined ? "resources" : "exit-code");
}

/** Handles pods that ended unasked. Those of one machine come together, so that their units start again in order. */
export function applyPodEnds(manager: Manager, ends: ReadonlyMap<Unit, PodEnd>): void {
  const moving: Unit[] = [];
  for (const [unit, { cause, message }] of ends) {
    const { state } = unit;
    manager.logger.warn("the pod of a unit ended", { unit: unit.name, reason: message });
    delete state.pod;
    state.statusText = message;
    const hasStarted = runsOnMachine(unit) && (!isDown(unit.active) || state.job?.runningSinceMs !== undefined);
    if (!hasStarted) {
      if (cause !== "lost") refuse(manager, unit, message);
    } else if (cause === "lost" && shouldMove(unit)) moving.push(unit);
    else if (unit.type === "service")
      manager.machine(unit).abort?.(cause === "out-of-memory" ? "oom-kill" : "resources");
    else fail(manager, unit, "resources");
  }
  for (const unit of moving) {
    const { state } = unit;
    delete state.main;
    delete state.control;
    delete state.job?.runningSinceMs;
    state.isAutoRestarting = true;
    manager.enter(unit, "dead");
    state.isAutoRestarting = unit.type === "service";
  }
  for (const unit of moving) {
    const job = manager.tryEnqueue(unit, "start");
    if (job === undefined) fail(manager, unit, "resources");
    else job.isRecovery = true;
  }
}
