/** The resolver settings of a pod, as in `dnsPolicy` and `dnsConfig` of Kubernetes. */
export interface SandboxDns {
  /** The base to which the other fields are added: the cluster's DNS, the node's `resolv.conf`, or nothing. */
  readonly base: "cluster" | "node" | "none";
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  /** For example `ndots:2`. */
  readonly options: readonly string[];
  /** As under Docker, a name with a dot is asked for before any search domain, and `searches` replace those of the node. */
  readonly isLikeDocker?: boolean;
}

/** Pod settings that only a runtime for images uses. */
export interface RunSandbox {
  readonly hostname?: string;
  /** The headless Service under which the host name resolves. */
  readonly subdomain?: string;
  readonly hostnameIsFqdn?: boolean;
  readonly hostAliases?: readonly { readonly ip: string; readonly hostnames?: readonly string[] }[];
  readonly dns?: SandboxDns;
  /** The scope of the PID namespace. Default: `container`. */
  readonly processNamespace?: "container" | "pod" | "node";
  readonly hostIpc?: boolean;
  /** True if any container of the pod is privileged. */
  readonly privileged?: boolean;
  readonly sysctls?: Readonly<Record<string, string>>;
  /** The node address to which a host port is restricted, keyed like `8080/TCP`. */
  readonly hostPortAddresses?: Readonly<Record<string, string>>;
}

/** Credentials from a pull secret. */
export interface RegistryCredential {
  /** The key in the Docker configuration: a host, optionally with a scheme, `*` labels, a port and a path prefix. */
  readonly registry: string;
  readonly username: string;
  readonly password: string;
}

/** A seccomp or AppArmor profile. */
export interface SecurityProfile {
  /** `RuntimeDefault`, `Unconfined` or `Localhost`. */
  readonly type: string;
  readonly localhostProfile?: string;
}

/** The security context of a container, with the field names of Kubernetes. */
export interface RunSecurity {
  readonly privileged?: boolean;
  readonly allowPrivilegeEscalation?: boolean;
  readonly readOnlyRootFilesystem?: boolean;
  readonly runAsNonRoot?: boolean;
  readonly procMount?: string;
  readonly capabilities?: { readonly add?: readonly string[]; readonly drop?: readonly string[] };
  readonly seccompProfile?: SecurityProfile;
  readonly appArmorProfile?: SecurityProfile;
  readonly seLinuxOptions?: Readonly<Record<string, string>>;
}

/** Container settings that only a runtime for images uses. */
export interface RunContainer {
  /** Default: `IfNotPresent`. */
  readonly pullPolicy?: "Always" | "IfNotPresent" | "Never";
  /**
   * The bytes to run, whatever the image's tag names now: `@sha256:…` of a manifest, or the id `sha256:…`. If they are present, even `Always` asks
   * no registry.
   */
  readonly pinnedDigest?: string | undefined;
  /** A pull fails unless the registry itself says what the tag names now. By default, a mirror's last answer may stand in for it. */
  readonly needsCurrentTag?: boolean;
  readonly credentials?: readonly RegistryCredential[];
  readonly security?: RunSecurity;
  readonly tty?: boolean;
  readonly stdinOnce?: boolean;
  /** The file in which the container may explain its exit. */
  readonly terminationMessagePath?: string;
  /** `HostToContainer` or `Bidirectional`, by mount path. */
  readonly mountPropagation?: Readonly<Record<string, string>>;
  /** For the container runtime and its hooks. */
  readonly annotations?: Readonly<Record<string, string>>;
  /** Names of the Container Device Interface, which the runtime resolves. */
  readonly cdiDevices?: readonly string[];
  readonly docker?: RunDockerOptions;
  /** A directory in which the container gets the node's GNU tar, if there is one. */
  readonly tarDirectory?: string;
  /** Requested features that the seam cannot express. The runtime refuses to start the container. */
  readonly unsupported?: readonly string[];
}

/** What a process may do with a path of the node and everything below it. */
export interface RunPathRule {
  /** `%h`, `%u`, `%U`, `%G`, `%t`, `%S`, `%C`, `%L` and `%E` are replaced for the program's user, as in systemd.unit(5). */
  readonly path: string;
  /**
   * `writable` is an exception to a rule further up, and grants nothing more. `hidden` cannot be opened, `empty` can.
   * `private` is a new, writable directory for this run.
   */
  readonly access: "read-only" | "writable" | "hidden" | "empty" | "private";
  /** A missing path is no error. */
  readonly isOptional?: boolean;
  /** Creates a missing path with the rights of the program's user. */
  readonly create?: { readonly type: "file" | "directory"; readonly mode: number };
  /** For a file that a program which `switchesUser` would open before: the rule applies only if it cannot. It adds access and never takes any. */
  readonly isOpening?: boolean;
}

/** Restrictions of a process. What a node cannot enforce, or does not grant, is named in `RunStatus.notes`. */
export interface RunIsolation {
  /** Fails with `RUNTIME_FORBIDDEN_USER` instead of running as root. */
  readonly refusesRoot?: boolean;
  /** Setuid programs and file capabilities have no effect. */
  readonly noNewPrivileges?: boolean;
  /** The only capabilities that it and its children can ever have, such as `NET_RAW`. */
  readonly boundingCapabilities?: readonly string[];
  /** Capabilities that it has although it is not root. All but `NET_BIND_SERVICE` need a node that lets programs run as root. */
  readonly ambientCapabilities?: readonly string[];
  /** The rule with the longest path decides. Volumes are not affected. */
  readonly paths?: readonly RunPathRule[];
  /**
   * On a node that lets programs run as root, it starts as root, and must switch to what these variables name by number:
   * `SWITCH_IDS` (user, group, supplementary groups), `SWITCH_BOUNDING` if set, and `SWITCH_AMBIENT`.
   */
  readonly switchesUser?: boolean;
}

/** What Docker does for a container, and kubelet does not. Needs `PodRuntimeManifest.dockerOptions`. */
export interface RunDockerOptions {
  /** `USER[:GROUP]`, resolved in the image. Overrides `RunSpec.user`. */
  readonly user?: string;
  /** The paths of mounts that get the image's files if they are empty. */
  readonly fill?: readonly string[];
  /** The directory, as in a `RunMount`, for those volumes of the image that have no mount. Default: one that ends with the pod. */
  readonly anonymousVolumes?: { readonly source: string; readonly within?: string; readonly isExternal?: boolean };
  /** By name, such as `nofile`. -1 is unlimited. */
  readonly ulimits?: Readonly<Record<string, { readonly soft: number; readonly hard: number }>>;
  /** The file mode creation mask of its processes. Default: the runtime's. */
  readonly umask?: number;
  /** Keeps all output for one call of `attach`, even if that comes after the exit. The input ends with that client's. */
  readonly awaitsAttach?: boolean;
  /** The most processes and threads that it may have. */
  readonly pidsLimit?: number;
  /** The processors that it may use, such as `0-2,5`. */
  readonly cpuset?: string;
  /** From 1 to 100: its share of busy processors, as a multiple of that of a container which reserves none. */
  readonly cpuWeight?: number;
  /** Its memory and swap together. -1 is unlimited. */
  readonly memorySwapBytes?: number;
  /** Lowers the score by which the kernel chooses what to kill, but not below 3. */
  readonly oomScoreDiscount?: number;
  /** By the path of a block device: bytes or operations for each second. */
  readonly ioLimits?: Readonly<
    Record<string, Readonly<Partial<Record<"readBps" | "writeBps" | "readIops" | "writeIops", number>>>>
  >;
  /** Further devices that it may open, such as `c 189:* rw`. */
  readonly deviceRules?: readonly string[];
  /** The JSON of a profile in Docker's format. */
  readonly seccomp?: string;
  /** As `allowPrivilegeEscalation: false`, which Kubernetes refuses for a privileged container. */
  readonly noNewPrivileges?: boolean;
  readonly cgroupNamespace?: "host" | "private";
  /** Names that the hosts file of its pod gives the node's address. */
  readonly hostGateway?: readonly string[];
  /** By mount path. */
  readonly mounts?: Readonly<
    Record<
      string,
      {
        /** Of `noexec`, `nosuid`, `nodev`, `bind` (without the mounts below it), `rro` (those are read-only too) and `rshared`. */
        readonly flags?: readonly string[];
        readonly uid?: number;
        readonly gid?: number;
        readonly mode?: number;
        /** For a device: any of `r`, `w` and `m`. */
        readonly permissions?: string;
        /** A missing `hostPath` is not created. */
        readonly mustExist?: boolean;
      }
    >
  >;
}

/** What `docker exec` can set for a command. Needs `PodRuntimeManifest.dockerOptions`. */
export interface RunDockerExec {
  /** `USER[:GROUP]`, resolved in the container. */
  readonly user?: string;
  /** Refuses a `user` that is root. */
  readonly runAsNonRoot: boolean;
  /** Further groups of `user`. */
  readonly groups: readonly number[];
  readonly workingDirectory?: string;
  /** Each as `NAME=VALUE`. */
  readonly environment?: readonly string[];
  /** The stream ends once the command has started. That has no input, and its output is dropped. */
  readonly detach?: boolean;
}

/** The `HEALTHCHECK` of an image. */
export interface ImageHealthCheck {
  readonly command: readonly string[];
  readonly periodSeconds: number;
  readonly timeoutSeconds: number;
  readonly failureThreshold: number;
  /** How long after the start a failure does not count. */
  readonly startPeriodSeconds?: number;
  /** The time between checks within that period. */
  readonly startIntervalSeconds?: number;
}
