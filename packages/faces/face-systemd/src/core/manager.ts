import type { Logger } from "@revoada/fabric";
import type { Relation } from "../unit-file/settings.ts";
import { pathMachine, socketMachine } from "./activators.ts";
import { CallError } from "./errors.ts";
import { jobDeadlineMs, type JobOwner, JobQueue, type JobResult } from "./job-queue.ts";
import { fail, type MachineContext, type ManagerState, type UnitMachine } from "./machine.ts";
import { companionsOf, fitsPod, podFingerprint, runsOnMachine, withAllFiles } from "./placement.ts";
import { resultVariables } from "./service-rules.ts";
import { Service } from "./service.ts";
import { timerMachine } from "./timer.ts";
import type { UnitTable } from "./unit-table.ts";
import { type ActiveState, isDown, isUp, type Job, type JobType, type Unit } from "./unit.ts";
import { redateManager, redateUnit } from "./future-times.ts";

/** What bus clients are told, in order. */
export type Notice =
  | { readonly type: "JobNew"; readonly unit: string; readonly job: number }
  | { readonly type: "JobRemoved"; readonly unit: string; readonly job: number; readonly result: JobResult }
  | {
      readonly type: "state";
      readonly unit: string;
      readonly sub: string;
      readonly result: string;
      readonly job: number;
    }
  | { readonly type: "reloaded" };

export interface ManagerOptions {
  readonly table: UnitTable;
  readonly state: ManagerState;
  readonly logger: Logger;
  /** 32 random hexadecimal digits. */
  readonly newId: () => string;
}

/** Units that start each other in a loop must not block the process. What is left continues in the next step. */
const maxRounds = 64;
const maxStartingPods = 32;

export function initialState(nowMs: number): ManagerState {
  return { bootMs: nowMs, lastJobId: 0, environment: [], stamps: {} };
}

/**
 * Runs jobs and drives the state machines of all units. It does no I/O.
 *
 * A driver sets `nowMs`, passes in requests and events, calls `settle`, stores the state, and only then acts on it.
 */
export class Manager implements MachineContext, JobOwner {
  readonly table: UnitTable;
  readonly state: ManagerState;
  readonly logger: Logger;
  readonly jobs: JobQueue = new JobQueue(this);
  readonly notices: Notice[] = [];
  nowMs = 0;
  readonly #newId: () => string;

  constructor({ table, state, logger, newId }: ManagerOptions) {
    this.table = table;
    this.state = state;
    this.logger = logger;
    this.#newId = newId;
  }

  machine(unit: Unit): UnitMachine {
    if (unit.type === "service") return new Service(this, unit);
    if (unit.type === "timer") return timerMachine(this, unit);
    if (unit.type === "socket") return socketMachine(this, unit);
    if (unit.type === "path") return pathMachine(this, unit);
    return { start: () => this.enter(unit, "active"), stop: () => this.enter(unit, "dead") };
  }

  /** Handles timeouts and runs every job that can run. Returns when to call it again. */
  settle(): number {
    this.#redate();
    for (const unit of this.table.all()) {
      if (jobDeadlineMs(unit) <= this.nowMs) this.jobs.finish(unit, "timeout");
      if (stateDeadlineMs(unit) > this.nowMs || probeShim(unit)) continue;
      delete unit.state.deadlineMs;
      if (!isDown(unit.active)) this.machine(unit).onTimeout?.();
    }
    let isSettled = false;
    for (let round = 0; round < maxRounds && !isSettled; round += 1) isSettled = !this.#runRound();
    for (const unit of this.table.all()) this.#release(unit);
    const deadlines = this.table.all().map((unit) => Math.min(jobDeadlineMs(unit), stateDeadlineMs(unit)));
    return Math.min(isSettled ? Infinity : this.nowMs + 100, ...deadlines);
  }

  /** Timers count from the times of other units too, so all are set anew after a correction. */
  #redate(): void {
    const units = this.table.all();
    const redated = units.filter(({ state }) => redateUnit(state, this.nowMs));
    if (!redateManager(this.state, this.nowMs) && redated.length === 0) return;
    for (const timer of units.filter(({ type }) => type === "timer"))
      for (const triggered of this.table.related(timer, "Triggers")) this.notifyTriggers(triggered);
  }

  enter(unit: Unit, sub: string, timeoutMs: number = Infinity): void {
    const { state } = unit;
    const before = unit.active;
    const isChanged = state.sub !== sub;
    state.sub = sub;
    if (timeoutMs < Infinity) state.deadlineMs = this.nowMs + timeoutMs;
    else delete state.deadlineMs;
    if (state.pod !== undefined && unit.isBusy && timeoutMs < Infinity) state.pod.pendingTimeoutMs = timeoutMs;
    else delete state.pod?.pendingTimeoutMs;
    if (isChanged) {
      this.#stamp(unit, before);
      this.#noticeState(unit);
    }
    this.jobs.onStateChange(unit);
    if (!isChanged) return;
    if (state.isAutoRestarting !== true && sub === "failed") this.#startHandlers(unit, "OnFailure");
    if (state.isAutoRestarting !== true && sub === "dead" && !isDown(before)) this.#startHandlers(unit, "OnSuccess");
    this.notifyTriggers(unit);
  }

  tryEnqueue(unit: Unit, type: JobType, mode = "replace"): Job | undefined {
    try {
      return this.jobs.enqueue(unit, type, mode).get(unit);
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      this.logger.warn("failed to queue a job", { unit: unit.name, type, reason: error.message });
      return undefined;
    }
  }

  onJobQueued(unit: Unit, { id }: Job): void {
    this.notices.push({ type: "JobNew", unit: unit.name, job: id });
  }

  onJobFinished(unit: Unit, { id }: Job, result: JobResult): void {
    this.notices.push({ type: "JobRemoved", unit: unit.name, job: id, result });
    this.#noticeState(unit);
    if (result === "dependency" || result === "timeout") this.#startHandlers(unit, "OnFailure");
    this.notifyTriggers(unit);
  }

  notifyTriggers(unit: Unit): void {
    for (const trigger of this.table.related(unit, "TriggeredBy"))
      if (isUp(trigger.active)) this.machine(trigger).onTriggeredChange?.(unit);
  }

  #noticeState({ name, state: { sub, result, job } }: Unit): void {
    this.notices.push({ type: "state", unit: name, sub, result, job: job?.id ?? 0 });
  }

  #stamp({ active, state: { times } }: Unit, before: ActiveState): void {
    times.StateChange = this.nowMs;
    // Clients expect the end of a run after its start, also when one step sees both.
    const endMs = Math.max(this.nowMs, (times.InactiveExit ?? 0) + 0.01, (times.ActiveEnter ?? 0) + 0.01);
    if (isDown(before) && !isDown(active)) times.InactiveExit = this.nowMs;
    if (!isUp(before) && isUp(active)) times.ActiveEnter = this.nowMs;
    if (isUp(before) && !isUp(active)) times.ActiveExit = endMs;
    if (!isDown(before) && isDown(active)) times.InactiveEnter = endMs;
  }

  #startHandlers(unit: Unit, relation: "OnFailure" | "OnSuccess"): void {
    const variables = [...resultVariables(unit), `UNIT=${unit.name}`, `INVOCATION_ID=${unit.state.invocationId ?? ""}`];
    for (const handler of this.table.related(unit, relation)) {
      if (this.tryEnqueue(handler, "start", unit.settings[`${relation}JobMode`]) !== undefined)
        handler.state.activation = variables.map((variable) => `MONITOR_${variable}`);
    }
  }

  /** Returns true when something changed. */
  #runRound(): boolean {
    const noticed = this.notices.length;
    let hasAdvanced = false;
    for (const unit of this.table.all()) {
      const { job } = unit.state;
      const type = job?.type;
      if (job === undefined) this.#enforceBindings(unit);
      else if (this.jobs.isRunnable(unit)) this.#runJob(unit, job);
      hasAdvanced ||= job?.type !== type;
    }
    return hasAdvanced || this.notices.length > noticed;
  }

  /** `BindsTo=`, `Upholds=` and `StopWhenUnneeded=` hold at all times, not only when a job is queued. */
  #enforceBindings(unit: Unit): void {
    const related = (...relations: Relation[]): Unit[] => this.table.related(unit, ...relations);
    const isIdle = ({ active, state }: Unit): boolean => isDown(active) && state.job === undefined;
    if (isUp(unit.active)) {
      const isUnneeded =
        unit.settings.StopWhenUnneeded &&
        related("RequiredBy", "RequisiteOf", "WantedBy", "BoundBy", "UpheldBy").every(isIdle);
      if (isUnneeded || related("BindsTo").some(isIdle)) this.tryEnqueue(unit, "stop");
    } else if (
      isDown(unit.active) &&
      related("UpheldBy").some(({ active, state }) => isUp(active) && state.job === undefined)
    ) {
      // Retries at most once a second.
      if (unit.state.deadlineMs !== undefined || unit.definition.loadState !== "loaded") return;
      this.tryEnqueue(unit, "start", "fail");
      unit.state.deadlineMs = this.nowMs + 1000;
    }
  }

  #runJob(unit: Unit, job: Job): void {
    const { active, state } = unit;
    if (unit.isBusy && state.pod?.phase !== "pending") return;
    if (job.type === "start") return this.#runStart(unit, job);
    if (job.type === "stop" || job.type === "restart") {
      if (isDown(active)) return this.jobs.finish(unit, "done");
      job.runningSinceMs = this.nowMs;
      return this.machine(unit).stop();
    }
    if (active === "activating" || active === "reloading") return;
    if (job.type === "verify-active") return this.jobs.finish(unit, isUp(active) ? "done" : "skipped");
    if (!isUp(active) || unit.type !== "service") return this.jobs.finish(unit, isUp(active) ? "done" : "invalid");
    job.runningSinceMs = this.nowMs;
    this.machine(unit).reload?.();
  }

  #runStart(unit: Unit, job: Job): void {
    const { active, state, settings } = unit;
    if (isUp(active)) return this.jobs.finish(unit, "done");
    if (active === "activating" && state.sub !== "auto-restart") job.runningSinceMs = this.nowMs;
    if (!isDown(active)) return;
    const refusal = this.#refusal(unit);
    if (refusal !== undefined) return this.jobs.finish(unit, refusal);
    if ((runsOnMachine(unit) || settings.conditions.length > 0) && !this.#ensurePod(unit)) return;
    if (settings.conditions.length > 0 && job.isChecked !== true) return unit.send({ op: "check" });
    state.times.Condition = this.nowMs;
    if (!unit.passed("Condition")) return this.jobs.finish(unit, "done");
    state.times.Assert = this.nowMs;
    if (!unit.passed("Assert")) return this.jobs.finish(unit, "assert");
    job.runningSinceMs = this.nowMs;
    if (unit.type !== "target" && !unit.admit("Start", this.nowMs)) {
      state.isAutoRestarting = false;
      return fail(this, unit, "start-limit-hit");
    }
    Object.assign(state, { result: "success", statusText: "", invocationId: this.#newId() });
    delete state.deadlineMs;
    if (unit.notEnforced.length > 0 && state.isAutoRestarting !== true)
      this.logger.warn("a unit starts with settings that are not enforced", {
        unit: unit.name,
        settings: unit.notEnforced,
      });
    this.machine(unit).start();
  }

  #refusal(unit: Unit): JobResult | undefined {
    const triggered = this.table.related(unit, "Triggers");
    if ([unit, ...triggered].some(({ definition }) => definition.loadState !== "loaded")) return "failed";
    // A running service cannot be handed new sockets.
    if (unit.type === "socket" && triggered.some(({ active }) => isUp(active))) return "failed";
    const after = this.table.related(unit, "After");
    return this.table.related(unit, "BindsTo").some((other) => after.includes(other) && !isUp(other.active))
      ? "dependency"
      : undefined;
  }

  /** Returns true once the unit has a pod in which it can start. */
  #ensurePod(unit: Unit): boolean {
    const { pod } = unit.state;
    const fingerprint = podFingerprint(this.table, unit);
    if (pod !== undefined && pod.phase !== "evicted" && fitsPod(unit, fingerprint)) return pod.phase === "ready";
    const starting = this.table
      .all()
      .filter(({ state }) => state.pod?.phase === "pending" && state.pod.isUnplaced !== true);
    if (starting.length >= maxStartingPods) return false;
    delete unit.state.pod;
    delete unit.state.job?.isChecked;
    delete unit.state.notes;
    const id = this.#newId();
    const placed = companionsOf(withAllFiles(this.table), unit).find(({ state }) => state.pod !== undefined);
    const group = placed?.state.pod?.group ?? id;
    unit.state.pod = {
      id,
      group,
      fingerprint,
      phase: "pending",
      hasProcesses: false,
      lastEvent: 0,
      acknowledged: 0,
      outbox: [{ op: "hello" }],
    };
    return false;
  }

  /** Gives up the connection and the pod of a unit that has ended. */
  #release(unit: Unit): void {
    const { state } = unit;
    const { pod, connection } = state;
    if (state.job !== undefined || (runsOnMachine(unit) && !isDown(unit.active))) return;
    delete state.activation;
    delete state.connection;
    const socket = connection && this.table.get(connection.socket);
    if (connection !== undefined && socket?.state.pod?.id === connection.pod)
      socket.send({ op: "close", connection: connection.id });
    if (pod === undefined || pod.hasProcesses || (unit.isBusy && pod.phase !== "pending")) return;
    // The pod of a finished oneshot holds the machine for the units that start after it.
    const isAwaited = ({ state: other }: Unit): boolean => other.job?.type === "start" && other.pod?.phase !== "ready";
    if (pod.phase !== "ready" || !companionsOf(this.table, unit).some(isAwaited)) delete state.pod;
  }
}

/**
 * Before a service times out, its shim must answer once more. So the manager has seen what happened while a daemon was
 * away, and does not kill a program that became ready in time. Returns true if it asked.
 */
function probeShim(unit: Unit): boolean {
  const { pod, deadlineMs, sub } = unit.state;
  if (unit.type !== "service" || isDown(unit.active) || sub === "auto-restart") return false;
  if (pod === undefined || deadlineMs === undefined || pod.probedDeadlineMs === deadlineMs) return false;
  pod.probedDeadlineMs = deadlineMs;
  unit.send({ op: "hello" });
  return true;
}

/** A state does not time out while its commands are still on their way. */
function stateDeadlineMs(unit: Unit): number {
  return unit.isBusy ? Infinity : (unit.state.deadlineMs ?? Infinity);
}
