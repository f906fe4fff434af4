import { readFile } from "node:fs/promises";
import { ignore } from "@revoada/utils";
import type { BusInterface, Methods, Properties } from "../bus/objects.ts";
import { systemdError } from "../core/errors.ts";
import { blockersOf } from "../core/transaction.ts";
import type { Unit } from "../core/unit.ts";
import { searchPath } from "../shim/commands.ts";
import { matchesAny } from "../unit-file/glob.ts";
import { integers, spans, timeouts } from "../unit-file/settings.ts";
import { isUnitName } from "../unit-file/unit-name.ts";
import { mergeEnvironment } from "../unit-file/values.ts";
import type { Client, ClusterView } from "./cluster-view.ts";
import { fileMethods } from "./file-methods.ts";
import { jobPath, serviceName, unitPath } from "./paths.ts";
import { reviewChanges } from "./review-files.ts";
import type { PropertyList } from "./transient.ts";
import { startTransient, unitMethods } from "./unit-methods.ts";
import { timeProperties } from "./unit-properties.ts";

export const managerSignals = {
  UnitNew: "so",
  UnitRemoved: "so",
  JobNew: "uos",
  JobRemoved: "uoss",
  StartupFinished: "tttttt",
  UnitFilesChanged: "",
  Reloading: "b",
} as const;

function unitRow({ name, settings, definition, shown: { active, sub }, state: { job } }: Unit): unknown[] {
  return [
    name,
    settings.Description || name,
    definition.loadState,
    active,
    sub,
    "",
    unitPath(name),
    job?.id ?? 0,
    job?.type ?? "",
    jobPath(job?.id ?? 0),
  ];
}

export function jobRow({ name, state: { job } }: Unit): unknown[] {
  return [
    job?.id,
    name,
    job?.type,
    job?.runningSinceMs === undefined ? "waiting" : "running",
    jobPath(job?.id ?? 0),
    unitPath(name),
  ];
}

export function unitsWithJobs({ table }: ClusterView): Unit[] {
  return table
    .all()
    .filter(({ state }) => state.job !== undefined)
    .sort((a, b) => (a.state.job?.id ?? 0) - (b.state.job?.id ?? 0));
}

/** The unit on this node whose shim is an ancestor of the process; else the unit anywhere with that main process. */
async function unitOfPid(view: ClusterView, pid: number): Promise<Unit> {
  const local = view.table
    .all()
    .filter((unit) => unit.state.pod !== undefined && view.placementOf(unit).node === view.context.node.name);
  for (let ancestor = pid; ancestor > 1;) {
    const text = await readFile(`/proc/${ancestor}/status`, "utf8").catch(ignore("the process has ended", ""));
    const parent = /^PPid:\s*(\d+)/m.exec(text)?.[1] ?? "0";
    const found = local.find(({ state }) => state.facts?.["$"] === parent);
    if (found !== undefined) return found;
    ancestor = Number(parent);
  }
  const remote = view.table.all().find(({ mainPid }) => mainPid === pid && pid !== 0);
  if (remote === undefined) throw systemdError("NoUnitForPID", `PID ${pid} does not belong to any loaded unit.`);
  return remote;
}

function lookupMethods(view: ClusterView): Methods {
  const list = async (states: string[] = [], patterns: string[] = []): Promise<unknown[]> => {
    await view.settled((name) => matchesAny(patterns, name));
    const isInState = ({ definition, shown }: Unit): boolean =>
      states.length === 0 || [definition.loadState, shown.active, shown.sub].some((one) => states.includes(one));
    return [
      view.table
        .all()
        .filter((unit) => matchesAny(patterns, unit.name) && isInState(unit))
        .map(unitRow),
    ];
  };
  const byInvocation = (bytes: number[]): [string] => {
    const id = Uint8Array.from(bytes).toHex();
    if (view.table.all().some(({ state }) => state.invocationId === id)) return [unitPath(id)];
    throw systemdError("NoUnitForInvocationID", `No unit with the specified invocation ID ${id} known.`);
  };
  const rows = "a(ssssssouso)";
  return {
    GetUnit: ["s", "o", (name: string) => [unitPath(view.table.require(name).name)]],
    LoadUnit: ["s", "o", (name: string) => [unitPath(view.peek(name).unit.name)]],
    GetUnitByPID: ["u", "o", async (pid: number) => [unitPath((await unitOfPid(view, pid)).name)]],
    GetUnitByInvocationID: ["ay", "o", byInvocation],
    ListUnits: ["", rows, list],
    ListUnitsFiltered: ["as", rows, list],
    ListUnitsByPatterns: ["asas", rows, list],
    ListUnitsByNames: [
      "as",
      rows,
      (names: string[]) => [names.filter(isUnitName).map((name) => unitRow(view.peek(name).unit))],
    ],
  };
}

/** The methods that take a job's id. Without `Job` in their name, each job has them too. */
export function jobMethods(view: ClusterView): Methods {
  const blockers = (unit: Unit): Unit[] => blockersOf(view.table, unit, ({ state }) => state.job?.type);
  return {
    CancelJob: ["u", "", (job: number) => view.request({ op: "cancel", job })],
    GetJobBefore: ["u", "a(usssoo)", (id: number) => [blockers(unitOfJob(view, id)).map(jobRow)]],
    GetJobAfter: [
      "u",
      "a(usssoo)",
      (id: number) => [
        unitsWithJobs(view)
          .filter((other) => blockers(other).includes(unitOfJob(view, id)))
          .map(jobRow),
      ],
    ],
  };
}

function unitOfJob({ table }: ClusterView, id: number): Unit {
  const unit = table.all().find(({ state }) => state.job?.id === id);
  if (unit === undefined) throw systemdError("NoSuchJob", `Job ${id} does not exist.`);
  return unit;
}

function controlMethods(client: Client): Methods {
  const { view } = client;
  const subscribe = (isSubscribed: boolean) => (): void => {
    if (client.isSubscribed && isSubscribed) throw systemdError("AlreadySubscribed", "Client is already subscribed.");
    if (!client.isSubscribed && !isSubscribed) throw systemdError("NotSubscribed", "Client is not subscribed.");
    client.isSubscribed = isSubscribed;
  };
  const reload = async (): Promise<void> => {
    const edits = view.mirror.edits(view.table.files, client.connectedMs);
    try {
      reviewChanges(view.table.files, edits);
    } catch (error) {
      view.mirror.undo(edits);
      throw error;
    }
    await view.changeFiles(edits);
    await view.request({ op: "reload" });
  };
  const listJobs = async (): Promise<unknown[]> => {
    await view.settled(() => true);
    return [unitsWithJobs(view).map(jobRow)];
  };
  const environment = (unset: string[], set: string[] = []) => view.request({ op: "environment", unset, set });
  const transient = (name: string, mode: string, properties: PropertyList, others: [string, PropertyList][]) =>
    startTransient(client, mode, [[name, properties], ...others]);
  return {
    StartTransientUnit: ["ssa(sv)a(sa(sv))", "o", transient],
    GetJob: ["u", "o", (id: number) => [jobPath(unitOfJob(view, id).state.job?.id ?? 0)]],
    ListJobs: ["", "a(usssoo)", listJobs],
    ClearJobs: ["", "", () => view.request({ op: "cancel" })],
    ResetFailed: ["", "", () => view.request({ op: "reset-failed" })],
    Subscribe: ["", "", subscribe(true)],
    Unsubscribe: ["", "", subscribe(false)],
    Reload: ["", "", reload],
    Reexecute: ["", "", reload],
    SetEnvironment: ["as", "", (set: string[]) => environment([], set)],
    UnsetEnvironment: ["as", "", environment],
    UnsetAndSetEnvironment: ["asas", "", environment],
  };
}

function managerProperties(view: ClusterView): Properties {
  const { table, state, mirror, context } = view;
  const failed = table.all().filter(({ active }) => active === "failed").length;
  return {
    Version: ["s", `252 (revoada ${context.node.version})`],
    ...Object.fromEntries(["Features", "Virtualization", "Tainted", "ControlGroup"].map((name) => [name, ["s", ""]])),
    Architecture: ["s", process.arch === "x64" ? "x86-64" : process.arch],
    SystemState: ["s", failed > 0 ? "degraded" : "running"],
    ...timeProperties("UserspaceTimestamp", state.bootMs),
    ...timeProperties("FinishTimestamp", state.bootMs),
    NNames: ["u", table.all().length],
    NFailedUnits: ["u", failed],
    NJobs: ["u", unitsWithJobs(view).length],
    NInstalledJobs: ["u", state.lastJobId],
    Progress: ["d", 1],
    Environment: ["as", mergeEnvironment(["LANG=C.UTF-8", `PATH=${searchPath}`, ...state.environment])],
    UnitPath: ["as", mirror.searchPath],
    DefaultStandardOutput: ["s", "journal"],
    DefaultStandardError: ["s", "inherit"],
    DefaultTimeoutStartUSec: ["t", timeouts.TimeoutStartSec * 1000],
    DefaultTimeoutStopUSec: ["t", timeouts.TimeoutStopSec * 1000],
    DefaultRestartUSec: ["t", spans.RestartSec * 1000],
    DefaultTimerAccuracyUSec: ["t", spans.AccuracySec * 1000],
    DefaultStartLimitIntervalUSec: ["t", spans.StartLimitIntervalSec * 1000],
    DefaultStartLimitBurst: ["u", integers.StartLimitBurst[0]],
  };
}

export function managerInterface(client: Client): BusInterface {
  const { view } = client;
  return {
    name: `${serviceName}.Manager`,
    methods: {
      ...lookupMethods(view),
      ...unitMethods(client),
      ...jobMethods(view),
      ...controlMethods(client),
      ...fileMethods(view),
    },
    properties: () => managerProperties(view),
    signals: managerSignals,
  };
}
