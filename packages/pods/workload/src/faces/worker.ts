import type { AgentFrame, Clock, Logger, ObjectCatalog, PodRuntime, RunSpec, RunStatus } from "@revoada/fabric";
import type { Pod, PodStatus } from "../types/pod.ts";

export { workerAnnotation } from "../contract/pod-marks.ts";

/** A program to start. Omitted fields are empty, and `run` defaults to the next number. */
export type ProgramSpec = Pick<RunSpec, "name" | "command"> & Partial<Omit<RunSpec, "exclusive">>;

/** The node agent's services for one pod. */
export interface FaceWorkerContext {
  /** The pod's uid, which is also its id in the runtimes. */
  readonly uid: string;
  /** The latest version of the pod. */
  pod(): Pod;
  /** The latest run of each program, including runs started before the daemon restarted. */
  runs(): ReadonlyMap<string, RunStatus>;
  /**
   * Starts a program on `runtime` (default: the pod's), after preparing the pod there with its declared ports if necessary.
   *
   * The program also gets the `volumeMounts` and `volumeDevices` of the container of its name that refer to claims or to volumes of plugins. Until
   * they are mounted, it rejects with `RUNTIME_VOLUME_NOT_READY`.
   *
   * For a singleton pod it checks the node's claim and adds the fencing token. Rejects as `PodRuntime.start` does; errors marked `retryable`, such
   * as `RUNTIME_SESSION_ENDED`, are not the program's fault.
   */
  start(spec: ProgramSpec, runtime?: PodRuntime): Promise<RunStatus>;
  /** The pod's runtime, for `stop`, `signal`, `exec` and `logs`. */
  readonly runtime: PodRuntime;
  readonly runtimes: readonly PodRuntime[];
  /** The pod's directory. It survives daemon restarts and is deleted with the pod. Other users reach it only through a mount. */
  readonly directory: string;
  /** True if programs run as the daemon's user by default. */
  readonly runsAsNodeUser: boolean;
  readonly nodeName: string;
  readonly objects: ObjectCatalog;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborts when the pod is removed or the daemon stops. Cancel timers then, and leave the programs running. */
  readonly signal: AbortSignal;
  /** True if the pod is frozen, or was after `sinceMs` on the monotonic clock. A health check that began then says nothing. */
  wasFrozen?(sinceMs: number): boolean;
  /** Schedules a write of the pod's status and annotations. Writes are batched, so intermediate states may be skipped. */
  report(): void;
  /** Records an event for `kubectl describe pod`. */
  event(type: "Normal" | "Warning", reason: string, message: string): void;
}

/** A directory that a pod's programs write to. */
export interface PodDirectory {
  readonly path: string;
  /** The name of the volume, if it is one. */
  readonly volume?: string;
  /** An eviction keeps it. */
  readonly isPersistent: boolean;
}

/** Decides when the programs of one pod start and stop. Runs on the pod's node. */
export interface FaceWorker {
  /** Called once after creation and after each change of the pod, until the pod is deleted. */
  update(pod: Pod): void;
  /** Called when a run exits or its status changes, always after its `start` has resolved. A run lost with its supervisor exits with code 137. */
  onRun(run: RunStatus): void;
  /** Stops the programs of a deleted pod. The agent kills the rest when this settles or `graceMs` has passed. */
  terminate(graceMs: number): Promise<void>;
  /**
   * Stops the programs because the machine shuts down. The pod continues after the boot, so `onRun` does not report these exits, and `start`
   * rejects. Programs that are left when this settles, or all without this method, get SIGTERM and the rest of `graceMs`.
   */
  shutDown?(graceMs: number): Promise<void>;
  /** Adjusts the status derived from the runs. The phases `Succeeded` and `Failed` are final: the agent then frees the pod's ports and claim. */
  status?(derived: PodStatus): PodStatus;
  /** Annotations to write with the status. */
  annotations?(): Readonly<Record<string, string>>;
  /** The directories that count under disk pressure. */
  directories?(): readonly PodDirectory[];
  /** Marks the pod as failed. The agent then stops its programs and deletes its ephemeral directories. Without this, the pod is never evicted. */
  evict?(message: string): void;
  /** Answers the agent call `worker`. */
  call?(request: string, signal: AbortSignal): AsyncIterable<AgentFrame>;
}

/** The `./worker` export of a face package. It is imported on a node once a pod there names the face. */
export interface FaceWorkerModule {
  podWorker(context: FaceWorkerContext): FaceWorker;
}
