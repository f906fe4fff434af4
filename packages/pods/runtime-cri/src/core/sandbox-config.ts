import type { RunPod, SandboxDns } from "@revoada/fabric";
import { isResolverWord } from "@revoada/utils";
import type { Message } from "./messages.ts";

/** Tells this node's sandboxes from those of other clients of the runtime. */
export const ownerLabel = "revoada.dev/owner";
/** The `RunPod` as JSON, from which a restarted node recovers it. */
export const podAnnotation = "revoada.dev/pod";

const clusterDomain = "cluster.local";
const namespaceMode = { pod: 0, container: 1, node: 2 } as const;
/** Resolvers ignore further servers. */
const maxNameServers = 3;
const pingGroups = "net.ipv4.ping_group_range";

/** The content of a `resolv.conf`. */
export interface Resolver {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  readonly options: readonly string[];
}

/** The name servers available to pods. */
export interface PodDns {
  /** Servers for `cluster.local`. Without any, pods use the node's resolver. */
  readonly clusterServers: readonly string[];
  readonly node: Resolver;
}

/**
 * The fields that these texts may add to a line of `resolv.conf` or a hosts file. The faces refuse separators, but a pod may have been stored without
 * them. Blanks then only part fields, and a text with any other separator is left out.
 */
function fieldsOf(texts: readonly string[]): readonly string[] {
  return texts.flatMap((text) => {
    const fields = text.split(/[ \t]/).filter((field) => field !== "");
    return fields.every(isResolverWord) ? fields : [];
  });
}

export function resolverOf({ namespace, sandbox }: RunPod, { clusterServers, node }: PodDns): Resolver {
  const none = { servers: [], searches: [], options: [] };
  const extra: SandboxDns = sandbox?.dns ?? { base: "cluster", ...none };
  const { isLikeDocker = false } = extra;
  const inherited = isLikeDocker && extra.searches.length > 0 ? { ...node, searches: [] } : node;
  const cluster = {
    servers: clusterServers.slice(0, Math.max(1, maxNameServers - extra.servers.length)),
    searches: [`${namespace}.svc.${clusterDomain}`, `svc.${clusterDomain}`, clusterDomain, ...inherited.searches],
    // Docker has 0, with which musl ignores the search list, and so would lose the short names of the LAN.
    options: [isLikeDocker ? "ndots:1" : "ndots:5"],
  };
  const base = {
    cluster: clusterServers.length > 0 ? cluster : inherited,
    node: inherited,
    none: isLikeDocker ? { ...inherited, servers: [] } : none,
  }[extra.base];
  const options = new Map(
    fieldsOf([...base.options, ...extra.options]).map((option) => [option.split(":")[0], option]),
  );
  return {
    servers: [...new Set(fieldsOf([...base.servers, ...extra.servers]))].slice(0, maxNameServers),
    searches: [...new Set(fieldsOf([...base.searches, ...extra.searches]))].filter(
      (domain) => !isLikeDocker || domain !== ".",
    ),
    options: [...options.values()],
  };
}

/** The pod's host names, the fully qualified one first. */
function hostNames({ name, namespace, sandbox = {} }: RunPod): readonly string[] {
  const { hostname = name, subdomain = "" } = sandbox;
  const short = [hostname, name].find(isResolverWord) ?? "localhost";
  const full = `${short}.${subdomain}.${namespace}.svc.${clusterDomain}`;
  return subdomain === "" || !isResolverWord(full) ? [short] : [full, short];
}

/** The pod's `/etc/hosts`. A pod on the host's network starts from the node's file. */
export function hostsFile(pod: RunPod, address: string, nodeHosts: string): string {
  const own = [
    "127.0.0.1\tlocalhost",
    "::1\tlocalhost ip6-localhost ip6-loopback",
    [address, ...hostNames(pod)].join("\t"),
  ];
  const aliases = (pod.sandbox?.hostAliases ?? [])
    .filter(({ ip }) => isResolverWord(ip))
    .map(({ ip, hostnames = [] }) => [ip, ...fieldsOf(hostnames)].join("\t"));
  const marker = `# Kubernetes-managed hosts file${pod.hostNetwork ? " (host network)" : ""}.`;
  return [marker, ...(pod.hostNetwork ? [nodeHosts] : own), ...aliases, ""].join("\n");
}

export function namespacesOf({ hostNetwork, sandbox = {} }: RunPod): Message {
  return {
    network: namespaceMode[hostNetwork ? "node" : "pod"],
    pid: namespaceMode[sandbox.processNamespace ?? "container"],
    ipc: namespaceMode[sandbox.hostIpc === true ? "node" : "pod"],
  };
}

/** The labels that `crictl` and log collectors read. */
export function podLabels({ id, name, namespace }: RunPod): Readonly<Record<string, string>> {
  return { "io.kubernetes.pod.name": name, "io.kubernetes.pod.namespace": namespace, "io.kubernetes.pod.uid": id };
}

/** A port of the node that leads to a pod. */
export interface PortMapping {
  readonly protocol: "TCP" | "UDP";
  readonly hostPort: number;
  /** Empty for all addresses of the node. */
  readonly hostIp: string;
  readonly containerPort: number;
}

export function portMappings({ ports, sandbox }: RunPod): readonly PortMapping[] {
  return ports.flatMap(({ protocol, hostPort, containerPort }) => {
    if (hostPort === undefined) return [];
    const hostIp = sandbox?.hostPortAddresses?.[`${hostPort}/${protocol}`] ?? "";
    return [{ protocol, hostPort, containerPort, hostIp: hostIp === "0.0.0.0" ? "" : hostIp }];
  });
}

export interface SandboxPlacement {
  readonly owner: string;
  readonly attempt: number;
  readonly logDirectory: string;
  readonly cgroupParent: string;
  readonly dns: PodDns;
  readonly isInUserNamespace: boolean;
}

/** Reads `/proc/self/uid_map`, which only a kernel with user namespaces has. Outside of one, it maps every id to itself. */
export function isUserNamespace(uidMap: string): boolean {
  return !/^\s*(0\s+0\s+4294967295\s*)?$/.test(uidMap);
}

function sysctlsOf({ hostNetwork, sandbox }: RunPod, isInUserNamespace: boolean): Readonly<Record<string, string>> {
  // The default of Docker and containerd 2, on which images that listen on port 80 without root rely.
  const defaults = hostNetwork ? {} : { "net.ipv4.ip_unprivileged_port_start": "0" };
  const sysctls: Record<string, string> = { ...defaults, ...sandbox?.sysctls };
  // Every Compose service has this default of Docker. The kernel refuses groups that the namespace lacks, so Docker leaves it out there too.
  if (isInUserNamespace && sysctls[pingGroups] === "0 2147483647") delete sysctls[pingGroups];
  return sysctls;
}

export function sandboxConfig(pod: RunPod, placement: SandboxPlacement): Message {
  const { id, name, namespace, hostNetwork, sandbox = {} } = pod;
  const { owner, attempt, logDirectory, cgroupParent, dns, isInUserNamespace } = placement;
  return {
    metadata: { name, namespace, uid: id, attempt },
    hostname: hostNetwork ? "" : hostNames(pod).at(sandbox.hostnameIsFqdn === true ? 0 : -1),
    logDirectory,
    dnsConfig: resolverOf(pod, dns),
    portMappings: portMappings(pod).map((port) => ({ ...port, protocol: port.protocol === "TCP" ? 0 : 1 })),
    labels: { ...podLabels(pod), [ownerLabel]: owner },
    annotations: { [podAnnotation]: JSON.stringify(pod) },
    linux: {
      cgroupParent,
      securityContext: { namespaceOptions: namespacesOf(pod), privileged: sandbox.privileged },
      sysctls: sysctlsOf(pod, isInUserNamespace),
    },
  };
}
