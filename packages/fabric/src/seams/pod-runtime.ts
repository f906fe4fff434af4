import { FabricError } from "../errors.ts";
import type { AgentCall, AgentFrame, AgentStream } from "./agent.ts";
import type { RunContainer, RunSandbox } from "./pod-sandbox.ts";

export type * from "./pod-sandbox.ts";

/** A port that a program listens on. */
export interface RunPort {
  /** The name that people gave it; the empty text where they gave none. */
  readonly name: string;
  /** The number by which others ask for it. */
  readonly containerPort: number;
  readonly protocol: "TCP" | "UDP";
  /** The port of the node that this program, and no other, must get. */
  readonly hostPort?: number;
}

/** A pod as a runtime knows it. */
export interface RunPod {
  /** The uid of the pod: 1 to 63 of `a-z`, `0-9` and `-`. No other pod has had it or will have it. */
  readonly id: string;
  readonly namespace: string;
  readonly name: string;
  readonly ports: readonly RunPort[];
  /** Runs with the addresses and ports of the node: each port is what the pod says. */
  readonly hostNetwork: boolean;
  readonly sandbox?: RunSandbox;
}

/** Where the ports of a pod answer. */
export interface PodNetwork {
  readonly address: string;
  /** The address of the node. Default: `address`. */
  readonly hostAddress?: string;
  readonly ports: readonly (RunPort & { /** The port at `address`. */ readonly port: number })[];
}

export interface RunUser {
  readonly uid: number;
  readonly gid: number;
  /** Supplementary groups. */
  readonly groups: readonly number[];
}

/** What a program asks for; the runtime's default fills the rest. */
export type RequestedUser = Partial<RunUser>;

export interface RunLimits {
  readonly memoryBytes?: number;
  /** Thousandths of a processor. */
  readonly cpuMillis?: number;
  /** Its share where processors are short, in thousandths of a processor. */
  readonly cpuRequestMillis?: number;
  readonly processes?: number;
}

/** A file or a directory of the node that a program sees at `path`. */
export interface RunMount {
  readonly source: string;
  readonly path: string;
  readonly readOnly: boolean;
  /** A path that somebody chose on the host. A program that shares the host's users sees only what its own user can reach. */
  readonly isOfHost: boolean;
}

/** Settings that only the process runtime uses. */
export interface RunProcess {
  /** A user's name or number, resolved on the node together with its groups. Overrides `RunSpec.user`. */
  readonly user?: string;
  readonly group?: string;
  readonly umask?: number;
  /** Sends standard error to standard output. */
  readonly mergeStderr?: boolean;
  /** Sends the stop signal to every process of the run, not only to the main one. */
  readonly stopAsGroup?: boolean;
  /** The maximum number of processes and threads. Overrides `RunLimits.processes`. */
  readonly maxProcesses?: number;
  /** The number of runs whose logs are kept. */
  readonly keptRuns?: number;
}

/** One program of a pod, with everything resolved: a runtime looks nothing up. */
export interface RunSpec {
  /** The container's name, unique in the pod. */
  readonly name: string;
  /** Counts the runs of this program from 0. Each run has logs of its own. */
  readonly run: number;
  readonly image?: string;
  /** Empty: what the image says. */
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly workingDirectory?: string;
  /** Absent: the runtime's default, which is never the user of the node. */
  readonly user?: RequestedUser;
  readonly limits: RunLimits;
  readonly mounts: readonly RunMount[];
  /** Has an input that `attach` can write to. */
  readonly stdin: boolean;
  /** Must not run twice: ended when {@link PodRuntime.extendSession} is not called in time. */
  readonly exclusive: boolean;
  readonly container?: RunContainer;
  readonly process?: RunProcess;
}

/** What became of a run. */
export interface RunStatus {
  readonly pod: string;
  readonly program: string;
  readonly run: number;
  readonly state: "running" | "exited";
  /** The main process, as the node sees it. */
  readonly pid?: number;
  readonly containerId?: string;
  readonly imageId?: string;
  /** The termination message. */
  readonly message?: string;
  readonly startedMs: number;
  readonly finishedMs?: number;
  /** 128 and the signal's number where a signal ended it. */
  readonly exitCode?: number;
  /** Such as `SIGKILL`. */
  readonly signal?: string;
  /** Why it ended, where that was not its own doing. */
  readonly cause?: "stopped" | "out-of-memory" | "session-ended";
  /** How many processes it left behind when it ended by itself. They were killed. */
  readonly leftBehind?: number;
  /** True once its oldest output was deleted, because it has written more than is kept. */
  readonly hasLostLogs?: boolean;
  /** What was asked for and is not enforced here, in words for people. */
  readonly notes: readonly string[];
}

/** A pod that a runtime holds, with the newest run of each of its programs. */
export interface HeldPod {
  readonly pod: RunPod;
  readonly network: PodNetwork;
  readonly runs: readonly RunStatus[];
}

export interface PodRuntimeManifest {
  /** `process` or `cri`, for example. */
  readonly name: string;
  /** Runs images. One that does not runs commands that are installed on the node. */
  readonly images: boolean;
  /** Enforces `memoryBytes`. */
  readonly memoryLimits: boolean;
  /** Has every process that a program started ended with it, also one that called `setsid`. */
  readonly containment: boolean;
  /** Ends exclusive programs at the deadline also while this process is dead. */
  readonly sessions: boolean;
}

export interface RunUsage {
  readonly pod: string;
  readonly program: string;
  readonly cpuNanoseconds?: number;
  readonly memoryBytes?: number;
  readonly processes?: number;
}

/** Options of {@link PodRuntime.start}. */
export interface RunStartOptions {
  readonly signal?: AbortSignal;
  /** Reports progress, such as `Pulling`, as an event of the pod. */
  readonly onEvent?: (reason: string, message: string) => void;
}

/** Which logs to read, and how: as an agent is asked. */
export type RunLogOptions = Omit<Extract<AgentCall, { readonly verb: "logs" }>, "verb" | "pod" | "container">;

/** How to run a command beside a program. */
export type RunExecOptions = Pick<Extract<AgentCall, { readonly verb: "exec" }>, "command" | "stdin" | "tty">;

/**
 * Runs the programs of pods on one node.
 *
 * The programs outlive this object and the process that it is in: disposing of it ends none, and the next one finds them with `pods()`. Decisions (when to
 * start, whether to start again) are the agent's. Calls reject with `RUNTIME_UNAVAILABLE` while the runtime cannot be reached.
 */
export interface PodRuntime extends AsyncDisposable {
  readonly manifest: PodRuntimeManifest;
  /** Why this runtime cannot run the program, and what would help; undefined where it can. */
  refusal(program: Pick<RunSpec, "image" | "command">): string | undefined;
  /** Makes the pod's network and room for its logs. Does nothing again for a pod that is held. Rejects with `RUNTIME_PORT_IN_USE` for a taken `hostPort`. */
  prepare(pod: RunPod, options?: { readonly signal?: AbortSignal }): Promise<PodNetwork>;
  /**
   * Starts one run of a program and resolves once its process is there. Asked again for the same run, it starts nothing and tells what became of that.
   *
   * Rejects with `RUNTIME_COMMAND_NOT_FOUND`, `RUNTIME_FORBIDDEN_USER`, `RUNTIME_SESSION_ENDED`, `RUNTIME_ALREADY_RUNNING`, `RUNTIME_POD_NOT_FOUND`,
   * `RUNTIME_IMAGE_NOT_FOUND` or `RUNTIME_START_FAILED`.
   */
  start(pod: string, spec: RunSpec, options?: RunStartOptions): Promise<RunStatus>;
  /** Sends `signal` (SIGTERM unless told), and SIGKILL after `graceMs`. Resolves once no process of the program is left; at once where none runs. */
  stop(pod: string, program: string, options: { readonly graceMs: number; readonly signal?: string }): Promise<void>;
  /** Sends a signal such as `SIGHUP` to the main process. Rejects with `RUNTIME_NOT_RUNNING`. */
  signal(pod: string, program: string, signal: string): Promise<void>;
  /** Frees the ports and the address of a finished pod. Its logs remain until `remove`. */
  release(pod: string): Promise<void>;
  /** Ends what still runs of the pod at once, and deletes its logs. Does nothing for one that is not held. */
  remove(pod: string): Promise<void>;
  /** Every pod that is held, also those that were started before this process. */
  pods(): Promise<readonly HeldPod[]>;
  /**
   * Calls `listener` when a run has ended, and with undefined when ends may have been missed: ask for `pods()` then. `onNotice` gets what is new of a run that goes
   * on, such as `hasLostLogs`; runtimes that notice nothing never call it.
   */
  onExit(listener: (status: RunStatus | undefined) => void, onNotice?: (status: RunStatus) => void): () => void;
  /** The output of the newest run, or of the one before. Ends with it. Rejects with `RUNTIME_NOT_RUNNING` where there was no such run. */
  logs(pod: string, program: string, options: RunLogOptions, signal: AbortSignal): AsyncIterable<AgentFrame>;
  /** Runs a command beside the program: same user, environment, limits. It ends with the program, and when the stream is disposed of. */
  exec(pod: string, program: string, options: RunExecOptions): Promise<AgentStream>;
  /** The program's output from now on, and its input. Disposing of the stream leaves the program alone. */
  attach(pod: string, program: string, options: { readonly stdin: boolean }): Promise<AgentStream>;
  /** A connection to a port of the pod, by its number in the pod. */
  forward(pod: string, containerPort: number): Promise<AgentStream>;
  statistics(): Promise<readonly RunUsage[]>;
  /**
   * The node may run exclusive programs until `untilNs`, an absolute `process.hrtime.bigint()`. They get SIGTERM 5 s before it and are killed 3 s before it,
   * whatever their grace period, also while this process is dead or stopped.
   */
  extendSession(untilNs: bigint): Promise<void>;
}

export type PodRuntimeErrorCode =
  | "RUNTIME_UNAVAILABLE"
  | "RUNTIME_POD_NOT_FOUND"
  | "RUNTIME_NOT_RUNNING"
  | "RUNTIME_ALREADY_RUNNING"
  | "RUNTIME_COMMAND_NOT_FOUND"
  | "RUNTIME_IMAGE_NOT_FOUND"
  | "RUNTIME_IMAGE_NEVER_PULL"
  | "RUNTIME_FORBIDDEN_USER"
  | "RUNTIME_PORT_IN_USE"
  | "RUNTIME_SESSION_ENDED"
  | "RUNTIME_START_FAILED"
  | "RUNTIME_UNSUPPORTED";

const retryableCodes: readonly PodRuntimeErrorCode[] = [
  "RUNTIME_UNAVAILABLE",
  "RUNTIME_PORT_IN_USE",
  "RUNTIME_SESSION_ENDED",
];

/** A runtime could not do what it was asked for. */
export class PodRuntimeError extends FabricError {
  constructor(code: PodRuntimeErrorCode, message: string, options: { readonly cause?: unknown } = {}) {
    super(code, message, { ...options, retryable: retryableCodes.includes(code) });
  }
}
