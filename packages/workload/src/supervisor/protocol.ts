import type { GroupLimits } from "../core/agent/control-group-files.ts";
import type { LaunchCommand } from "./launch.ts";

/**
 * What a node and its supervisor say to each other: one JSON object a line, over a Unix socket.
 *
 * A supervisor outlives upgrades of its node, so that both sides pass over fields that they do not know, and no field changes its meaning.
 */
export const protocolVersion: number = 1;

/** No line is longer. */
export const maxLineBytes: number = 4 * 1024 * 1024;

/** One run of a program of a pod. */
export interface StartRun {
  readonly pod: string;
  readonly program: string;
  /** Counts the runs of this program, from 0. */
  readonly run: number;
  readonly command: LaunchCommand;
  readonly limits: GroupLimits;
  readonly logDirectory: string;
  /** True where the program gets an input that stays open. */
  readonly stdin: boolean;
  /** Ended when the session of the node is not extended in time. */
  readonly exclusive: boolean;
  readonly stopAsGroup?: boolean | undefined;
  readonly keptRuns?: number | undefined;
}

/** What became of a run. */
export interface RunRecord {
  readonly pod: string;
  readonly program: string;
  readonly run: number;
  readonly state: "running" | "exited";
  readonly pid: number;
  /** Start time of the process in clock ticks since boot: with `pid` it names one process. */
  readonly startTicks: string;
  readonly startedMs: number;
  readonly finishedMs?: number;
  readonly exitCode?: number;
  readonly signal?: string;
  /** Set where the supervisor ended the run, or knows why the kernel did. */
  readonly cause?: "stopped" | "out-of-memory" | "session-ended";
  /** Processes that were still there when the program ended by itself, and were killed. */
  readonly leftBehind?: number;
  /** True once output was deleted to make room for newer output. */
  readonly hasLostLogs?: boolean;
  readonly logDirectory: string;
  /** The control group's directories; none where the machine has no control groups for this user. */
  readonly groups: readonly string[];
  /** Limits that were asked for and that nothing enforces. */
  readonly unenforced: readonly string[];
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
  /** Stops what still runs of the pod without grace, and forgets it. */
  | { readonly verb: "remove"; readonly pod: string }
  | { readonly verb: "list" }
  /** Answers with the {@link StartRun} of the newest run, for commands that run beside it. */
  | { readonly verb: "describe"; readonly pod: string; readonly program: string }
  /** Writes base64 into the input of a program, or ends it. */
  | { readonly verb: "input"; readonly pod: string; readonly program: string; readonly data?: string }
  /** The session of the node lasts until this `process.hrtime.bigint()`, in decimal digits. */
  | { readonly verb: "session"; readonly untilNs: string }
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
  /** There is something new to tell of a run that goes on. */
  | { readonly notice: RunRecord };

/** Splits a stream of bytes into lines and hands each over, decoded. Throws for a line that is too long or no JSON. */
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
