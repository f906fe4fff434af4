import type { Properties } from "../bus/objects.ts";
import type { Variant } from "../bus/wire.ts";
import { connectionsOf } from "../core/activators.ts";
import { notesOf } from "../core/placement.ts";
import { calendarDueMs, intervalDueMs } from "../core/timer.ts";
import { canReload } from "../core/transaction.ts";
import type { UnitTable } from "../core/unit-table.ts";
import { isUp, type Unit } from "../core/unit.ts";
import { formatCalendar } from "../unit-file/calendar.ts";
import { toVariables } from "../unit-file/environment.ts";
import { unitFileState } from "../unit-file/install.ts";
import { commandKeys, inverseRelations, type Relation } from "../unit-file/settings.ts";
import { sectionOf } from "../unit-file/unit-name.ts";
import type { ClusterView } from "./cluster-view.ts";
import { jobPath } from "./paths.ts";
import { settingProperties } from "./setting-properties.ts";

/** A unit, with the table that has its dependencies. */
export interface Subject {
  readonly view: ClusterView;
  readonly table: UnitTable;
  readonly unit: Unit;
}

const relations = [...new Set(Object.entries(inverseRelations).flat())] as Relation[];
const timestamps = [
  "StateChange",
  "InactiveExit",
  "ActiveEnter",
  "ActiveExit",
  "InactiveEnter",
  "Condition",
  "Assert",
] as const;
export const commandFlags: Readonly<Record<string, string>> = {
  "-": "ignore-failure",
  "+": "privileged",
  "!": "no-setuid",
  ":": "no-env-expand",
};

const noId = 0xffff_ffff;

let bootMs = 0;

/** A wall-clock time on this machine's CLOCK_MONOTONIC, with which clients compare it. 0 stands for never. */
function monotonicUs(wallMs = 0): number {
  const currentMs = Date.now() - Number(process.hrtime.bigint() / 1_000_000n);
  // Follows steps of the wall clock but not its jitter, so that a timestamp reads the same each time.
  if (Math.abs(currentMs - bootMs) > 500) bootMs = currentMs;
  return wallMs === 0 ? 0 : Math.max(1, (wallMs - bootMs) * 1000);
}

export function timeProperties(name: string, wallMs = 0): Properties {
  return { [name]: ["t", wallMs * 1000], [`${name}Monotonic`]: ["t", monotonicUs(wallMs)] };
}

/** Names the machine in `systemctl status`. It is not a path below /sys/fs/cgroup. */
export function controlGroupOf({ view, unit }: Omit<Subject, "table">): string {
  return unit.state.pod?.phase === "ready" ? `/${view.placementOf(unit).node}/${unit.name}` : "";
}

function conditions({ settings, state }: Unit, kind: "Condition" | "Assert"): Variant {
  const rows = settings.conditions.flatMap(({ isAssert, test, isTrigger, isNegated, argument }, index) => {
    const result = state.conditionResults?.[index];
    return isAssert === (kind === "Assert")
      ? [[kind + test, isTrigger, isNegated, argument, result === undefined ? 0 : Number(result) || -1]]
      : [];
  });
  return ["a(sbbsi)", rows.toReversed()];
}

/** The properties of the Unit interface that `PropertiesChanged` carries. */
export function unitStateProperties(unit: Unit): Properties {
  const { job, times, invocationId = "", activation = [] } = unit.state;
  return {
    ActiveState: ["s", unit.shown.active],
    FreezerState: ["s", "running"],
    SubState: ["s", unit.shown.sub],
    ...Object.fromEntries(
      timestamps.flatMap((name) => Object.entries(timeProperties(`${name}Timestamp`, times[name]))),
    ),
    Job: ["(uo)", [job?.id ?? 0, jobPath(job?.id ?? 0)]],
    ConditionResult: ["b", times.Condition !== undefined && unit.passed("Condition")],
    AssertResult: ["b", times.Assert !== undefined && unit.passed("Assert")],
    InvocationID: ["ay", Buffer.from(invocationId, "hex")],
    ActivationDetails: [
      "a(ss)",
      [...toVariables(activation)]
        .filter(([name]) => name.startsWith("TRIGGER_"))
        .map(([name, value]) => [name.toLowerCase(), value]),
    ],
  };
}

export function unitProperties({ view, table, unit }: Subject): Properties {
  const { name, source, settings, definition, loadError } = unit;
  const [fragment = "", ...dropIns] = source.files.map(({ path }) => view.mirror.localize(path));
  const fileState = unit.isTransient ? "transient" : unitFileState(table.files, source.replica?.of ?? name);
  const { node, pod } = view.placementOf(unit);
  return {
    Id: ["s", name],
    Names: ["as", [name, ...source.aliases]],
    Following: ["s", ""],
    ...Object.fromEntries(
      relations.map((relation) => [relation, ["as", table.related(unit, relation).map((other) => other.name)]]),
    ),
    ...settingProperties(settings, "Unit"),
    Description: ["s", settings.Description || name],
    LoadState: ["s", definition.loadState],
    LoadError: ["(ss)", [loadError?.busName ?? "", loadError?.message ?? ""]],
    ...unitStateProperties(unit),
    FragmentPath: ["s", fragment],
    DropInPaths: ["as", dropIns],
    UnitFileState: ["s", fileState ?? ""],
    UnitFilePreset: ["s", fileState === undefined ? "" : "enabled"],
    NeedDaemonReload: [
      "b",
      fragment !== "" && JSON.stringify(table.currentSource(unit).files) !== JSON.stringify(source.files),
    ],
    CanStart: ["b", loadError === undefined && !settings.RefuseManualStart],
    CanStop: ["b", !settings.RefuseManualStop],
    CanReload: ["b", canReload(table, unit)],
    CanIsolate: ["b", loadError === undefined && settings.AllowIsolate && !settings.RefuseManualStart],
    CanFreeze: ["b", false],
    CanClean: ["as", []],
    Conditions: conditions(unit, "Condition"),
    Asserts: conditions(unit, "Assert"),
    Transient: ["b", unit.isTransient],
    Perpetual: ["b", false],
    Refs: ["as", unit.state.refs],
    ...Object.fromEntries(
      ["JobTimeout", "StartLimit", "Failure", "Success"].map((event) => [`${event}Action`, ["s", "none"]]),
    ),
    RevoadaNode: ["s", node],
    RevoadaPod: ["s", pod],
    RevoadaNotEnforced: ["as", unit.notEnforced],
    RevoadaWarning: ["s", notesOf(unit).join("; ")],
  };
}

function flagNames(prefixes: string): string[] {
  return Object.entries(commandFlags).flatMap(([prefix, flag]) => (prefixes.includes(prefix) ? flag : []));
}

function commandProperties({ settings, state }: Unit): Properties {
  const runs = [state.control, state.main, ...(state.runs ?? [])];
  return Object.fromEntries(
    commandKeys.flatMap((key) => {
      const rows = (flagsOf: (prefixes: string) => unknown): unknown[] =>
        settings[key].map(({ path, argv, prefixes }, index) => {
          const run = runs.find((one) => one?.key === key && one.index === index);
          const { startMs = 0, exitMs = 0, pid = 0, code = 0, status = 0 } = run ?? {};
          const times = [startMs, exitMs].flatMap((timeMs) => [timeMs * 1000, monotonicUs(timeMs)]);
          return [path, argv, flagsOf(prefixes), ...times, pid, code, status];
        });
      return [
        [key, ["a(sasbttttuii)", rows((prefixes) => prefixes.includes("-"))]],
        [`${key}Ex`, ["a(sasasttttuii)", rows(flagNames)]],
      ];
    }),
  );
}

function serviceState({ unit }: Subject): Properties {
  const { main, control, statusText = "", statusErrno = 0, restarts = 0, reloadResult = "success" } = unit.state;
  const idOf = (name: string, fact: string): number =>
    name === "" || unit.mainPid === 0 ? noId : Number(unit.state.facts?.[fact]);
  return {
    MainPID: ["u", unit.mainPid],
    ControlPID: ["u", control?.pid ?? 0],
    StatusText: [
      "s",
      unit.state.pod?.outage ?? [statusText, ...notesOf(unit)].filter((text) => text !== "").join("; "),
    ],
    StatusErrno: ["i", statusErrno],
    ReloadResult: ["s", reloadResult],
    CleanResult: ["s", "success"],
    UID: ["u", idOf(unit.settings.User, "U")],
    GID: ["u", idOf(unit.settings.User + unit.settings.Group, "G")],
    NRestarts: ["u", restarts],
    ...timeProperties("ExecMainStartTimestamp", main?.startMs),
    ...timeProperties("ExecMainExitTimestamp", main?.exitMs),
    ExecMainPID: ["u", main?.pid ?? 0],
    ExecMainCode: ["i", main?.code ?? 0],
    ExecMainStatus: ["i", main?.status ?? 0],
  };
}

function timerState({ view, table, unit }: Subject): Properties {
  const { settings, state } = unit;
  const ifUp = (dueMs: number | undefined): number => (isUp(unit.active) ? (dueMs ?? 0) : 0);
  const calendars = settings.calendars.map((calendar) => ({ calendar, dueMs: ifUp(calendarDueMs(unit, calendar)) }));
  const intervals = settings.intervals.map((one) => ({
    ...one,
    dueMs: ifUp(intervalDueMs({ table, state: view.state }, unit, one)),
  }));
  const earliest = (list: readonly { dueMs: number }[]): number =>
    Math.min(...list.map(({ dueMs }) => dueMs || Infinity));
  const delayMs = (state.deadlineMs ?? 0) - earliest([...calendars, ...intervals]);
  const nextMs = (list: readonly { dueMs: number }[]): number => {
    if (state.sub !== "waiting") return Infinity;
    return earliest(list) === Infinity ? 0 : earliest(list) + delayMs;
  };
  return {
    TimersMonotonic: [
      "a(stt)",
      intervals
        .map(({ key, spanMs, dueMs }) => [key.replace(/Sec$/, "USec"), spanMs * 1000, monotonicUs(dueMs)])
        .toReversed(),
    ],
    TimersCalendar: [
      "a(sst)",
      calendars.map(({ calendar, dueMs }) => ["OnCalendar", formatCalendar(calendar), dueMs * 1000]).toReversed(),
    ],
    NextElapseUSecRealtime: ["t", nextMs(calendars) * 1000],
    NextElapseUSecMonotonic: ["t", monotonicUs(nextMs(intervals))],
    ...timeProperties("LastTriggerUSec", state.lastTriggerMs),
  };
}

/** The properties of the interface of the unit's type that `PropertiesChanged` carries. */
export function typeStateProperties(subject: Subject): Properties {
  const { type, state } = subject.unit;
  if (type === "target") return {};
  return {
    Result: ["s", state.result],
    ...(type === "service" ? serviceState(subject) : {}),
    ...(type === "timer" ? timerState(subject) : {}),
  };
}

function typeDetails(subject: Subject): Properties {
  const { table, unit } = subject;
  const { settings, state } = unit;
  const watches = settings.watches.map(({ kind, address }) => [kind, address]);
  switch (unit.type) {
    case "service":
      return {
        ...commandProperties(unit),
        WatchdogUSec: ["t", state.invocationId === undefined ? Infinity : settings.WatchdogSec * 1000],
        EnvironmentFiles: [
          "a(sb)",
          settings.environmentFiles.map((path) => [path.replace(/^-/, ""), path.startsWith("-")]),
        ],
        ControlGroup: ["s", state.pod?.hasProcesses === true ? controlGroupOf(subject) : ""],
        ...Object.fromEntries(["MemoryCurrent", "CPUUsageNSec", "TasksCurrent"].map((name) => [name, ["t", Infinity]])),
      };
    case "socket":
      return {
        Listen: ["a(ss)", watches],
        TimeoutUSec: ["t", settings.TimeoutStartSec * 1000],
        NAccepted: ["u", state.accepted ?? 0],
        NRefused: ["u", state.refused ?? 0],
        NConnections: ["u", connectionsOf(table, unit).length],
        ControlGroup: ["s", controlGroupOf(subject)],
      };

    case "path":
      return { Paths: ["a(ss)", watches.toReversed()] };
    default:
      return {};
  }
}

export function typeProperties(subject: Subject): Properties {
  return {
    ...settingProperties(subject.unit.settings, sectionOf(subject.unit.type)),
    ...typeStateProperties(subject),
    ...typeDetails(subject),
  };
}
