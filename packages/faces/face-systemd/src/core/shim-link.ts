import type { Command } from "../unit-file/command.ts";

export type Role = "main" | "control";

/** Descriptors held by the shim of a socket unit: its listeners, or one accepted connection. */
export interface SocketSource {
  readonly pod: string;
  readonly connection: number;
  readonly names: readonly string[];
}

export interface SpawnCommand {
  readonly op: "spawn";
  readonly role: Role;
  readonly command: Command;
  /** Variables set by the manager. The unit's own settings override them. */
  readonly variables: readonly string[];
  /** Only `ExecStart=` gets the sockets and the watchdog. */
  readonly isStart: boolean;
  readonly sockets: readonly SocketSource[];
}

/** What the manager asks of the shim in a unit's pod. */
export type ShimCommand =
  | SpawnCommand
  | { readonly op: "kill"; readonly whom: Role | "tracked" | "all"; readonly signals: readonly number[] }
  | { readonly op: "adopt"; readonly file: string }
  | { readonly op: "watchdog"; readonly ms: number }
  | { readonly op: "close"; readonly connection: number }
  | { readonly op: "clean"; readonly isRestarting: boolean }
  | { readonly op: "hello" | "check" | "listen" | "unlisten" | "poll" | "watch" | "unwatch" | "drain" };

/**
 * What a shim reports.
 *
 * | type | meaning |
 * |---|---|
 * | `ready`, `checked` | `text` has a line for each fact of the machine, or a digit for each condition |
 * | `spawned` | a process with the role in `text` was forked |
 * | `executed`, `exited`, `adopted` | `pid` runs its program, ended with the wait status `value`, or is the new main process |
 * | `notify`, `watchdog` | a message of sd_notify(3); the watchdog expired |
 * | `listening`, `traffic`, `connection`, `changed` | events of socket and path units; `value` is 1 if `traffic` or `changed` held at once |
 * | `reason` | why a command is about to exit before its program has run |
 * | `failed` | a command failed for the reason in `text` |
 * | `evicted` | the pod is being deleted |
 * | `state` | only `acknowledged` or `hasProcesses` changed |
 */
export interface ShimEvent {
  readonly sequence: number;
  /** The last command that the shim has executed. */
  readonly acknowledged: number;
  readonly hasProcesses: boolean;
  readonly type: string;
  readonly pid: number;
  readonly value: number;
  readonly text: string;
}

/**
 * A unit's pod, and the manager's end of the channel to its shim.
 *
 * Commands are sent only after this state was stored, and both directions are numbered. So a manager that takes over
 * neither repeats a command nor misses an event.
 */
export interface ShimLink {
  readonly id: string;
  /** Pods of one group run on one machine. */
  readonly group: string;
  /** The settings that are fixed for the life of a pod. */
  readonly fingerprint: string;
  phase: "pending" | "ready" | "evicted";
  /** The scheduler has found no machine for the pod yet. */
  isUnplaced?: boolean;
  /** When the unplaced pod last waited for a restarting node. */
  awaitedNodeMs?: number;
  /** Set while the pod's node is lost: what the unit waits for. */
  outage?: string;
  /** The timeout of a state whose commands are still on their way. It starts again once they were executed. */
  pendingTimeoutMs?: number;
  /** The deadline at which the shim was last asked for a sign of life. */
  probedDeadlineMs?: number;
  hasProcesses: boolean;
  lastEvent: number;
  acknowledged: number;
  /** The commands after `acknowledged`. */
  outbox: ShimCommand[];
}
