import type { WitnessedNode } from "@revoada/utils/runtime";
import type { GroupLimits } from "../core/agent/control-group-files.ts";
import type { LaunchCommand } from "./launch.ts";

/**
 * The protocol between daemon and supervisor: JSON lines over a Unix socket.
 *
 * A supervisor outlives upgrades of the daemon, so both sides ignore unknown fields and no field may change its
 * meaning. Raise the version for a fix that is worth restarting the programs.
 */
export const protocolVersion: number = 6;

/** The oldest supervisor that the daemon drives: that of the last release. It refuses older ones. */
export const oldestProtocolVersion: number = 6;

const maxLineBytes: number = 4 * 1024 * 1024;

/** One run of a program of a pod. */
export interface StartRun {
  readonly pod: string;
  readonly program: string;
  /** Counts the runs of this program, from 0. */
  readonly run: number;
  readonly command: LaunchCommand;
  readonly limits: GroupLimits;
  readonly logDirectory: string;
  /** Keeps standard input open. */
  readonly stdin: boolean;
  /** Stops the run if the node's session is not extended in time. */
  readonly exclusive: boolean;
  readonly stopAsGroup?: boolean | undefined;
  readonly keptRuns?: number | undefined;
  /** What is not enforced of the isolation that was asked for. Only kept for the next daemon. */
  readonly isolationNotes?: readonly string[] | undefined;
  /** No pod of another namespace may have the same user and group. Only kept for the next daemon. */
  readonly reservesUser?: boolean | undefined;
}

/** The state of a run. */
export interface RunRecord {
  readonly pod: string;
  readonly program: string;
  readonly run: number;
  readonly state: "running" | "exited";
  readonly pid: number;
  /** The start time in clock ticks since boot, which guards against pid reuse. */
  readonly startTicks: string;
  readonly startedMs: number;
  readonly finishedMs?: number;
  readonly exitCode?: number;
  readonly signal?: string;
  /** Set if the supervisor or the OOM killer ended the run. */
  readonly cause?: "stopped" | "out-of-memory" | "session-ended";
  readonly isPaused?: boolean;
  /** The number of processes killed after the main process exited. */
  readonly leftBehind?: number;
  /** True once output was deleted to make room for newer output. */
  readonly hasLostLogs?: boolean;
  readonly logDirectory: string;
  /** The cgroup's directories; empty without cgroups. */
  readonly groups: readonly string[];
  /** Requested limits that this machine cannot enforce. */
  readonly unenforced: readonly string[];
  /** The process does not have its mounts yet. */
  readonly isStarting?: true;
}

export type SupervisorRequest =
  | { readonly verb: "hello" }
  | ({ readonly verb: "start" } & StartRun)
  /** Answered once no process of the run is left. */
  | {
      readonly verb: "stop";
      readonly pod: string;
      readonly program: string;
      readonly graceMs: number;
      readonly signal?: string;
    }
  | { readonly verb: "signal"; readonly pod: string; readonly program: string; readonly signal: string }
  /** Kills the pod's programs and forgets the pod. */
  | { readonly verb: "remove"; readonly pod: string }
  | { readonly verb: "list" }
  /** Returns the {@link StartRun} of the latest run, for `exec`. */
  | { readonly verb: "describe"; readonly pod: string; readonly program: string }
  /** Writes base64 `data` to standard input, or closes it. */
  | { readonly verb: "input"; readonly pod: string; readonly program: string; readonly data?: string }
  /** The session of the node lasts until this `process.hrtime.bigint()`, in decimal digits. */
  | { readonly verb: "session"; readonly untilNs: string; readonly graceMs?: number }
  /** The pod's exclusive programs outlast the session by this time; null for ever. */
  | { readonly verb: "patience"; readonly pod: string; readonly patienceMs: number | null }
  /** The pod's exclusive programs are paused instead of stopped, for at most this time. */
  | { readonly verb: "allow-pause"; readonly pod: string; readonly limitMs: number }
  | { readonly verb: "resume"; readonly pod: string }
  /** Answers for this node while a program runs. */
  | { readonly verb: "witness"; readonly node: WitnessedNode }
  /** Stops everything, and ends the supervisor. */
  | { readonly verb: "shutdown"; readonly graceMs: number };

/** The answer to `hello`. */
export interface SupervisorHello {
  readonly version: number;
  readonly pid: number;
  /** How all processes of a program are found: by control group, or by session and environment, which a program can leave. */
  readonly tracking: "control-group" | "session";
  /** Limits that are enforced: `memory`, `cpu`, `processes`. */
  readonly limits: readonly string[];
  /** The root directories of its cgroups. */
  readonly groups?: readonly string[];
}

export type SupervisorMessage =
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly error: { readonly code: string; readonly message: string } }
  /** A run has ended. */
  | { readonly event: RunRecord }
  /** The record of a running program has changed. */
  | { readonly notice: RunRecord };

/** Parses a byte stream as JSON lines. Throws for an invalid or oversized line. */
export function lineReader(onMessage: (message: unknown) => void): (chunk: Buffer) => void {
  let parts: Buffer[] = [];
  let length = 0;
  return (chunk) => {
    let start = 0;
    for (let end = chunk.indexOf(10); end >= 0; end = chunk.indexOf(10, start)) {
      const line = Buffer.concat([...parts, chunk.subarray(start, end)]);
      parts = [];
      length = 0;
      start = end + 1;
      onMessage(JSON.parse(line.toString("utf8")));
    }
    parts.push(chunk.subarray(start));
    length += chunk.length - start;
    if (length > maxLineBytes) throw new Error(`a line is longer than ${maxLineBytes} bytes`);
  };
}
