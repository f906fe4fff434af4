import type { Clock } from "./clock.ts";
import type { Logger } from "./logger.ts";
import type { ObjectCatalog, ObjectValue } from "./objects.ts";

/** Mounts one kind of volume on a node. */
export interface VolumePlugin {
  /** The field of a pod's volume or of a PersistentVolume that it serves, such as `nfs`. */
  readonly kind: string;
  /** Opens it with the agent. Otherwise that happens on first use, and with the agent from then on. */
  readonly isEager?: boolean;
  /** A directory in which pods provide the plugin's drivers. A `hostPath` at or below it counts as a use. */
  readonly driverDirectory?: string;
  /** Must not wait for a quorum, and must not change any mount of a pod. A rejection is retried. */
  open(context: VolumeContext): Promise<VolumeMounter>;
  /** Unmounts everything, without the cluster, after all programs have ended for good. Gets {@link VolumeContext.directory}, if that exists. */
  remove(directory: string): Promise<void>;
}

/** The node that a volume plugin is opened on. */
export interface VolumeContext {
  readonly nodeName: string;
  /** The plugin's own, without symbolic links. It exists, and survives restarts. */
  readonly directory: string;
  readonly objects: ObjectCatalog;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * An opened volume plugin. Disposing of it unmounts nothing.
 *
 * Calls for one pod do not overlap; those for different pods do. Every call may be repeated, also after a crash. A mount can hang, so only
 * child processes may touch it: `node:fs` would block the event loop or the thread pool that all files of the node share.
 */
export interface VolumeMounter extends AsyncDisposable {
  /** Called before each start of a program, and at times while it runs. A rejection's message is shown on the pod. */
  mount(request: VolumeRequest, options: { readonly signal: AbortSignal }): Promise<MountedVolume>;
  /** Called again and again while the programs of a deleted pod outlast their grace period. Fails the I/O that they hang in. May overlap the other calls. */
  interrupt?(podUid: string): Promise<void>;
  /** Undoes all mounts of a pod, even failed ones, after its programs have ended. */
  unmount(podUid: string, options: { readonly signal: AbortSignal }): Promise<void>;
  /** The uids of the pods that `unmount` has work for, including those from before a restart. */
  pods(): Promise<readonly string[]>;
  /** Called before a pod gets a path in {@link VolumePlugin.driverDirectory}. Rejects if it must not. */
  prepareHostPath?(path: string): Promise<void>;
}

/** One volume of one pod. */
export interface VolumeRequest {
  readonly pod: {
    readonly uid: string;
    readonly namespace: string;
    readonly name: string;
    readonly serviceAccount: string;
    readonly fsGroup?: number | undefined;
    /** True if programs may be using an earlier mount, which must then stay. */
    readonly isRunning: boolean;
  };
  /** Its name in the pod. Like the pod's uid, it is safe as a file name. */
  readonly name: string;
  /** The content of the plugin's field. It is not validated. */
  readonly source: ObjectValue;
  /** True if the pod or the source's own `readOnly` asks for it. */
  readonly readOnly: boolean;
  /** Asks a standby volume for the read-only files of this point of its history. No other plugin gets it. */
  readonly historyPoint?: number | undefined;
  /** Absent for a volume that is declared in the pod. */
  readonly persistent?: {
    /** The name of the PersistentVolume. */
    readonly name: string;
    readonly claimName: string;
    readonly accessModes: readonly string[];
    readonly mountOptions: readonly string[];
    /** Asks for a block device instead of a directory. */
    readonly isBlock: boolean;
  };
  /** Issues a token of the pod's service account. */
  readonly issueToken?: (request: {
    readonly audience?: string;
    readonly expirationSeconds?: number;
  }) => Promise<string>;
}

/** A volume that is ready for a pod. */
export interface MountedVolume {
  /** Only the plugin may be able to replace a part of this path. */
  readonly path: string;
  /** Asks the agent to give the files to the pod's `fsGroup`. */
  readonly needsOwnership?: boolean;
  /** Asks the agent to let setuid bits and devices work in a container's `subPath`, although the mount forbids them. */
  readonly allowsSpecialFiles?: boolean;
  /** Asks for another call of `mount` after this long. */
  readonly refreshMs?: number;
  /** For the metrics of a volume whose file system shows other sizes. It must not block, and returns undefined while they are unknown. */
  readonly usage?: () => VolumeUsage | undefined;
}

/** The size of a volume, and that of its files. */
export interface VolumeUsage {
  readonly capacityBytes: number;
  readonly usedBytes: number;
}
