import type { Clock } from "./clock.ts";
import type { Logger } from "./logger.ts";
import type { RunMount } from "./pod-runtime.ts";

/** Finds the devices of a node, such as GPUs, and hands each to one container at a time. */
export interface DeviceSource {
  /** Opens it with any agent. Otherwise that happens on a node that runs images, or on first use and with the agent from then on. */
  readonly isEager?: boolean;
  /** The directories through which pods reach it. A `hostPath` at or below one counts as a use. */
  readonly driverDirectories: readonly string[];
  /** Must not wait for a quorum or a driver. A rejection is retried. */
  open(context: DeviceContext): Promise<DeviceAllocator>;
  /** Undoes what it has created outside {@link DeviceContext.directory}, after all programs have ended for good. */
  remove(directory: string): Promise<void>;
}

/** The node that a device source is opened on. */
export interface DeviceContext {
  /** The source's own. It exists, and survives restarts. */
  readonly directory: string;
  /** Changes when the machine boots. */
  readonly bootId: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The unfinished pods of the node. */
  readonly pods: () => readonly DevicePod[];
  /** To be called when {@link DeviceAllocator.resources} has another result. */
  readonly onChange: () => void;
}

/** A pod, with the names of its containers and sidecars. */
export interface DevicePod {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly containers: readonly string[];
}

/** An opened device source. Disposing of it frees no device. */
export interface DeviceAllocator extends AsyncDisposable {
  /** By resource name, such as `example.org/gpu`. */
  resources(): Readonly<Record<string, DeviceCount>>;
  /** Called before each start of a container. Ignores resources that are not its own. A rejection is shown on the pod, and retried. */
  allocate(request: DeviceRequest, options: { readonly signal: AbortSignal }): Promise<DeviceGrant>;
  /** The uids of the pods that hold devices, including those from before a restart. */
  pods(): readonly string[];
  /** Frees the devices of a pod whose programs have ended for good. */
  release(podUid: string): Promise<void>;
  /** Called before a pod gets a path in {@link DeviceSource.driverDirectories}. Rejects if it must not. */
  prepareHostPath(path: string): Promise<void>;
}

/** The devices of one resource. */
export interface DeviceCount {
  readonly total: number;
  /** Those that work, whether or not a pod holds them. */
  readonly healthy: number;
}

/** The devices that one container asks for. */
export interface DeviceRequest {
  readonly podUid: string;
  readonly container: string;
  /** By resource name. */
  readonly counts: Readonly<Record<string, number>>;
  /** The containers of the pod that never run beside this one, so that it may have their devices. */
  readonly idleContainers: readonly string[];
}

/** What a container needs to use its devices. */
export interface DeviceGrant {
  /** The container's own variables override these. */
  readonly environment: Readonly<Record<string, string>>;
  /** Device nodes, and files such as a driver's libraries. */
  readonly mounts: readonly RunMount[];
  readonly annotations: Readonly<Record<string, string>>;
  /** Names of the Container Device Interface, such as `example.org/gpu=0`. */
  readonly cdiDevices: readonly string[];
}
