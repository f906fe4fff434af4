import type { Clock, Logger, Metrics, ObjectCatalog, PodNetwork, PodRuntime } from "@revoada/fabric";
import type { BackOffLimits } from "../../core/agent/back-off.ts";
import type { EventRecord } from "../../events/event-record.ts";
import type { FaceWorkerModule } from "../../faces/worker.ts";
import type { Pod } from "../../types/pod.ts";
import type { NodeDevices } from "../node-devices.ts";
import type { StartCheck } from "./start-check.ts";
import type { SourceReader } from "./pod-sources.ts";
import type { VolumeDependencies } from "../volumes/pod-volumes.ts";
import type { VolumePlugins } from "../volumes/volume-plugins.ts";

/** Permission to start a singleton pod, or the reason why it must wait. */
export type SingletonVerdict = Admission | { readonly obstacle: string };

/** Valid only during the session in which it was granted. */
export interface Admission {
  readonly fencingToken: number;
  /** The session's sequence number in this process. */
  readonly session: number;
}

/** Decides whether a singleton pod may run on this node. */
export interface SingletonGuard {
  /** True while singletons may start. */
  hasSession(): boolean;
  /** Called before each start, and before a pause ends. */
  admit(pod: Pod): Promise<SingletonVerdict>;
  /** Called right before the start. False once the session has ended, because another node may have claimed the pod since. */
  isValid(admission: Admission): boolean;
  /** Releases a pod's claim. No process of the pod may be left or start later. */
  release(uid: string): Promise<void>;
  /** Called after a singleton pod was added, changed or removed. */
  changed(): void;
  /** True if the node has just been out of touch, so that controllers may have deleted its pods. */
  isReturning(): boolean;
}

/** What a pod's worker may know of the others, with which it shares the node's ports and resources. */
export interface Neighbour {
  readonly pod: Pod;
  readonly grantedPod: Pod;
  readonly network: PodNetwork | undefined;
  readonly deleted: AbortSignal;
  readonly isFinished: boolean;
  readonly isRemoved: boolean;
  readonly hasStarted: boolean;
  withStatus(pod: Pod): Pod;
  hasMounted(namespace: string | undefined, claim: string): boolean;
}

/** The node agent's services, shared by all pod workers. */
export interface PodDependencies {
  readonly nodeName: string;
  readonly bootId: string;
  /** Aborts when the machine begins to shut down. */
  readonly shutdown: AbortSignal;
  readonly allocatable: Readonly<Record<string, string | number>>;
  readonly runtimes: readonly PodRuntime[];
  readonly startChecks: ReadonlyMap<PodRuntime, StartCheck>;
  readonly runsAsNodeUser: boolean;
  readonly objects: ObjectCatalog;
  readonly serviceEnvironment: ((pod: Pod) => Readonly<Record<string, string>>) | undefined;
  readonly drainMs: ((pod: Pod) => number) | undefined;
  readonly isRouted?: ((pod: Pod) => boolean) | undefined;
  readonly loadWorker: ((face: string) => Promise<FaceWorkerModule>) | undefined;
  readonly sources: SourceReader;
  readonly volumes: VolumeDependencies;
  readonly plugins: VolumePlugins;
  readonly devices: NodeDevices;
  readonly singletons: SingletonGuard;
  /** True while programs of a deleted pod may still use one of this pod's volume claims. */
  readonly hasPredecessor: (pod: Pod) => boolean;
  /** True while a pod is frozen for a backup. */
  readonly isCopied: (uid: string) => boolean;
  /** True if a pod is frozen for a backup or paused, or was after `sinceMs` on the monotonic clock. */
  readonly wasFrozen: (uid: string, sinceMs?: number) => boolean;
  /** The workers of all pods on this node. */
  readonly workers: () => readonly Neighbour[];
  readonly backOff: BackOffLimits;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Schedules a status write. */
  readonly report: (uid: string) => void;
  readonly recordEvent: (event: EventRecord) => void;
}
