import { mkdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import type { Clock, Logger, PodRuntime, Random } from "@revoada/fabric";
import type { WitnessedNode } from "@revoada/utils/runtime";
import type { UserPolicy } from "../../core/agent/user-policy.ts";
import type { LogLimits } from "../../supervisor/log-file.ts";
import type { PortRange } from "./host-ports.ts";
import { refuseOldSupervisor } from "./supervisor-socket.ts";

/** Settings of the process runtime. */
export interface ProcessRuntimeOptions {
  /** Holds the supervisor's socket, logs and pod records. Must survive restarts. */
  readonly directory: string;
  /** The address at which pods of this node are reached. */
  readonly address: string;
  readonly users?: Partial<UserPolicy>;
  /** True while another node runs processes as `nobody`. Those whose volumes can fail over to it then do so here too. */
  readonly hasEarlierNodes?: () => Promise<boolean>;
  /** The `PATH` of programs that set none. Default: the standard system directories. */
  readonly searchPath?: string;
  readonly ports?: PortRange;
  readonly logs?: Partial<LogLimits>;
  /** Default: true. Without cgroups, limits are not enforced and a process can escape its pod. */
  readonly controlGroups?: boolean;
  /** The node's id and listening addresses, at which the supervisor confirms to other nodes that programs run. */
  readonly witness?: WitnessedNode;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly logger?: Logger;
}

/** The process runtime, with ways to stop its supervisor. */
export interface ProcessRuntime extends PodRuntime {
  /** The kinds of isolation that no program of this node gets, with the reasons. */
  unenforced?(): Promise<readonly string[]>;
  /** Sends SIGTERM to every program and SIGKILL after `graceMs`, then stops the supervisor, unmounts volumes in memory and closes the runtime. */
  shutdown(options: { readonly graceMs: number }): Promise<void>;
  /** Kills every program and the supervisor, to simulate a power loss. */
  kill(): Promise<void>;
}

/**
 * Runs commands installed on the node, each pod in its own cgroup. Anyone who may create pods can then start programs
 * here.
 *
 * Resolves once the supervisor answers; rejects with `RUNTIME_UNAVAILABLE` or `RUNTIME_SUPERVISOR_TOO_OLD`.
 */
export async function processRuntime(options: ProcessRuntimeOptions): Promise<ProcessRuntime> {
  await refuseOldSupervisor(options.directory);
  return openProcessRuntime(options);
}

/** Like {@link processRuntime}, but accepts a supervisor of any release. Use it only to shut that down. */
export async function openProcessRuntime(options: ProcessRuntimeOptions): Promise<ProcessRuntime> {
  mkdirSync(join(options.directory, "pods"), { recursive: true, mode: 0o700 });
  const directory = realpathSync(options.directory);
  // A node that runs no processes does not load the implementation.
  const { SupervisedProcesses } = await import("./supervised-processes.ts");
  const runtime = new SupervisedProcesses({ ...options, directory });
  try {
    await runtime.open();
  } catch (error) {
    await runtime[Symbol.asyncDispose]();
    throw error;
  }
  return runtime;
}
