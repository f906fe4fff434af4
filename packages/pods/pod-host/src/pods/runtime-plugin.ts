import type { PodRuntime, RunPod } from "@revoada/fabric";
import type { WitnessedNode } from "@revoada/utils/runtime";
import type { PodHostNeeds } from "../needs.ts";
import type { PodNetworkOptions } from "./options.ts";

/** A way to run the programs of pods. */
export interface RuntimePlugin {
  /** Its name in the node's status. */
  readonly name: string;
  /** True if its pods need the pod network. */
  readonly needsNetwork?: boolean;
  /**
   * Resolves with the runtime, with the reason why one that is present is not used, or with undefined if there is none. A rejection is shown in
   * the status and retried; the agent waits meanwhile.
   */
  open(context: RuntimeContext): Promise<OpenedRuntime | { readonly skipped: string } | undefined>;
  /** Stops and removes all programs of a data directory, after the runtime was disposed of. */
  remove?(directory: string, graceMs: number): Promise<void>;
}

/** A runtime that answers. The node disposes of it, which must not stop its programs. */
export interface OpenedRuntime {
  readonly runtime: PodRuntime;
  /** Its version or mode, for the status. */
  readonly detail?: string | undefined;
  /** Why it does not work at the moment. The node is not ready then. */
  problem?(): string | undefined;
  /** It starts nothing while the file system of one of these is full or read-only. The node watches them. */
  readonly directories?: readonly string[];
  /** Watched too, but pods start without it. */
  readonly logDirectory?: string | undefined;
  readonly runsAsNodeUser?: boolean;
  /** Present for a container runtime. */
  readonly containers?: {
    /** Such as `containerd://1.7.0`. */
    readonly version: string;
    readonly cniDirectory: string;
    hostPorts(): readonly PodHostPort[];
  };
}

/** A port of the node that leads to a pod. */
export interface PodHostPort {
  readonly protocol: "TCP" | "UDP";
  readonly hostIp: string;
  readonly hostPort: number;
  readonly address: string;
  readonly containerPort: number;
}

/** The node that a runtime is opened on. */
export interface RuntimeContext extends PodHostNeeds {
  /** The node's IP address. */
  readonly address: string;
  readonly witness: WitnessedNode;
  readonly networkOptions: PodNetworkOptions;
  /** The pod network. It starts after the runtimes, and before the first pod. */
  readonly network: () => RuntimeNetwork | undefined;
}

/** What a container runtime needs of the pod network. */
export interface RuntimeNetwork {
  dns(): {
    readonly clusterServers: readonly string[];
    readonly node: Readonly<Record<"servers" | "searches" | "options", readonly string[]>>;
  };
  /** Rejects while the pod cannot get an address. */
  assertReady(pod: RunPod): Promise<void>;
  /** Resolves once NetworkPolicies cover the pod's sandbox, and DNS knows it. Await it before containers start. `isNew`: the pod has not had a container yet. */
  protect?(pod: RunPod, isNew: boolean): Promise<void>;
  /** Reads the host ports again. */
  refresh(): void;
}
