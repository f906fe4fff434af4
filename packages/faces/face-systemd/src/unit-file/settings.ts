// The settings that take effect, grouped by the type of their value, with their defaults.
// They keep the names that they have in unit files.
import type { Calendar } from "./calendar.ts";
import { capabilitySets } from "./capabilities.ts";
import type { Command } from "./command.ts";

export const flags = {
  DefaultDependencies: true,
  StopWhenUnneeded: false,
  RefuseManualStart: false,
  RefuseManualStop: false,
  AllowIsolate: false,
  IgnoreOnIsolate: false,
  RemainAfterExit: false,
  GuessMainPID: true,
  SendSIGKILL: true,
  SendSIGHUP: false,
  IgnoreSIGPIPE: true,
  NoNewPrivileges: false,
  PrivateTmp: false,
  NonBlocking: false,
  Persistent: false,
  RemainAfterElapse: true,
  FixedRandomDelay: false,
  Accept: false,
  RemoveOnStop: false,
  ReusePort: false,
  KeepAlive: false,
  NoDelay: false,
  MakeDirectory: false,
  Singleton: true,
} as const;

/** In milliseconds. */
export const spans = {
  StartLimitIntervalSec: 10_000,
  RestartSec: 100,
  WatchdogSec: 0,
  AccuracySec: 60_000,
  RandomizedDelaySec: 0,
  TriggerLimitIntervalSec: 2000,
} as const;

/** In milliseconds. 0 means no timeout, and is read as `Infinity`. */
export const timeouts = {
  JobTimeoutSec: 0,
  JobRunningTimeoutSec: 0,
  TimeoutStartSec: 90_000,
  TimeoutStopSec: 90_000,
  TimeoutAbortSec: 90_000,
  RuntimeMaxSec: 0,
} as const;

/** Default, minimum and maximum. */
export const integers = {
  StartLimitBurst: [5, 0, 0xffff_ffff],
  TriggerLimitBurst: [200, 0, 0xffff_ffff],
  MaxConnections: [64, 1, 0xffff_ffff],
  Backlog: [0x7fff_ffff, 0, 0xffff_ffff],
  Nice: [0, -20, 19],
  OOMScoreAdjust: [0, -1000, 1000],
  Replicas: [1, 1, 100],
} as const;

export const modes = {
  UMask: 0o22,
  SocketMode: 0o666,
  DirectoryMode: 0o755,
  RuntimeDirectoryMode: 0o755,
  StateDirectoryMode: 0o755,
  CacheDirectoryMode: 0o755,
  LogsDirectoryMode: 0o755,
  ConfigurationDirectoryMode: 0o755,
} as const;

export const signals = { KillSignal: 15, RestartKillSignal: 15, FinalKillSignal: 9, WatchdogSignal: 6 } as const;

/** The first value is the default. */
export const choices = {
  CollectMode: ["inactive", "inactive-or-failed"],
  OnFailureJobMode: [
    "replace",
    "fail",
    "replace-irreversibly",
    "isolate",
    "flush",
    "ignore-dependencies",
    "ignore-requirements",
  ],
  OnSuccessJobMode: [
    "fail",
    "replace",
    "replace-irreversibly",
    "isolate",
    "flush",
    "ignore-dependencies",
    "ignore-requirements",
  ],
  Type: ["simple", "exec", "forking", "oneshot", "notify", "dbus", "idle"],
  ExitType: ["main", "cgroup"],
  Restart: ["no", "always", "on-success", "on-failure", "on-abnormal", "on-abort", "on-watchdog"],
  NotifyAccess: ["none", "main", "exec", "all"],
  KillMode: ["control-group", "mixed", "process", "none"],
  TimeoutStartFailureMode: ["terminate", "abort", "kill"],
  TimeoutStopFailureMode: ["terminate", "abort", "kill"],
  RuntimeDirectoryPreserve: ["no", "yes", "restart"],
  ProtectSystem: ["no", "yes", "full", "strict"],
  ProtectHome: ["no", "yes", "read-only", "tmpfs"],
  BindIPv6Only: ["default", "both", "ipv6-only"],
  Manager: ["cluster", "host", "user"],
} as const;

export const texts = {
  Description: "",
  SourcePath: "",
  User: "",
  Group: "",
  WorkingDirectory: "",
  PIDFile: "",
  BusName: "",
  SyslogIdentifier: "",
  StandardInput: "null",
  StandardOutput: "journal",
  StandardError: "inherit",
  Unit: "",
  FileDescriptorName: "",
  DefaultInstance: "",
} as const;

/** `Infinity` when not set. `CPUQuota` is in percent of one CPU. */
export const quotas = ["MemoryMax", "MemoryHigh", "TasksMax", "CPUQuota", "CPUWeight"] as const;

/** The specifier of the directory below which each is created. */
export const directories = {
  RuntimeDirectory: "t",
  StateDirectory: "S",
  CacheDirectory: "C",
  LogsDirectory: "L",
  ConfigurationDirectory: "E",
} as const;

export const lists = [
  "Documentation",
  "Environment",
  "UnsetEnvironment",
  "PassEnvironment",
  "ReadOnlyPaths",
  "ReadWritePaths",
  "InaccessiblePaths",
  "Sockets",
  "WantedBy",
  "RequiredBy",
  "Alias",
  "Also",
  "Nodes",
  "Zones",
] as const;

export const commandKeys = [
  "ExecCondition",
  "ExecStartPre",
  "ExecStart",
  "ExecStartPost",
  "ExecReload",
  "ExecStop",
  "ExecStopPost",
] as const;
export type CommandKey = (typeof commandKeys)[number];

/** Exit statuses, and signals as negative numbers. */
export const statusKeys = ["SuccessExitStatus", "RestartPreventExitStatus", "RestartForceExitStatus"] as const;

/** `Limit*=` in the order of the resource numbers of Linux. */
export const resourceNames: readonly string[] =
  "CPU FSIZE DATA STACK CORE RSS NPROC NOFILE MEMLOCK AS LOCKS SIGPENDING MSGQUEUE NICE RTPRIO RTTIME".split(" ");

/** Each dependency that a unit can declare, and its name as the other unit sees it. */
export const inverseRelations = {
  Requires: "RequiredBy",
  Requisite: "RequisiteOf",
  Wants: "WantedBy",
  BindsTo: "BoundBy",
  PartOf: "ConsistsOf",
  Upholds: "UpheldBy",
  Conflicts: "ConflictedBy",
  Before: "After",
  After: "Before",
  OnSuccess: "OnSuccessOf",
  OnFailure: "OnFailureOf",
  Triggers: "TriggeredBy",
  PropagatesReloadTo: "ReloadPropagatedFrom",
  ReloadPropagatedFrom: "PropagatesReloadTo",
  PropagatesStopTo: "StopPropagatedFrom",
  StopPropagatedFrom: "PropagatesStopTo",
} as const;
export type DeclaredRelation = keyof typeof inverseRelations;
export type Relation = DeclaredRelation | (typeof inverseRelations)[DeclaredRelation];

export interface Dependency {
  readonly relation: DeclaredRelation;
  readonly name: string;
}

export interface Condition {
  readonly isAssert: boolean;
  /** The key without `Condition` or `Assert`. */
  readonly test: string;
  readonly argument: string;
  readonly isNegated: boolean;
  /** Written with `|`: one such condition must hold. */
  readonly isTrigger: boolean;
}

type NumberKey = keyof (typeof spans & typeof timeouts & typeof integers & typeof modes & typeof signals);

export type Settings = Record<keyof typeof flags, boolean> &
  Record<NumberKey | (typeof quotas)[number], number> &
  Record<keyof typeof texts, string> &
  Record<(typeof lists)[number] | keyof typeof directories, string[]> &
  Record<keyof typeof capabilitySets, readonly string[]> &
  Record<CommandKey, Command[]> &
  Record<(typeof statusKeys)[number], number[]> & {
    -readonly [Key in keyof typeof choices]: (typeof choices)[Key][number];
  } & {
    dependencies: Dependency[];
    conditions: Condition[];
    /** With the prefix `-` where the file is optional. */
    environmentFiles: string[];
    inputText: string;
    limits: Record<string, { readonly soft: number; readonly hard: number }>;
    calendars: Calendar[];
    intervals: { readonly key: string; readonly spanMs: number }[];
    /** The addresses of a socket unit, or the paths of a path unit. */
    watches: { readonly kind: string; readonly address: string }[];
  };

export function defaultSettings(): Settings {
  const own = ["dependencies", "conditions", "environmentFiles", "calendars", "intervals", "watches"];
  const empty = [...lists, ...Object.keys(directories), ...commandKeys, ...statusKeys, ...own];
  return Object.fromEntries([
    ...Object.entries({
      ...flags,
      ...spans,
      ...modes,
      ...signals,
      ...texts,
      ...capabilitySets,
      inputText: "",
      limits: {},
    }),
    ...Object.entries(timeouts).map(([key, value]) => [key, value || Infinity]),
    ...Object.entries({ ...integers, ...choices }).map(([key, [value]]) => [key, value]),
    ...quotas.map((key) => [key, Infinity]),
    ...empty.map((key) => [key, []]),
  ]) as Settings;
}
