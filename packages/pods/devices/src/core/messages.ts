/** The messages of the device plugin API, as `protocol.ts` decodes them. */

type Strings = Readonly<Record<string, string>>;

export interface Registration {
  readonly version: string;
  /** The name of the plugin's socket, beside that of the node. */
  readonly endpoint: string;
  readonly resourceName: string;
}

export interface PluginOptions {
  readonly preStartRequired: boolean;
  readonly hasPreferredAllocation: boolean;
}

export interface Device {
  readonly id: string;
  /** `Healthy` or `Unhealthy`. */
  readonly health: string;
  /** The NUMA nodes that it is close to. */
  readonly topology?: { readonly nodes: readonly { readonly id: number }[] } | null;
}

/** A plugin's answer to `Allocate`, for one container. */
export interface ContainerSetup {
  readonly envs: Strings;
  readonly mounts: readonly { readonly containerPath: string; readonly hostPath: string; readonly readOnly: boolean }[];
  readonly devices: readonly {
    readonly containerPath: string;
    readonly hostPath: string;
    /** Any of `r`, `w` and `m`, as in the device cgroup. */
    readonly permissions: string;
  }[];
  readonly annotations: Strings;
  readonly cdiDevices: readonly { readonly name: string }[];
}

export function isHealthy({ health }: Device): boolean {
  return health === "Healthy";
}
