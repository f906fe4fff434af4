import type { ShimCommand, SpawnCommand } from "../core/shim-link.ts";
import { expandArguments, parseEnvironmentFile } from "../unit-file/environment.ts";
import { entriesGlob, escapeGlob } from "../unit-file/glob.ts";
import { directories, resourceNames, type Settings } from "../unit-file/settings.ts";
import { specifierResolver } from "../unit-file/specifiers.ts";
import { mergeEnvironment, withoutVariables } from "../unit-file/values.ts";
import { SettingError } from "../unit-file/words.ts";
import type { WireCommand } from "./channel.ts";
import { holds } from "./conditions.ts";
import type { Machine } from "./machine.ts";

export const searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** What is needed to turn the manager's commands into the shim's. */
export interface CommandContext {
  readonly pod: string;
  readonly settings: Readonly<Settings>;
  /** Set by `systemctl set-environment`. */
  readonly environment: readonly string[];
}

const directoryMode = 0o755;

type DirectoryKey = keyof typeof directories;
const directoryKeys = Object.keys(directories) as DirectoryKey[];
const directoryExitStatuses = {
  RuntimeDirectory: 233,
  StateDirectory: 238,
  CacheDirectory: 239,
  LogsDirectory: 240,
  ConfigurationDirectory: 241,
};

function pathsOf({ facts }: Machine, settings: Settings, key: DirectoryKey): string[] {
  return settings[key].map((path) => `${specifierResolver("", facts)(`%${directories[key]}`)}/${path}`);
}

function directoriesToCreate(machine: Machine, settings: Settings): string[] {
  return directoryKeys.flatMap((key) =>
    pathsOf(machine, settings, key).flatMap((path) => [
      // Anybody can create names in /var/tmp, so the shim first checks that the user owns this one.
      ...(path.startsWith(machine.scratch)
        ? [`${directoryExitStatuses[key]}:${directoryMode}:${machine.scratch}`]
        : []),
      `${directoryExitStatuses[key]}:${settings[`${key}Mode`]}:${path}`,
    ]),
  );
}

/** The number on Linux, whichever system runs the manager. */
const permissionDenied = 13;

/** Read for each command, on the unit's machine. The content is never stored in the cluster. */
async function readEnvironmentFiles({ channel, facts }: Machine, patterns: readonly string[]): Promise<string[]> {
  const assignments: string[][] = [];
  for (const given of patterns) {
    const pattern = given.replace(/^-/, "");
    const found = ((await channel.query("glob", pattern)) ?? "").split("\0").filter((path) => path !== "");
    // A directory that is closed to the user has no matches either, which reading it reveals.
    const paths = found.length > 0 ? found.sort() : [pattern.replace(/\/[^/]*[*?[{].*/s, "/")];
    for (const path of paths) {
      const { text, errno } = await channel.read(path);
      // systemd would have read this file as root, so even an optional one must not be skipped.
      if (errno === permissionDenied)
        throw new SettingError(
          `cannot read the environment file ${pattern}: permission denied for user ${facts["u"]}, and this node does not let units act as root`,
        );
      if (errno !== 0 && pattern === given) throw new SettingError(`cannot read the environment file ${pattern}`);
      assignments.push(parseEnvironmentFile(text));
    }
  }
  return assignments.flat();
}

function baseEnvironment(machine: Machine, { environment, settings }: CommandContext): string[] {
  const { h: home, u: user, s: shell, t: runtime } = machine.facts;
  const isPassed = (text: string): boolean =>
    text.startsWith("REVOADA_") || settings.PassEnvironment.some((name) => text.startsWith(`${name}=`));
  const login = [
    `HOME=${home}`,
    `USER=${user}`,
    `LOGNAME=${user}`,
    `SHELL=${shell}`,
    ...(runtime === undefined ? [] : [`XDG_RUNTIME_DIR=${runtime}`]),
  ];
  return [`PATH=${searchPath}`, "LANG=C.UTF-8", ...login, ...machine.environment.filter(isPassed), ...environment];
}

/** Standard input, output and error. The shim's own descriptors 1 and 2 lead to the pod's log. */
function streamsOf(
  { StandardInput, StandardOutput, StandardError, inputText }: Settings,
  hasSocket: boolean,
): string[] {
  const output = (target: string, log: string): string => {
    if (target === "socket" && hasSocket) return target;
    return target.includes(":") ? target : target === "null" ? "file:/dev/null" : log;
  };
  const inputs: Record<string, string> = { data: `data:${inputText}`, ...(hasSocket ? { socket: "socket" } : {}) };
  const stdin = StandardInput.startsWith("file:")
    ? StandardInput.replace("file", "read")
    : (inputs[StandardInput] ?? "read:/dev/null");
  const stdout = output(StandardOutput === "inherit" && stdin === "socket" ? "socket" : StandardOutput, "dup:1");
  const sharesOutput = stdout !== "dup:1" && (StandardError === "inherit" || StandardError === StandardOutput);
  return [stdin, stdout, sharesOutput ? "dup:1" : output(StandardError, "dup:2")];
}

/** The first of these that exists is used. */
function workingDirectories({ facts: { h: home = "/" } }: Machine, { WorkingDirectory }: Settings): string[] {
  const path = WorkingDirectory.replace(/^-/, "").replace(/^~$/, () => home) || "/";
  return WorkingDirectory.startsWith("-") ? [path, "/"] : [path];
}

async function spawn(
  machine: Machine,
  context: CommandContext,
  { role, command, variables, isStart, sockets }: SpawnCommand,
): Promise<WireCommand> {
  const { settings } = context;
  const { NotifyAccess, WatchdogSec, PIDFile } = settings;
  const streams = streamsOf(settings, sockets.length > 0);
  const names = streams.includes("socket") ? [] : sockets.flatMap((socket) => socket.names);
  const hasWatchdog = isStart && WatchdogSec > 0 && WatchdogSec < Infinity;
  const mayNotify = NotifyAccess !== "none" && (isStart || NotifyAccess !== "main");
  const all = mergeEnvironment([
    ...baseEnvironment(machine, context),
    ...variables,
    ...(mayNotify ? [`NOTIFY_SOCKET=@revoada-notify-${context.pod}`] : []),
    ...(hasWatchdog ? [`WATCHDOG_USEC=${Math.round(WatchdogSec * 1000)}`] : []),
    ...(names.length > 0 ? [`LISTEN_FDS=${names.length}`, `LISTEN_FDNAMES=${names.join(":")}`] : []),
    ...(PIDFile === "" ? [] : [`PIDFILE=${PIDFile}`]),
    ...directoryKeys
      .filter((key) => settings[key].length > 0)
      .map(
        (key) => `${key.replace("Directory", "_Directory").toUpperCase()}=${pathsOf(machine, settings, key).join(":")}`,
      ),
    ...settings.Environment,
    ...(await readEnvironmentFiles(machine, settings.environmentFiles)),
  ]);
  const environment = withoutVariables(all, settings.UnsetEnvironment);
  const limit = (value: number): number => (value >= 2 ** 63 ? -1 : value);
  return {
    op: "spawn",
    role,
    isStart,
    environment,
    streams,
    paths: command.path.startsWith("/")
      ? [command.path]
      : searchPath.split(":").map((directory) => `${directory}/${command.path}`),
    argv: expandArguments(command, environment),
    pidVariables: [...(names.length > 0 ? ["LISTEN_PID"] : []), ...(hasWatchdog ? ["WATCHDOG_PID"] : [])],
    sockets: sockets.map(({ pod, connection }) => `${pod}:${connection}`),
    passSockets: names.length > 0,
    nonBlocking: settings.NonBlocking,
    directories: directoriesToCreate(machine, settings),
    workingDirectories: workingDirectories(machine, settings),
    limits: Object.entries(settings.limits).map(
      ([name, { soft, hard }]) => `${resourceNames.indexOf(name)}:${limit(soft)}:${limit(hard)}`,
    ),
    reportExec: role === "main" && (settings.Type === "exec" || settings.Type === "dbus"),
    notifyAccess: NotifyAccess,
    umask: settings.UMask,
    nice: settings.Nice,
    oomScore: settings.OOMScoreAdjust,
    ignorePipe: settings.IgnoreSIGPIPE,
    noNewPrivileges: settings.NoNewPrivileges,
    // `!!` is for kernels without ambient capabilities.
    privileges: command.prefixes.includes("!!") ? "" : command.prefixes.replaceAll(/[^+!]/g, ""),
  };
}

function listen(settings: Settings): WireCommand {
  return {
    op: "listen",
    addresses: settings.watches.map(({ kind, address }) => `${kind}:${address}`),
    mode: settings.SocketMode,
    directoryMode: settings.DirectoryMode,
    backlog: Math.min(settings.Backlog, 65_535),
    reusePort: settings.ReusePort,
    keepAlive: settings.KeepAlive,
    noDelay: settings.NoDelay,
    ipv6Only: settings.BindIPv6Only === "ipv6-only",
  };
}

function watch({ watches, MakeDirectory, DirectoryMode }: Settings): WireCommand {
  const paths = (...kinds: string[]): string[] =>
    watches.filter(({ kind }) => kinds.includes(kind)).map(({ address }) => address);
  return {
    op: "watch",
    patterns: [
      ...paths("PathExists").map(escapeGlob),
      ...paths("PathExistsGlob"),
      ...paths("DirectoryNotEmpty").map(entriesGlob),
    ],
    paths: paths("PathChanged", "PathModified"),
    directories: MakeDirectory ? paths("PathChanged", "PathModified", "DirectoryNotEmpty") : [],
    directoryMode: DirectoryMode,
  };
}

/** Results that are computed here go through the shim too, which numbers all events. */
const emit = (type: string, text: string): WireCommand => ({ op: "emit", type, text });

/** Resolves a command against the unit's settings and its machine. */
export async function toWire(machine: Machine, context: CommandContext, command: ShimCommand): Promise<WireCommand> {
  const { settings } = context;
  switch (command.op) {
    case "hello":
      return emit(
        "ready",
        Object.entries(machine.facts)
          .map((fact) => fact.join("="))
          .join("\n"),
      );
    case "check": {
      const seen = { ...machine, environment: baseEnvironment(machine, context) };
      return emit(
        "checked",
        (await Promise.all(settings.conditions.map((one) => holds(seen, one)))).map(Number).join(""),
      );
    }
    case "spawn":
      return spawn(machine, context, command).catch((error: unknown) =>
        error instanceof SettingError ? emit("failed", error.message) : Promise.reject(error),
      );
    case "clean": {
      const isKept = { yes: true, no: false, restart: command.isRestarting }[settings.RuntimeDirectoryPreserve];
      return {
        op: "remove",
        files: settings.PIDFile,
        directories: isKept ? [] : pathsOf(machine, settings, "RuntimeDirectory"),
      };
    }
    case "listen":
      return listen(settings);
    case "poll":
      return { op: "poll", accept: settings.Accept };
    case "unlisten":
      return {
        op: "unlisten",
        files: settings.watches
          .map(({ address }) => address)
          .filter((path) => settings.RemoveOnStop && path.startsWith("/")),
      };
    case "watch":
      return watch(settings);
    default:
      return command;
  }
}
