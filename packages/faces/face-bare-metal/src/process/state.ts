import type { Options } from "../config/ini.ts";
import { processConfig } from "../config/process-config.ts";

export const stateCodes = {
  STOPPED: 0,
  STARTING: 10,
  RUNNING: 20,
  BACKOFF: 30,
  STOPPING: 40,
  EXITED: 100,
  FATAL: 200,
  UNKNOWN: 1000,
} as const;
export type ProcessState = keyof typeof stateCodes;

export interface ProcessSpec {
  readonly group: string;
  readonly groupPriority: number;
  readonly name: string;
  readonly options: Options;
  /** The latest `start` or `stop`. The first request comes from `autostart`. */
  readonly request: { readonly serial: number; readonly action: "start" | "stop" };
}

export interface Transition {
  readonly sequence: number;
  readonly timeMs: number;
  readonly from: ProcessState;
  readonly to: ProcessState;
  /** The end of the event's payload, such as `expected:0 pid:12`. */
  readonly details: string;
  /** The line for the main log, if any. */
  readonly message: string;
}

/** What the worker knows about its process. */
export interface ProcessReport {
  readonly state: ProcessState;
  /** The serial of the last request that was handled. */
  readonly serial: number;
  /** The result of that request, if it was a start and the first attempt has ended. */
  readonly startResult: "" | "SUCCESS" | "NO_FILE" | "NOT_EXECUTABLE" | "SPAWN_ERROR";
  readonly pid: number;
  readonly startMs: number;
  readonly stopMs: number;
  /** -1 if a signal ended the process. */
  readonly exitStatus: number;
  readonly spawnError: string;
  readonly failedStarts: number;
  /** The latest transitions. Status writes are batched, and event listeners need those in between. */
  readonly transitions: readonly Transition[];
}

export interface ProcessStatus {
  readonly report: ProcessReport;
  /** Present once a pod is bound to a node. */
  readonly placement?: { readonly node: string; readonly pod: string };
  /** Why no worker is in charge. `report` is then the last one known. */
  readonly waiting?: string;
  /** The process stays on a lost node, where it may still run. */
  readonly isUnknown?: true;
}

export const initialReport: ProcessReport = {
  state: "STOPPED",
  serial: 0,
  startResult: "",
  pid: 0,
  startMs: 0,
  stopMs: 0,
  exitStatus: 0,
  spawnError: "",
  failedStarts: 0,
  transitions: [],
};

/** True if the process runs, or will be started without a further request. */
export function shouldRun({ request, options }: ProcessSpec, { serial, state, exitStatus }: ProcessReport): boolean {
  if (request.serial !== serial) return request.action === "start";
  if (state !== "EXITED") return state === "STARTING" || state === "RUNNING" || state === "BACKOFF";
  const { autorestart, exitCodes } = processConfig(options);
  return autorestart === "unexpected" ? !exitCodes.includes(exitStatus) : autorestart;
}

/** The state to show: the reported one, unless a request is on its way, or the process is between nodes or on a lost one. */
export function currentState(
  spec: ProcessSpec,
  { report, placement, waiting, isUnknown }: ProcessStatus,
): ProcessState {
  const isHandled = report.serial === spec.request.serial;
  if (isHandled && waiting === undefined) return report.state;
  if (shouldRun(spec, report)) return isUnknown === true ? "UNKNOWN" : "STARTING";
  if (isHandled && report.state !== "STOPPING") return report.state;
  return placement !== undefined && spec.request.serial > 1 ? "STOPPING" : "STOPPED";
}
