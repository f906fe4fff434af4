import type { Condition, KubernetesObject, LocalObjectReference, ObjectReference, Quantity } from "./meta.ts";
import type { TaintEffect, Toleration } from "./pod.ts";

export interface ConfigMap extends KubernetesObject {
  readonly data?: Readonly<Record<string, string>>;
  /** Base64. */
  readonly binaryData?: Readonly<Record<string, string>>;
  readonly immutable?: boolean;
}

export interface Secret extends KubernetesObject {
  readonly type?: string;
  /** Base64. */
  readonly data?: Readonly<Record<string, string>>;
  /** Plain text, which an API server turns into `data`; stored as it is by `revoada apply`. */
  readonly stringData?: Readonly<Record<string, string>>;
  readonly immutable?: boolean;
}

export interface Namespace extends KubernetesObject {
  readonly spec?: { readonly finalizers?: readonly string[] };
  readonly status?: { readonly phase?: "Active" | "Terminating"; readonly conditions?: readonly Condition[] };
}

export interface ServiceAccount extends KubernetesObject {
  readonly secrets?: readonly ObjectReference[];
  readonly imagePullSecrets?: readonly LocalObjectReference[];
  readonly automountServiceAccountToken?: boolean;
}

/** Keeps pods that do not tolerate it away from a node. */
export interface Taint {
  readonly key: string;
  readonly value?: string;
  readonly effect: TaintEffect;
  readonly timeAdded?: string;
}

export interface NodeSpec {
  readonly unschedulable?: boolean;
  readonly taints?: readonly Taint[];
  readonly podCIDR?: string;
  readonly podCIDRs?: readonly string[];
  /** `revoada://` and the node's id. */
  readonly providerID?: string;
}

export interface NodeStatus {
  readonly capacity?: Readonly<Record<string, Quantity>>;
  readonly allocatable?: Readonly<Record<string, Quantity>>;
  readonly conditions?: readonly Condition[];
  readonly addresses?: readonly { readonly type: string; readonly address: string }[];
  readonly nodeInfo?: Readonly<Record<string, string>>;
  readonly daemonEndpoints?: { readonly kubeletEndpoint?: { readonly Port: number } };
  readonly images?: readonly { readonly names?: readonly string[]; readonly sizeBytes?: number }[];
  /** The volumes that the node may have mounted. Written by its agent. */
  readonly volumesInUse?: readonly string[];
  /** The volumes that the node may mount. Written by controllers. */
  readonly volumesAttached?: readonly { readonly name: string; readonly devicePath: string }[];
  /** What its release can do, whichever runtimes it has. */
  readonly declaredFeatures?: readonly string[];
  /** One entry for each enabled runtime. */
  readonly runtimeHandlers?: readonly {
    readonly name?: string;
    readonly features?: Readonly<Record<string, boolean>>;
  }[];
}

/** A member of the formation. */
export interface Node extends KubernetesObject {
  readonly spec?: NodeSpec;
  readonly status?: NodeStatus;
}

/** An event about an object, with a count of its repeats. */
export interface Event extends KubernetesObject {
  readonly involvedObject: ObjectReference;
  readonly reason?: string;
  readonly message?: string;
  readonly type?: "Normal" | "Warning";
  readonly count?: number;
  readonly firstTimestamp?: string | null;
  readonly lastTimestamp?: string | null;
  readonly eventTime?: string | null;
  readonly source?: { readonly component?: string; readonly host?: string };
  readonly reportingComponent?: string;
  readonly reportingInstance?: string;
  readonly action?: string;
  readonly related?: ObjectReference;
  readonly series?: { readonly count?: number; readonly lastObservedTime?: string };
}

/** A handler of the container runtime, with what its pods cost and where they can run. */
export interface RuntimeClass extends KubernetesObject {
  readonly handler?: string;
  readonly overhead?: { readonly podFixed?: Readonly<Record<string, Quantity>> };
  readonly scheduling?: {
    readonly nodeSelector?: Readonly<Record<string, string>>;
    readonly tolerations?: readonly Toleration[];
  };
}
