/** The resolver settings of a pod, as in `dnsPolicy` and `dnsConfig` of Kubernetes. */
export interface SandboxDns {
  /** The base to which the other fields are added: the cluster's DNS, the node's `resolv.conf`, or nothing. */
  readonly base: "cluster" | "node" | "none";
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  /** For example `ndots:2`. */
  readonly options: readonly string[];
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
  readonly credentials?: readonly RegistryCredential[];
  readonly security?: RunSecurity;
  readonly tty?: boolean;
  readonly stdinOnce?: boolean;
  /** The file in which the container may explain its exit. */
  readonly terminationMessagePath?: string;
  /** `HostToContainer` or `Bidirectional`, by mount path. */
  readonly mountPropagation?: Readonly<Record<string, string>>;
  /** Requested features that the seam cannot express. The runtime refuses to start the container. */
  readonly unsupported?: readonly string[];
}
