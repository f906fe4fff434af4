import { FabricError } from "../errors.ts";
import type { AgentCall, AgentFrame, AgentStream } from "./agent.ts";
import type { ImageHealthCheck, RunContainer, RunDockerExec, RunIsolation, RunSandbox } from "./pod-sandbox.ts";

export type * from "./pod-sandbox.ts";

/** A port that a program listens on. */
export interface RunPort {
  /** Empty for an unnamed port. */
  readonly name: string;
  /** The port number in the pod's spec. */
  readonly containerPort: number;
  readonly protocol: "TCP" | "UDP";
  /** A node port reserved for this program. */
  readonly hostPort?: number;
}

/** A pod as a runtime knows it. */
export interface RunPod {
  /** The pod's uid: 1 to 63 of `a-z`, `0-9` and `-`. */
  readonly id: string;
  readonly namespace: string;
  readonly name: string;
  readonly ports: readonly RunPort[];
  /** Uses the node's network without remapping ports. */
  readonly hostNetwork: boolean;
  readonly sandbox?: RunSandbox;
  /** The container runtime's handler, such as `runsc`. Default: its default one. */
  readonly handler?: string;
  /** The grace period of its programs if the pod is deleted while the daemon is down. */
  readonly graceMs?: number;
}

/** The address and ports at which a pod is reached. */
export interface PodNetwork {
  readonly address: string;
  /** The address of the node. Default: `address`. */
  readonly hostAddress?: string;
  /** Changes when the pod's namespaces are created anew, which undoes what its init containers have set up in them. */
  readonly attempt?: number;
  readonly ports: readonly (RunPort & { /** The port at `address`. */ readonly port: number })[];
}

export interface RunUser {
  readonly uid: number;
  readonly gid: number;
  /** Supplementary groups. */
  readonly groups: readonly number[];
}

/** The runtime's defaults apply to omitted fields. */
export type RequestedUser = Partial<RunUser>;

export interface RunLimits {
  readonly memoryBytes?: number;
  /** The CPU limit in millicores. */
  readonly cpuMillis?: number;
  /** The CPU weight under contention, in millicores. */
  readonly cpuRequestMillis?: number;
  readonly processes?: number;
  /** From -1000 to 1000. When the node runs out of memory, the kernel prefers to kill programs with a higher one. */
  readonly oomScoreAdjust?: number;
}

/** The files of an image, which a container sees read-only at `path`. */
export interface RunImageMount {
  /** The volume's name. Mounts of one volume show the same files, even if the image's tag moves. */
  readonly volume: string;
  readonly image: string;
  readonly pullPolicy: NonNullable<RunContainer["pullPolicy"]>;
  readonly path: string;
  /** A path in the image; empty for all of it. */
  readonly subPath: string;
}

/** A file or a directory of the node that a program sees at `path`. */
export interface RunMount {
  readonly source: string;
  readonly path: string;
  readonly readOnly: boolean;
  /** True for a `hostPath`. The process runtime mounts it only if the program's user can reach it. */
  readonly isOfHost: boolean;
  /**
   * The real path of a directory that contains `source` and that programs can write to. The runtime must not mount
   * anything outside it, even if `source` becomes a symbolic link during the start.
   */
  readonly within?: string;
  /** True for the mount of a volume plugin. It can hang, so only a child process or the container runtime may touch `source`. */
  readonly isExternal?: boolean;
  /** True if `source` is a device node, which the program must be able to open at `path`. */
  readonly isDevice?: boolean;
  /** What a container may do with a device: any of `r`, `w` and `m`. Default: as `readOnly` says. */
  readonly permissions?: string;
  /**
   * Who uses the volume: only this pod, or only pods of its namespace. The process runtime then gives the files of other default users to the
   * program's, as after a restore into another namespace. Absent: it changes no owner.
   */
  readonly belongsTo?: "pod" | "namespace";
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
  readonly isolation?: RunIsolation;
  /** Directories of the node that may hold the program's files. If one belongs to `nobody`, that is its default user. */
  readonly formerDirectories?: readonly string[];
}

/** One program of a pod, with everything resolved: a runtime looks nothing up. */
export interface RunSpec {
  /** The container's name, unique in the pod. */
  readonly name: string;
  /** Counts the runs of this program from 0. Each run has logs of its own. */
  readonly run: number;
  readonly image?: string;
  /** If empty, the image's entrypoint. */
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
  /** A singleton: stopped unless {@link PodRuntime.extendSession} is called in time. */
  readonly exclusive: boolean;
  /** Only for a runtime whose manifest has `imageMounts`. */
  readonly imageMounts?: readonly RunImageMount[];
  /** A running container of the pod, whose processes this one sees. */
  readonly target?: string;
  readonly container?: RunContainer;
  readonly process?: RunProcess;
}

/** The state of one run of a program. */
export interface RunStatus {
  readonly pod: string;
  readonly program: string;
  readonly run: number;
  readonly state: "running" | "exited";
  /** The main process, as the node sees it. */
  readonly pid?: number;
  readonly containerId?: string;
  /** `RunSpec.image` of this run. */
  readonly image?: string;
  /** `REPOSITORY@DIGEST`, or the id of an image that came from no registry. */
  readonly imageId?: string;
  /** Reported for runs with `RunContainer.docker`. */
  readonly healthCheck?: ImageHealthCheck;
  /** The termination message. */
  readonly message?: string;
  readonly startedMs: number;
  readonly finishedMs?: number;
  /** 128 plus the signal number if a signal killed it. */
  readonly exitCode?: number;
  /** Such as `SIGKILL`. */
  readonly signal?: string;
  /** Set if the program did not exit by itself. */
  readonly cause?: "stopped" | "out-of-memory" | "session-ended";
  /** True if the runtime has lost the run, so that the exit code is not the program's. */
  readonly isLost?: boolean;
  /** True while the run is paused for lack of a session: see {@link RuntimeWatchdog.allowPause}. */
  readonly isPaused?: boolean;
  /** The number of processes killed after the main process exited. */
  readonly leftBehind?: number;
  /** True once log rotation has deleted output. */
  readonly hasLostLogs?: boolean;
  /** Messages about requested settings that are not enforced. */
  readonly notes: readonly string[];
  /** True if the runtime has enforced `RunProcess.isolation`, except for what `notes` names. */
  readonly isIsolated?: boolean;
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
  /** True if it runs images, false if it runs commands installed on the node. */
  readonly images: boolean;
  /** Enforces `memoryBytes`. */
  readonly memoryLimits: boolean;
  /** Kills all descendants of a program with it, even after `setsid`. */
  readonly containment: boolean;
  /** Enforces the session deadline even while the daemon is down. */
  readonly sessions: boolean;
  /** Mounts `RunSpec.imageMounts`. */
  readonly imageMounts?: boolean;
  /** Applies `RunContainer.docker`. */
  readonly dockerOptions?: boolean;
  /** Applies `RunContainer.cdiDevices`. */
  readonly cdi?: boolean;
  /** The program to which `RunStatus.containerId` belongs, such as `containerd`. */
  readonly engine?: string;
}

export interface RunUsage {
  readonly pod: string;
  readonly program: string;
  readonly cpuNanoseconds?: number;
  readonly memoryBytes?: number;
  readonly processes?: number;
}

/** An image that a pod may come to need on this node. */
export interface StockedImage extends Pick<
  RunContainer,
  "pinnedDigest" | "needsCurrentTag" | "pullPolicy" | "credentials"
> {
  readonly image: string;
  /** The pod's. If the pull takes credentials, the copy serves only that namespace. */
  readonly namespace: string;
  /** A fetch then rejects an image that the machine cannot run, with a message that begins `the image is not built for`. */
  readonly checksPlatform?: boolean;
}

/** The images that a runtime holds for pods that it does not run yet. */
export interface ImageStock {
  /** Of the file system of the images. */
  space(): Promise<{ readonly capacityBytes: number; readonly availableBytes: number }>;
  /** True if the pod would need no pull. */
  has(image: StockedImage): Promise<boolean>;
  /** Gets the image as a start would, and rejects like one. */
  fetch(image: StockedImage, options: { readonly signal: AbortSignal }): Promise<void>;
  /** Replaces the images that only `RuntimeStorage.reclaim` may delete. They outlast a restart. */
  keep(images: readonly Pick<StockedImage, "image" | "pinnedDigest">[]): void;
}

/** The disk space that a runtime manages itself: images, and the writable layers of containers. */
export interface RuntimeStorage {
  /** A directory on their file system. */
  readonly directory: string;
  /** The size of the layers, which stay until their pod is removed. It may lag by seconds. */
  layers(): Promise<
    readonly { readonly pod: string; readonly program: string; readonly bytes: number; readonly inodes: number }[]
  >;
  /** Deletes what no pod needs, if the disk is nearly full. */
  reclaim(): Promise<void>;
  /** The images that it holds, under the names that pods use. */
  images?(): Promise<readonly { readonly names: readonly string[]; readonly sizeBytes: number }[]>;
  /** A runtime that has this also obeys `RunContainer.pinnedDigest`. */
  readonly stock?: ImageStock;
}

/** Options of {@link PodRuntime.start}. */
export interface RunStartOptions {
  readonly signal?: AbortSignal;
  /** Reports progress, such as `Pulling`, as an event of the pod. */
  readonly onEvent?: (reason: string, message: string) => void;
  /** Reports the `imageId` once the node has the image, so that it is known even if the start then fails. */
  readonly onImage?: (imageId: string) => void;
}

/** Options of {@link PodRuntime.mountMemory}. */
export interface MemoryMountOptions {
  readonly sizeBytes: number;
}

/** Options of {@link PodRuntime.resize}. */
export interface RunResizeOptions {
  readonly limits: RunLimits;
  /** The CPU request of all programs of the pod together, in millicores. */
  readonly podCpuRequestMillis: number;
}

/** Options of {@link PodRuntime.logs}. */
export type RunLogOptions = Omit<Extract<AgentCall, { readonly verb: "logs" }>, "verb" | "pod" | "container">;

/** Options of {@link PodRuntime.exec}. */
export type RunExecOptions = Pick<Extract<AgentCall, { readonly verb: "exec" }>, "command" | "stdin" | "tty"> & {
  readonly docker?: RunDockerExec;
};

/** Starts and stops pods and their programs. */
export interface RuntimeLifecycle {
  readonly manifest: PodRuntimeManifest;
  /** Explains why this runtime cannot run the program. Returns undefined if it can. */
  refusal(program: Pick<RunSpec, "image" | "command">): string | undefined;
  /**
   * Creates the pod's network and log directory. Idempotent. Rejects with `RUNTIME_PORT_IN_USE` for a taken `hostPort`.
   */
  prepare(pod: RunPod, options?: { readonly signal?: AbortSignal }): Promise<PodNetwork>;
  /**
   * Starts one run and resolves once its process exists. A repeated call for the same run returns its status. Rejects
   * with a {@link PodRuntimeError}.
   */
  start(pod: string, spec: RunSpec, options?: RunStartOptions): Promise<RunStatus>;
  /**
   * Starts and removes a minimal pod that depends on no user's spec, so a rejection shows a fault of the machine. The agent calls it after a failed
   * start, one call at a time. Without this method, every failure counts as the pod's.
   */
  checkStart?(options: Pick<RunPod, "hostNetwork">): Promise<void>;
  /** Who should own the files of a program that chooses no user. Undefined unless that user depends on the namespace. */
  defaultUser?(pod: Pick<RunPod, "id" | "namespace">, program: string): Promise<RunUser | undefined>;
  /** Sends `signal` (default: SIGTERM), then SIGKILL after `graceMs`. Resolves once the program has no processes. */
  stop(pod: string, program: string, options: { readonly graceMs: number; readonly signal?: string }): Promise<void>;
  /** Sends a signal such as `SIGHUP` to the main process. Rejects with `RUNTIME_NOT_RUNNING`. */
  signal(pod: string, program: string, signal: string): Promise<void>;
  /** Frees the ports and the address of a finished pod. Its logs remain until `remove`. */
  release(pod: string): Promise<void>;
  /** Kills the pod's programs and deletes its logs. Ignores unknown pods. */
  remove(pod: string): Promise<void>;
  /** All pods, including those started before the daemon restarted. */
  pods(): Promise<readonly HeldPod[]>;
  /**
   * Calls `listener` when a run exits, and with undefined if exits may have been missed: call `pods()` then. `onNotice`
   * reports changes of a running program, such as `hasLostLogs` and `isPaused`.
   */
  onExit(listener: (status: RunStatus | undefined) => void, onNotice?: (status: RunStatus) => void): () => void;
}

/** Connects a client or a probe to a program. */
export interface RuntimeStreams {
  /** The output of the latest or the previous run. Rejects with `RUNTIME_NOT_RUNNING` if there was no such run. */
  logs(pod: string, program: string, options: RunLogOptions, signal: AbortSignal): AsyncIterable<AgentFrame>;
  /** Runs a command beside the program: same user, environment, limits. It ends with the program, and when the stream is disposed of. */
  exec(pod: string, program: string, options: RunExecOptions): Promise<AgentStream>;
  /** The program's output from now on, and its input. Disposing of the stream leaves the program alone. */
  attach(pod: string, program: string, options: { readonly stdin: boolean }): Promise<AgentStream>;
  /** A connection to a port of the pod, by its number in the pod. */
  forward(pod: string, containerPort: number): Promise<AgentStream>;
}

/** Measures and changes the CPU, memory and disk space of programs. */
export interface RuntimeResources {
  statistics(): Promise<readonly RunUsage[]>;
  readonly storage?: RuntimeStorage | undefined;
  /** Changes the CPU and memory of a running program. Without this method, a resize restarts it. Rejects with `RUNTIME_NOT_RUNNING`. */
  resize?(pod: string, program: string, options: RunResizeOptions): Promise<void>;
  /**
   * Mounts a tmpfs on an empty directory, with its mode and owner, for use as the source of a {@link RunMount}. It outlasts
   * the daemon; `removeTree` unmounts it. Rejects with `RUNTIME_UNSUPPORTED`, whose message is the reason.
   */
  mountMemory?(directory: string, options: MemoryMountOptions): Promise<void>;
}

/** Stops singletons before another node may start them. */
export interface RuntimeWatchdog extends Pick<RuntimeLifecycle, "manifest"> {
  /**
   * The node may run exclusive programs until `untilNs`, an absolute `process.hrtime.bigint()`. They are killed 3 s before it and get SIGTERM
   * `graceMs` earlier (default: 2 s), whatever their own grace period, also while this process is dead or stopped.
   */
  extendSession(untilNs: bigint, options?: { readonly graceMs: number }): Promise<void>;
  /**
   * Lets the programs of a singleton pod run `patienceMs` beyond the session's deadline, or regardless of it with `Infinity`. It holds for
   * running programs and later ones, also after this process has ended. Without this method they stop with the session.
   */
  setPatience?(pod: string, patienceMs: number): Promise<void>;
  /**
   * Has the pod's exclusive programs paused instead of stopped when the session and their patience run out, if the machine can. That too holds after
   * this process has ended. Only `resume` ends a pause, not a new session. After `limitMs`, and on `stop`, they are killed without running again.
   * A `limitMs` of 0 takes the permission back.
   */
  allowPause?(pod: string, limitMs: number): Promise<void>;
  /** Lets the pod's paused programs run on, and reports that before it resolves. Rejects with `RUNTIME_SESSION_ENDED` without a session. */
  resume?(pod: string): Promise<void>;
}

/**
 * Runs the programs of pods on one node. The agent decides when they start and restart.
 *
 * Programs outlive this object and the daemon; the next instance finds them with `pods()`. Calls reject with
 * `RUNTIME_UNAVAILABLE` while the runtime is unreachable.
 */
export interface PodRuntime
  extends RuntimeLifecycle, RuntimeStreams, RuntimeResources, RuntimeWatchdog, AsyncDisposable {}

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
  | "RUNTIME_UNSUPPORTED"
  | "RUNTIME_VOLUME_NOT_READY";

const retryableCodes: readonly PodRuntimeErrorCode[] = [
  "RUNTIME_UNAVAILABLE",
  "RUNTIME_PORT_IN_USE",
  "RUNTIME_SESSION_ENDED",
  "RUNTIME_VOLUME_NOT_READY",
];

/** A call to a runtime failed. */
export class PodRuntimeError extends FabricError {
  constructor(code: PodRuntimeErrorCode, message: string, options: { readonly cause?: unknown } = {}) {
    super(code, message, { ...options, retryable: retryableCodes.includes(code) });
  }
}
