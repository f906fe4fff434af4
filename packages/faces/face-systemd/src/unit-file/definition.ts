import { assign } from "./assign.ts";
import { isKnownKey } from "./known-keys.ts";
import { type DeclaredRelation, defaultSettings, type Settings } from "./settings.ts";
import { type MachineFacts, specifierResolver } from "./specifiers.ts";
import { type Assignment, parseSyntax } from "./syntax.ts";
import { isTemplate, sectionOf, splitName, stemOf, withInstance } from "./unit-name.ts";
import { mergeEnvironment } from "./values.ts";
import { SettingError } from "./words.ts";

/** A unit file or a drop-in. */
export interface SourceFile {
  readonly path: string;
  readonly text: string;
}

/** The result of reading a unit file and its drop-ins. */
export interface Definition {
  readonly loadState: "loaded" | "not-found" | "masked" | "bad-setting" | "error";
  readonly settings: Readonly<Settings>;
  /** The assignments of known keys, in the order in which they apply. */
  readonly assignments: readonly Assignment[];
  /** Each as `FILE:LINE: message`. */
  readonly warnings: readonly string[];
  /** Why the load state is `bad-setting` or `error`. */
  readonly error: string | undefined;
  /** Valid settings that have no effect on a cluster. */
  readonly notEnforced: readonly string[];
}

interface Reading {
  readonly name: string;
  readonly resolve: (text: string) => string;
  readonly settings: Settings;
  readonly assigned: Set<string>;
  readonly assignments: Assignment[];
  readonly warnings: string[];
  readonly notEnforced: Set<string>;
}

const synonyms: Readonly<Record<string, readonly string[]>> = {
  TimeoutSec: ["TimeoutStartSec", "TimeoutStopSec"],
  StartLimitInterval: ["StartLimitIntervalSec"],
  MemoryLimit: ["MemoryMax"],
  BindTo: ["BindsTo"],
  PropagateReloadTo: ["PropagatesReloadTo"],
  PropagateReloadFrom: ["ReloadPropagatedFrom"],
  Service: ["Unit"],
  ReadOnlyDirectories: ["ReadOnlyPaths"],
  ReadWriteDirectories: ["ReadWritePaths"],
  InaccessibleDirectories: ["InaccessiblePaths"],
};

/** Begins the entries of `notEnforced` for the prefixes `+` and `!`, which do work where units may act as root. */
export const privilegesOf = "the privileges of ";

/** Settings that are parsed and shown by `systemctl show`, but have no effect. */
const shownOnly = [
  /^Socket\.(Exec|Protect|PrivateTmp|Read(Only|Write)|Inaccessible|CapabilityBoundingSet|AmbientCapabilities)/,
  /^Service\.(MemoryHigh|BusName|Standard\w+=tty|Exec\w+=[-@:]*[+!])/,
  // The node resolves only the specifiers of the user.
  /^Service\.(ReadOnly|ReadWrite|Inaccessible)\w+=.*%[aAbBgHlmMoqvwW]/,
];

/** True for a value that asks for nothing. `RestrictAddressFamilies=none` and an empty `CapabilityBoundingSet=` ask for the most. */
function isOff({ key, value }: Assignment): boolean {
  if (value === "none") return key.endsWith("Action") || key === "IOSchedulingClass";
  return /^(|no|false|off)$/.test(value) && key !== "CapabilityBoundingSet";
}

function applyAssignment(reading: Reading, assignment: Assignment): void {
  const { section, key, value } = assignment;
  for (const setting of synonyms[key] ?? [key]) {
    const isApplied = assign(reading.settings, setting, value, reading.resolve);
    reading.assigned.add(setting);
    if (isOff(assignment)) reading.notEnforced.delete(`${key}=`);
    const hasEffect = isApplied && !shownOnly.some((pattern) => pattern.test(`${section}.${key}=${value}`));
    if (hasEffect || isOff(assignment)) continue;
    reading.notEnforced.add(
      section === "Service" && isApplied && key.startsWith("Exec") ? `${privilegesOf}${key}=` : `${key}=`,
    );
  }
}

/** Reads one file up to its first fatal error, whose load state it returns. */
function readFile(reading: Reading, { path, text }: SourceFile): "error" | "bad-setting" | undefined {
  const parsed = parseSyntax(text, ["Unit", sectionOf(splitName(reading.name).type), "Install", "X-Revoada"]);
  const warn = (line: number, message: string): void => void reading.warnings.push(`${path}:${line}: ${message}`);
  for (const assignment of parsed.assignments) {
    const { section, key, value, line } = assignment;
    if (!isKnownKey(section, key)) {
      if (!key.startsWith("X-")) warn(line, `Unknown key '${key}' in section [${section}], ignoring.`);
      continue;
    }
    reading.assignments.push(assignment);
    try {
      applyAssignment(reading, assignment);
    } catch (error) {
      if (!(error instanceof SettingError)) throw error;
      // Ignoring a bad placement would run the unit where it was not meant to run.
      const isFatal = error.isFatal || section === "X-Revoada";
      warn(line, `Failed to parse ${key}=${value}${isFatal ? "" : ", ignoring"}: ${error.message}.`);
      if (isFatal) return "bad-setting";
    }
  }
  for (const { line, message } of parsed.warnings) warn(line, message);
  return parsed.isBroken ? "error" : undefined;
}

/** Fills in the defaults that depend on other settings. */
function completeSettings({ name, settings, assigned, assignments }: Reading): void {
  const { type, prefix } = splitName(name);
  const fallback = <Key extends keyof Settings>(key: Key, value: Settings[Key]): void => {
    if (!assigned.has(key)) settings[key] = value;
  };
  if (settings.BusName !== "") fallback("Type", "dbus");
  else if (settings.ExecStart.length === 0) fallback("Type", "oneshot");
  if (type === "service" && settings.Type === "oneshot") fallback("TimeoutStartSec", Infinity);
  if (type === "socket" && !settings.Accept) fallback("TriggerLimitBurst", 20);
  if (settings.inputText !== "") fallback("StandardInput", "data");
  if (/^(socket|tty)/.test(settings.StandardInput)) fallback("StandardOutput", "inherit");
  fallback("TimeoutAbortSec", settings.TimeoutStopSec);
  fallback("RestartKillSignal", settings.KillSignal);
  fallback("JobRunningTimeoutSec", settings.JobTimeoutSec);
  if (settings.NotifyAccess === "none" && (settings.Type === "notify" || settings.WatchdogSec > 0))
    settings.NotifyAccess = "main";
  // The user is not allocated, but the sandbox that comes with it holds.
  if (/^(1|yes|true|on)$/.test(assignments.findLast(({ key }) => key === "DynamicUser")?.value ?? "")) {
    Object.assign(settings, { PrivateTmp: true, ProtectSystem: "strict", NoNewPrivileges: true });
    if (settings.ProtectHome === "no") settings.ProtectHome = "read-only";
  }
  settings.Environment = mergeEnvironment(settings.Environment);
  settings.FileDescriptorName ||= name;
  if (type !== "service" && type !== "target")
    settings.Unit ||= `${settings.Accept ? `${prefix}@` : stemOf(name)}.service`;
}

function addImplicitDependencies({ name, settings }: Reading): void {
  const { type, prefix, instance } = splitName(name);
  const add = (other: string, ...relations: DeclaredRelation[]): void =>
    void settings.dependencies.push(...relations.map((relation) => ({ relation, name: other })));
  if (settings.Unit !== "" && !settings.Accept) add(settings.Unit, "Triggers", "Before");
  for (const socket of settings.Sockets) add(socket, "Wants", "After");
  if (settings.DefaultDependencies) {
    add("shutdown.target", "Conflicts", "Before");
    if (type === "service") add("basic.target", "Requires", "After");
    else if (type !== "target") add(`${type}s.target`, "Before");
  }
  settings.dependencies = settings.dependencies
    .map((one) => (isTemplate(one.name) ? { ...one, name: withInstance(one.name, instance || prefix) } : one))
    .filter((one) => one.name !== name);
}

function serviceError({ settings, assigned }: Reading): string | undefined {
  const { Type, ExecStart, ExecStop, Restart } = settings;
  if (Type === "dbus" && settings.BusName === "") return "Type=dbus needs BusName=";
  if (Type !== "oneshot") return ExecStart.length === 1 ? undefined : `Type=${Type} needs exactly one ExecStart=`;
  if (Restart === "always" || Restart === "on-success") return `Type=oneshot does not allow Restart=${Restart}`;
  if (settings.ExitType === "cgroup") return "Type=oneshot does not allow ExitType=cgroup";
  if (ExecStart.length > 0 || assigned.has("SuccessAction") || (ExecStop.length > 0 && settings.RemainAfterExit))
    return undefined;
  return "a service needs ExecStart=, or ExecStop= with RemainAfterExit=yes";
}

function unitError(reading: Reading): string | undefined {
  const { name, settings, assigned } = reading;
  const { type } = splitName(name);
  if (type === "service") return serviceError(reading);
  if (settings.Manager !== "cluster") return "Manager= is for services only";
  if (type === "timer" && settings.calendars.length + settings.intervals.length === 0)
    return "a timer needs OnCalendar= or an On…Sec= setting";
  if (type === "path" && settings.watches.length === 0) return "a path unit needs a path to watch";
  if (type !== "socket") return undefined;
  if (settings.watches.length === 0)
    return "a socket needs ListenStream=, ListenDatagram=, ListenSequentialPacket= or ListenFIFO=";
  if (settings.Accept && assigned.has("Unit")) return "Accept=yes does not allow Service=";
  if (settings.Accept && settings.watches.some(({ kind }) => kind === "Datagram" || kind === "FIFO"))
    return "Accept=yes needs sockets that take connections";
  return undefined;
}

/** Reads a unit from its file, followed by its drop-ins. Without files it is `not-found`; an empty file masks it. */
export function readDefinition(
  name: string,
  [fragment, ...dropIns]: readonly SourceFile[],
  facts?: MachineFacts,
): Definition {
  const reading: Reading = {
    name,
    resolve: specifierResolver(name, facts),
    settings: defaultSettings(),
    assigned: new Set(),
    assignments: [],
    warnings: [],
    notEnforced: new Set(),
  };
  const { settings, assignments, warnings } = reading;
  const result = (loadState: Definition["loadState"], error?: string): Definition => {
    const notEnforced = settings.Manager === "cluster" ? [...reading.notEnforced] : [];
    return { loadState, settings, assignments, warnings, error, notEnforced };
  };
  if (fragment === undefined) return result("not-found");
  if (fragment.text === "") return result("masked");
  const failure = readFile(reading, fragment);
  if (failure !== undefined) return result(failure, warnings.at(-1));
  // As in systemd, an error in a drop-in only skips the rest of that drop-in.
  for (const dropIn of dropIns) readFile(reading, dropIn);
  completeSettings(reading);
  addImplicitDependencies(reading);
  const error = unitError(reading);
  return error === undefined ? result("loaded") : result("bad-setting", `${fragment.path}: ${error}`);
}
