import { OptionError, type Options } from "./ini.ts";
import { boolean, byteSize, environment, findSignal, integer, invalid, list, processName, words } from "./values.ts";

export const channels = ["stdout", "stderr"] as const;
export type Channel = (typeof channels)[number];

/** Stays in the options until the process starts, since its node is not known before. */
export const hostPlaceholder = "%(host_node_name)s";

export interface LogConfig {
  readonly isKept: boolean;
  readonly maxBytes: number;
  readonly emitsEvents: boolean;
  /** The file that the output is also written to. With a `maxBytes` of 0 it is not rotated. */
  readonly file: { readonly path: string; readonly maxBytes: number; readonly backups: number } | undefined;
}

/** The parsed options of one process. */
export interface ProcessConfig extends Readonly<Record<Channel, LogConfig>> {
  readonly name: string;
  readonly command: readonly string[];
  readonly directory: string | undefined;
  readonly environment: Readonly<Record<string, string>>;
  readonly user: string | undefined;
  readonly umask: number | undefined;
  readonly priority: number;
  readonly autostart: boolean;
  readonly autorestart: boolean | "unexpected";
  readonly exitCodes: readonly number[];
  readonly startSeconds: number;
  readonly startRetries: number;
  readonly stopSignal: NodeJS.Signals;
  readonly stopWaitSeconds: number;
  readonly stopAsGroup: boolean;
  readonly redirectStderr: boolean;
  /** The event types that it subscribes to. Empty unless it is an event listener. */
  readonly events: readonly string[];
  readonly bufferSize: number;
  readonly nodes: readonly string[];
  readonly zones: readonly string[];
  readonly ports: readonly number[];
  readonly isSingleton: boolean;
}

const eventTypes = new Set(
  Object.entries({
    EVENT: [],
    PROCESS_STATE: ["STOPPED", "STARTING", "RUNNING", "BACKOFF", "STOPPING", "EXITED", "FATAL", "UNKNOWN"],
    PROCESS_LOG: ["STDOUT", "STDERR"],
    PROCESS_COMMUNICATION: ["STDOUT", "STDERR"],
    PROCESS_GROUP: ["ADDED", "REMOVED"],
    REMOTE_COMMUNICATION: [],
    SUPERVISOR_STATE_CHANGE: ["RUNNING", "STOPPING"],
    TICK: ["5", "60", "3600"],
  }).flatMap(([type, subtypes]) => [type, ...subtypes.map((subtype) => `${type}_${subtype}`)]),
);

const seconds = integer(0, 7 * 86_400);
const defaultLogBytes = 50 * 1024 * 1024;
const defaultBackups = 10;
const maxBackups = 1_000;

/** Parses one option, and names it in the error. */
export function option<T>(options: Options, key: string, parse: (text: string) => T, fallback: string = ""): T {
  try {
    return parse(options[key] ?? fallback);
  } catch (error) {
    throw error instanceof OptionError ? new OptionError(`${key}: ${error.message}`) : error;
  }
}

/** Parses expanded options with supervisord's defaults. Throws an {@link OptionError}. */
export function processConfig(options: Options): ProcessConfig {
  const get = <T>(key: string, parse: (text: string) => T, fallback?: string): T =>
    option(options, key, parse, fallback);
  const redirectStderr = get("redirect_stderr", boolean, "false");
  const events = get("events", (text) =>
    list(text.toUpperCase()).map((type) => (eventTypes.has(type) ? type : invalid("an event type", type))),
  );
  if (redirectStderr && events.length > 0)
    throw new OptionError("redirect_stderr would break the event listener protocol");
  const log = (channel: Channel): LogConfig => ({
    isKept: !/^(?:none|off)$/i.test(options[`${channel}_logfile`] ?? "") && !(channel === "stderr" && redirectStderr),
    maxBytes: get(`${channel}_logfile_maxbytes`, byteSize, "0") || defaultLogBytes,
    emitsEvents: get(`${channel}_events_enabled`, boolean, "false"),
    file: channel === "stderr" && redirectStderr ? undefined : logFile(options, channel),
  });
  return {
    name: get("process_name", processName),
    command: get("command", words),
    directory: options["directory"] || undefined,
    environment: get("environment", environment),
    user: options["user"] || undefined,
    umask: get("umask", umask),
    priority: get("priority", integer(), "999"),
    autostart: get("autostart", boolean, "true"),
    autorestart: get(
      "autorestart",
      (text) => (/^unexpected$/i.test(text) ? "unexpected" : boolean(text)),
      "unexpected",
    ),
    exitCodes: get("exitcodes", (text) => list(text).map(integer(0, 255)), "0"),
    startSeconds: get("startsecs", seconds, "1"),
    startRetries: get("startretries", integer(0, Number.MAX_SAFE_INTEGER), "3"),
    stopSignal: get("stopsignal", (text) => findSignal(text) ?? invalid("a signal", text), "TERM"),
    stopWaitSeconds: get("stopwaitsecs", seconds, "10"),
    stopAsGroup: get("stopasgroup", boolean, "false"),
    redirectStderr,
    stdout: log("stdout"),
    stderr: log("stderr"),
    events,
    bufferSize: get("buffer_size", integer(1, 10_000), "10"),
    nodes: get("revoada_nodes", list),
    zones: get("revoada_zones", list),
    ports: get("revoada_ports", (text) => list(text).map(integer(1, 65_535))),
    isSingleton: get("revoada_singleton", boolean, "true"),
  };
}

function logFile(options: Options, channel: Channel): LogConfig["file"] {
  const path = options[`${channel}_logfile`] ?? "";
  if (/^(?:$|auto$|none$|off$|syslog$|\/dev\/|\/proc\/)/i.test(path)) return undefined;
  // Stored programs may have any text here.
  const [backups = defaultBackups] = /^\d+$/.exec(options[`${channel}_logfile_backups`] ?? "") ?? [];
  const maxBytes = option(options, `${channel}_logfile_maxbytes`, byteSize, String(defaultLogBytes));
  return { path, maxBytes, backups: Math.min(Number(backups), maxBackups) };
}

function umask(text: string): number | undefined {
  if (text === "") return undefined;
  return /^0*[0-7]{1,3}$/.test(text) ? Number.parseInt(text, 8) : invalid("an octal mask such as 022", text);
}
