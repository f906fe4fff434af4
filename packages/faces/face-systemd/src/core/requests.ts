import { readDefinition } from "../unit-file/definition.ts";
import { isAssignment, mergeEnvironment, withoutVariables } from "../unit-file/values.ts";
import { busError, systemdError } from "./errors.ts";
import type { Manager } from "./manager.ts";
import { canReload, jobModes } from "./transaction.ts";
import { isDown, isUp, type JobType, type Unit } from "./unit.ts";

/** A call that changes the state of the manager. `client` names a bus connection as `NODE/ID`. */
export type Request =
  | { readonly op: "job"; readonly unit: string; readonly type: string; readonly mode: string }
  | {
      readonly op: "transient";
      readonly units: readonly { readonly name: string; readonly text: string }[];
      readonly mode: string;
      readonly client: string;
    }
  | { readonly op: "kill"; readonly unit: string; readonly whom: string; readonly signal: number }
  /** Without a unit or job, these apply to all. */
  | { readonly op: "reset-failed" | "reload"; readonly unit?: string }
  | { readonly op: "cancel"; readonly job?: number }
  | { readonly op: "ref" | "unref"; readonly unit: string; readonly client: string }
  | { readonly op: "disconnect"; readonly client: string }
  | { readonly op: "environment"; readonly unset: readonly string[]; readonly set: readonly string[] };

export interface QueuedJob {
  readonly id: number;
  readonly unit: string;
  readonly type: string;
}

/** Resolves a conditional job type against the unit's state. Returns undefined when there is nothing to do. */
function resolveType(manager: Manager, unit: Unit, type: string): JobType | undefined {
  const isRunning = isUp(unit.active) || unit.active === "activating";
  const reloads = canReload(manager.table, unit);
  switch (type) {
    case "start":
    case "stop":
    case "restart":
    case "reload":
    case "verify-active":
      return type;
    case "try-restart":
      return isRunning ? "restart" : undefined;
    case "reload-or-restart":
      if (!reloads) return "restart";
      return isRunning ? "reload" : "start";
    case "reload-or-try-restart":
      if (!isRunning) return undefined;
      return reloads ? "reload" : "restart";
    default:
      throw busError("InvalidArgs", `Job type ${type} invalid`);
  }
}

function checkMode(mode: string): void {
  if (!jobModes.includes(mode)) throw busError("InvalidArgs", `Job mode ${mode} invalid`);
}

function queueJob(manager: Manager, unit: Unit, requested: string, mode: string): QueuedJob[] {
  const { name, settings, definition } = unit;
  checkMode(mode);
  const type = resolveType(manager, unit, requested);
  if (type === "stop" && unit.active === "inactive" && !["loaded", "masked"].includes(definition.loadState))
    throw systemdError("NoSuchUnit", `Unit ${name} not loaded.`);
  const restarts = type === "restart" || requested === "try-restart";
  if (
    (settings.RefuseManualStart && (type === "start" || restarts)) ||
    (settings.RefuseManualStop && (type === "stop" || restarts))
  )
    throw systemdError(
      "OnlyByDependency",
      `Operation refused, unit ${name} may be requested by dependency only (it is configured to refuse manual start/stop).`,
    );
  if (mode === "isolate" && type !== "start") throw busError("InvalidArgs", "Isolate is only valid for start.");
  if (mode === "isolate" && !settings.AllowIsolate)
    throw systemdError("NoIsolation", "Operation refused, unit may not be isolated.");
  if (mode === "triggering" && type !== "stop")
    throw busError("InvalidArgs", "--job-mode=triggering is only valid for stop.");
  if (type !== undefined)
    return [...manager.jobs.enqueue(unit, type, mode)].map(([one, job]) => ({
      id: job.id,
      unit: one.name,
      type: job.type,
    }));
  if (unit.loadError !== undefined) throw unit.loadError;
  const id = (manager.state.lastJobId += 1);
  manager.notices.push(
    { type: "JobNew", unit: name, job: id },
    { type: "JobRemoved", unit: name, job: id, result: "done" },
  );
  return [{ id, unit: name, type: "nop" }];
}

function startTransient(manager: Manager, { units, mode, client }: Request & { op: "transient" }): QueuedJob[] {
  const { table } = manager;
  checkMode(mode);
  const sources = units.map(({ name, text }) => {
    const { source, active } = table.load(name);
    if (source.files.length > 0 || !isDown(active))
      throw systemdError("UnitExists", `Unit ${name} was already loaded or has a fragment file.`);
    const fragment = { path: `transient/${name}`, text };
    const [warning] = readDefinition(name, [fragment]).warnings;
    if (warning !== undefined)
      throw busError(
        "InvalidArgs",
        warning.replace(/^\S+ Failed to parse (\w+)=(.*), ignoring: .*/s, "Invalid $1 setting: $2"),
      );
    return { name, source: table.files.source(name, fragment) };
  });
  const [first] = sources.map(({ name, source }) => table.define(name, source));
  if (first === undefined) return [];
  const jobs = queueJob(manager, first, "start", mode);
  if (client !== "") first.state.refs.push(client);
  return jobs;
}

function kill(unit: Unit, { whom: given, signal }: Request & { op: "kill" }): void {
  const [, whom, mustExist] = /^(main|control|all)(-fail)?$/.exec(given || "all") ?? [];
  if (whom !== "main" && whom !== "control" && whom !== "all")
    throw busError("InvalidArgs", `Invalid who argument ${given}`);
  if (signal < 1 || signal > 64) throw busError("InvalidArgs", "Signal number out of range.");
  if (unit.type !== "service" && unit.type !== "socket") throw busError("NotSupported", "Operation not supported");
  const exists = {
    main: unit.mainPid !== 0,
    control: unit.state.control !== undefined,
    all: unit.state.pod?.hasProcesses === true,
  }[whom];
  if (exists) unit.send({ op: "kill", whom, signals: [signal] });
  else if (whom !== "all") throw systemdError("NoSuchProcess", `No ${whom} process to kill`);
  else if (mustExist !== undefined) throw systemdError("NoSuchProcess", "No matching processes to kill");
}

function resetFailed(manager: Manager, unit: Unit): void {
  const { state } = unit;
  state.result = "success";
  for (const field of ["startLimit", "triggerLimit", "restarts", "reloadResult"] as const) delete state[field];
  if (state.sub === "failed") manager.enter(unit, "dead");
}

function reload(manager: Manager, units: readonly Unit[]): void {
  const { table } = manager;
  const changed = units.filter((unit) => JSON.stringify(table.currentSource(unit)) !== JSON.stringify(unit.source));
  for (const unit of changed) {
    const source = table.currentSource(unit);
    // A replica that is no longer wanted keeps its definition until it has stopped.
    if (unit.source.replica === undefined || source.replica !== undefined) table.define(unit.name, source);
    else if (table.files.find(unit.source.replica.of) !== undefined) manager.tryEnqueue(unit, "stop");
  }
  for (const unit of changed.filter(({ active }) => isUp(active))) {
    for (const triggered of table.related(unit, "Triggers")) manager.notifyTriggers(triggered);
    for (const replica of table.replicas(unit)) if (!units.includes(replica)) manager.tryEnqueue(replica, "start");
  }
}

function cancel(manager: Manager, id: number | undefined): void {
  const units = manager.table.all().filter(({ state }) => id === undefined || state.job?.id === id);
  if (id !== undefined && units.length === 0) throw systemdError("NoSuchJob", `Job ${id} does not exist.`);
  for (const unit of units) manager.jobs.finish(unit, "canceled");
}

function changeEnvironment({ state }: Manager, { unset, set }: Request & { op: "environment" }): void {
  if (!set.every(isAssignment)) throw busError("InvalidArgs", "Invalid environment assignments");
  if (!unset.every((name) => isAssignment(`${name}=`)))
    throw busError("InvalidArgs", "Invalid environment variable names or assignments");
  const environment = mergeEnvironment([...withoutVariables(state.environment, unset), ...set]);
  if (environment.join("").length > 65_536) throw busError("LimitsExceeded", "The environment is larger than 64 KiB.");
  state.environment = environment;
}

/** Executes a request and returns the jobs that it queued, the requested one first. Throws `CallError`. */
export function applyRequest(manager: Manager, request: Request): QueuedJob[] {
  const { table } = manager;
  const select = (name: string | undefined): Unit[] => (name === undefined ? table.all() : [table.require(name)]);
  switch (request.op) {
    case "job":
      return queueJob(manager, table.load(request.unit), request.type, request.mode);
    case "transient":
      return startTransient(manager, request);
    case "kill":
      kill(table.require(request.unit), request);
      break;
    case "reset-failed":
      for (const unit of select(request.unit)) resetFailed(manager, unit);
      break;
    case "reload":
      reload(manager, request.unit === undefined ? table.all() : [table.load(request.unit)]);
      if (request.unit === undefined) manager.notices.push({ type: "reloaded" });
      break;
    case "cancel":
      cancel(manager, request.job);
      break;
    case "ref": {
      const { loadError, state } = table.load(request.unit);
      if (loadError !== undefined) throw loadError;
      state.refs.push(request.client);
      break;
    }
    case "unref": {
      const { refs } = table.require(request.unit).state;
      if (!refs.includes(request.client)) throw systemdError("NotReferenced", "Unit has not been referenced yet.");
      refs.splice(refs.indexOf(request.client), 1);
      break;
    }
    case "disconnect":
      for (const { state } of table.all()) state.refs = state.refs.filter((client) => client !== request.client);
      break;
    case "environment":
      changeEnvironment(manager, request);
  }
  return [];
}
