import type { ProcessGroup } from "../objects.ts";

const knownOptions = new Set(
  `command process_name priority autostart autorestart startsecs startretries exitcodes stopsignal stopwaitsecs
  stopasgroup killasgroup user redirect_stderr environment directory umask serverurl events buffer_size result_handler
  revoada_nodes revoada_zones revoada_ports revoada_singleton`.split(/\s+/),
);
const logOption = /^std(?:out|err)_(?:logfile(?:_maxbytes|_backups)?|capture_maxbytes|events_enabled|syslog)$/;

/** Describes the options of a group that have no effect. */
export function warningsOfGroup({ name, processes }: ProcessGroup): string[] {
  const warnings = processes.flatMap((options) =>
    Object.entries(options).flatMap(([key, value]) => warningOf(key, value) ?? []),
  );
  return Array.from(new Set(warnings), (warning) => `${name}: ${warning}`);
}

function warningOf(key: string, value: string): string | undefined {
  if (!knownOptions.has(key) && !logOption.test(key)) return `unknown option ${key}`;
  if (key.endsWith("_logfile") && /^syslog$/i.test(value)) return `${key}=syslog is not supported`;
  if (/_syslog$|_capture_maxbytes$|^result_handler$/.test(key) && !/^(?:0|false|no|off)$/i.test(value))
    return `${key} is not supported`;
  if (key === "events" && /PROCESS_COMMUNICATION|SUPERVISOR_STATE/i.test(value))
    return "PROCESS_COMMUNICATION and SUPERVISOR_STATE_CHANGE events are never sent";
  return undefined;
}
