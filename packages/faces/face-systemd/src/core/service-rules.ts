import type { CommandKey, Settings } from "../unit-file/settings.ts";
import { signalName } from "../unit-file/values.ts";
import type { SocketSource } from "./shim-link.ts";
import type { UnitTable } from "./unit-table.ts";
import { isUp, type Run, type Unit } from "./unit.ts";

/** SIGHUP, SIGINT, SIGPIPE and SIGTERM, of which a daemon may die without having failed. */
const cleanSignals = new Set([1, 2, 13, 15]);

/** Decodes a status of waitpid(2). */
export function decodeWaitStatus(value: number): Pick<Run, "code" | "status"> {
  const signal = value & 0x7f;
  if (signal === 0) return { code: 1, status: value >> 8 };
  return { code: (value & 0x80) === 0 ? 2 : 3, status: signal };
}

function isListed(statuses: readonly number[], run: Run | undefined): boolean {
  return run !== undefined && run.code !== 0 && statuses.includes(run.code === 1 ? run.status : -run.status);
}

/** The `Result=` that the end of a process stands for. */
export function resultOfRun({ settings }: Unit, run: Run, isMain: boolean): string {
  const { key, index, code, status } = run;
  const ignoresFailure = settings[key][index]?.prefixes.includes("-") === true;
  if (ignoresFailure || status === 0 || isListed(settings.SuccessExitStatus, run)) return "success";
  if (code === 1) return key === "ExecCondition" && status < 255 ? "exec-condition" : "exit-code";
  if (code === 3) return "core-dump";
  return isMain && settings.Type !== "oneshot" && cleanSignals.has(status) ? "success" : "signal";
}

/** The table under `Restart=` in systemd.service(5). */
export function shouldRestart({ state, settings }: Unit): boolean {
  const { result, main, job, isStopRequested } = state;
  if (isStopRequested === true || job?.type === "stop" || result === "exec-condition") return false;
  if (isListed(settings.RestartPreventExitStatus, main)) return false;
  const policies = {
    no: false,
    always: true,
    "on-success": result === "success",
    "on-failure": result !== "success",
    "on-abnormal": result !== "success" && result !== "exit-code",
    "on-abort": result === "signal" || result === "core-dump",
    "on-watchdog": result === "watchdog",
  };
  return policies[settings.Restart] || isListed(settings.RestartForceExitStatus, main);
}

/** The variables that tell `ExecStop=`, `ExecStopPost=` and `OnFailure=` units how a service ended. */
export function resultVariables({ state: { result, main } }: Unit): string[] {
  if (main === undefined || main.code === 0) return [`SERVICE_RESULT=${result}`];
  const status = main.code === 1 ? main.status : signalName(main.status);
  return [
    `SERVICE_RESULT=${result}`,
    `EXIT_CODE=${["exited", "killed", "dumped"][main.code - 1]}`,
    `EXIT_STATUS=${status}`,
  ];
}

/** The variables that the manager sets for a command. */
export function commandVariables(unit: Unit, key: CommandKey): string[] {
  return [
    ...(unit.state.activation ?? []),
    `INVOCATION_ID=${unit.state.invocationId}`,
    `REVOADA_REPLICA=${unit.source.replica?.index ?? 1}`,
    ...(unit.mainPid === 0 ? [] : [`MAINPID=${unit.mainPid}`]),
    ...(key.startsWith("ExecStop") ? resultVariables(unit) : []),
  ];
}

const sighup = 1;
export const sigcont = 18;

/** The signals that ask a service to end. */
export function killSignals({ SendSIGHUP }: Settings, first: number): number[] {
  return [first, sigcont, ...(SendSIGHUP ? [sighup] : [])];
}

/** The sockets that a service inherits. */
export function socketsOf(table: UnitTable, service: Unit): SocketSource[] {
  const { connection } = service.state;
  if (connection !== undefined) return [{ pod: connection.pod, connection: connection.id, names: ["connection"] }];
  const named = service.settings.Sockets.flatMap((name) => table.get(name) ?? []);
  return [...new Set([...table.related(service, "TriggeredBy"), ...named])].flatMap(
    ({ type, active, state, settings }) =>
      type === "socket" && isUp(active) && state.pod !== undefined
        ? [{ pod: state.pod.id, connection: 0, names: settings.watches.map(() => settings.FileDescriptorName) }]
        : [],
  );
}
