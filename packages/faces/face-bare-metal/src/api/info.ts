import { constants } from "node:os";
import type { Options } from "../config/ini.ts";
import { type Channel, channels, processConfig } from "../config/process-config.ts";
import type { Process, ProcessGroup } from "../objects.ts";
import { currentState, type ProcessState, type ProcessStatus, stateCodes } from "../process/state.ts";
import { isAlive } from "./control.ts";

const twoDigits = (value: number): string => String(Math.floor(value)).padStart(2, "0");

/** The result of `getProcessInfo`, with the additional field `node`. */
export function processInfo(process: Process, nowMs: number): object {
  const { spec, status } = process;
  const state = currentState(spec, status);
  const config = processConfig(spec.options);
  // Clients test these fields to see whether there is a log to read.
  const logfile = (channel: Channel): string =>
    config[channel].file?.path ?? (config[channel].isKept ? `${channel}.log` : "");
  return {
    name: spec.name,
    group: spec.group,
    start: status.report.startMs / 1000,
    stop: status.report.stopMs / 1000,
    now: nowMs / 1000,
    state: stateCodes[state],
    statename: state,
    spawnerr: status.report.spawnError,
    exitstatus: status.report.exitStatus,
    logfile: logfile("stdout"),
    stdout_logfile: logfile("stdout"),
    stderr_logfile: logfile("stderr"),
    pid: isAlive(process) ? status.report.pid : 0,
    description: describe(state, status, nowMs),
    node: status.placement?.node ?? "",
  };
}

function describe(state: ProcessState, { report, waiting }: ProcessStatus, nowMs: number): string {
  if (state === "RUNNING") return `pid ${report.pid}, uptime ${uptime(Math.max(0, nowMs - report.startMs) / 1000)}`;
  if (state !== "STOPPED" && state !== "EXITED") return waiting ?? (state === report.state ? report.spawnError : "");
  if (report.startMs === 0) return "Not started";
  const date = new Date(Math.max(report.stopMs, report.startMs));
  const hours = date.getHours();
  return `${date.toDateString().slice(4, 10)} ${twoDigits(hours % 12 || 12)}:${twoDigits(date.getMinutes())} ${hours < 12 ? "AM" : "PM"}`;
}

/** As Python prints a `timedelta`. */
function uptime(seconds: number): string {
  const days = Math.floor(seconds / 86_400);
  const time = `${Math.floor(seconds / 3600) % 24}:${twoDigits((seconds / 60) % 60)}:${twoDigits(seconds % 60)}`;
  return days === 0 ? time : `${days} ${days === 1 ? "day" : "days"}, ${time}`;
}

/** An element of the result of `getAllConfigInfo`. It shows what is in effect, which may differ from the file. */
export function configInfo(group: ProcessGroup, options: Options, inuse: boolean): { readonly name: string } {
  const config = processConfig(options);
  const logs = channels.flatMap((channel) => {
    const { isKept, maxBytes, emitsEvents, file } = config[channel];
    const fields = {
      capture_maxbytes: 0,
      events_enabled: emitsEvents,
      logfile: file?.path ?? (isKept ? "auto" : "none"),
      logfile_backups: file?.backups ?? 0,
      logfile_maxbytes: file?.maxBytes ?? maxBytes,
      syslog: false,
    };
    return Object.entries(fields).map(([key, value]) => [`${channel}_${key}`, value]);
  });
  return {
    name: config.name,
    group: group.name,
    group_prio: group.priority,
    process_prio: config.priority,
    inuse,
    autostart: config.autostart,
    command: options["command"],
    directory: config.directory ?? "none",
    uid: config.user ?? "none",
    exitcodes: config.exitCodes,
    killasgroup: true,
    redirect_stderr: config.redirectStderr,
    serverurl: "none",
    startretries: config.startRetries,
    startsecs: config.startSeconds,
    stopsignal: constants.signals[config.stopSignal],
    stopwaitsecs: config.stopWaitSeconds,
    ...Object.fromEntries(logs),
  };
}
