import type { CatalogObject } from "@revoada/fabric";
import { type NameScope, readScopes } from "./dns-scopes.ts";
import { field, list, positiveInteger, text } from "./fields.ts";
import { formatCidr, isAddress, parseCidr } from "./ipv4.ts";

/** A pod or another address behind a Service. */
export interface Endpoint {
  readonly address: string;
  readonly hostname: string;
  readonly node: string;
  readonly podUid: string;
  /** `draining`: terminating, and still passing its readiness probe. */
  readonly state: "ready" | "draining" | "unready";
  /** True if it does not pass its readiness probe. A Service may publish it as `ready` all the same. */
  readonly isFailingProbe?: boolean;
  /** By the name of the Service's port. */
  readonly ports: ReadonlyMap<string, number | undefined>;
}

/** One port of a Service. */
export interface ServicePort {
  readonly name: string;
  /** `tcp`, `udp` or `sctp`. */
  readonly protocol: string;
  readonly port: number;
  readonly nodePort: number | undefined;
}

/** A Service with its endpoints. Names, addresses and numbers are validated, so they are safe in an nftables script. */
export interface Service {
  readonly namespace: string;
  readonly name: string;
  /** Further names in its namespace, in lower case. */
  readonly aliases?: readonly string[];
  /** Names that only some pods see. */
  readonly scopes?: readonly NameScope[];
  /** The labels of its pods, if it has `scopes`. */
  readonly selector?: Readonly<Record<string, unknown>>;
  readonly clusterIp: string | undefined;
  readonly isHeadless: boolean;
  /** Of a headless Service: addresses that outlast its pods, and lead to them on all ports. Never empty. */
  readonly stableAddresses?: readonly string[];
  readonly externalName: string | undefined;
  readonly externalIps: readonly string[];
  /** True if the Service asks for its ports on the nodes' addresses, whether or not it has them yet. */
  readonly isLoadBalancer?: boolean;
  readonly loadBalancerIps: readonly string[];
  /** Who may use `loadBalancerIps`; undefined for everybody. */
  readonly sourceRanges: readonly string[] | undefined;
  readonly isExternalLocal: boolean;
  /** True if a node that has one of `loadBalancerIps` and none of the pods forwards all the same, in spite of `isExternalLocal`. */
  readonly forwardsElsewhere?: boolean;
  readonly isInternalLocal: boolean;
  readonly affinitySeconds: number | undefined;
  readonly ports: readonly ServicePort[];
  readonly endpoints: readonly Endpoint[];
}

/** Where a connection goes. */
export interface Backend {
  readonly address: string;
  readonly port: number;
  readonly node: string;
}

/** The part of a catalog object that is read. */
export type NetworkObject = Pick<CatalogObject, "ref" | "value">;

const maxPort = 65_535;
const labelPattern = /^[a-z0-9-]{1,63}$/;
const domainPattern = /^(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*$/;

function endpointOf(entry: unknown, address: unknown, state: Endpoint["state"], group: unknown): readonly Endpoint[] {
  if (!isAddress(address)) return [];
  const ports = new Map(
    list(group, "ports").map((one) => [text(one, "name"), positiveInteger(field(one, "port"), maxPort)]),
  );
  const hostname = labelPattern.test(text(entry, "hostname")) ? text(entry, "hostname") : address.replaceAll(".", "-");
  return [{ address, hostname, node: text(entry, "nodeName"), podUid: text(entry, "targetRef", "uid"), state, ports }];
}

function sliceEndpoints({ value }: NetworkObject): readonly Endpoint[] {
  return list(value, "endpoints").flatMap((entry) => {
    const isDraining = ["serving", "terminating"].every((name) => field(entry, "conditions", name) === true);
    const state = field(entry, "conditions", "ready") !== false ? "ready" : isDraining ? "draining" : "unready";
    const found = endpointOf(entry, list(entry, "addresses")[0], state, value);
    return field(entry, "conditions", "serving") === false
      ? found.map((endpoint) => ({ ...endpoint, isFailingProbe: true }))
      : found;
  });
}

function legacyEndpoints({ value }: NetworkObject): readonly Endpoint[] {
  return list(value, "subsets").flatMap((subset) =>
    list(subset, "addresses").flatMap((entry) => endpointOf(entry, field(entry, "ip"), "ready", subset)),
  );
}

function portsOf(spec: unknown): readonly ServicePort[] {
  const hasNodePorts = ["NodePort", "LoadBalancer"].includes(text(spec, "type"));
  return list(spec, "ports").flatMap((entry) => {
    const protocol = text(entry, "protocol").toLowerCase() || "tcp";
    const port = positiveInteger(field(entry, "port"), maxPort);
    if (port === undefined || !["tcp", "udp", "sctp"].includes(protocol)) return [];
    const nodePort = hasNodePorts ? positiveInteger(field(entry, "nodePort"), maxPort) : undefined;
    return [{ name: text(entry, "name"), protocol, port, nodePort }];
  });
}

function aliasesOf(service: unknown): Pick<Service, "aliases"> {
  const aliases = text(service, "metadata", "annotations", "revoada.dev/dns-aliases")
    .split(",")
    .map((alias) => alias.trim().toLowerCase())
    .filter((alias) => domainPattern.test(alias));
  return aliases.length === 0 ? {} : { aliases };
}

function serviceOf({ ref, value }: NetworkObject, endpoints: readonly Endpoint[]): Service {
  const { spec } = value;
  const type = text(spec, "type");
  const clusterIp = text(spec, "clusterIP");
  const externalName = text(spec, "externalName").replace(/\.$/, "");
  const ingress = type === "LoadBalancer" ? list(value, "status", "loadBalancer", "ingress") : [];
  const ranges = list(spec, "loadBalancerSourceRanges");
  const timeout = positiveInteger(field(spec, "sessionAffinityConfig", "clientIP", "timeoutSeconds"), 86_400);
  return {
    namespace: ref.namespace ?? "default",
    name: ref.name,
    ...aliasesOf(value),
    ...readScopes(value),
    clusterIp: isAddress(clusterIp) ? clusterIp : undefined,
    isHeadless: clusterIp === "None",
    externalName: type === "ExternalName" && domainPattern.test(externalName) ? externalName : undefined,
    externalIps: list(spec, "externalIPs").filter(isAddress),
    isLoadBalancer: type === "LoadBalancer" && text(spec, "loadBalancerClass") === "",
    loadBalancerIps: ingress
      .filter((one) => text(one, "ipMode") !== "Proxy")
      .map((one) => field(one, "ip"))
      .filter(isAddress),
    sourceRanges: ranges.length === 0 ? undefined : ranges.flatMap((range) => parseCidr(range) ?? []).map(formatCidr),
    isExternalLocal: text(spec, "externalTrafficPolicy") === "Local",
    ...(text(value, "metadata", "annotations", "revoada.dev/forward-without-local-pod") === "true" && {
      forwardsElsewhere: true,
    }),
    isInternalLocal: text(spec, "internalTrafficPolicy") === "Local",
    affinitySeconds: text(spec, "sessionAffinity") === "ClientIP" ? (timeout ?? 10_800) : undefined,
    ports: portsOf(spec),
    endpoints,
  };
}

/** The headless Service to which this one gives its cluster IP. Empty for an ordinary Service. */
function addressOwnerOf({ value }: NetworkObject): string {
  return text(value, "metadata", "annotations", "revoada.dev/address-of");
}

/** True for a Service, unless it only reserves an address for another. */
export function isOwnService(object: NetworkObject): boolean {
  return object.ref.kind === "Service" && addressOwnerOf(object) === "";
}

function withStableAddresses(service: Service, objects: readonly NetworkObject[]): Service {
  if (!service.isHeadless) return service;
  const stableAddresses = objects
    .filter((object) => !isOwnService(object))
    .map(({ value }) => text(value, "spec", "clusterIP"))
    .filter(isAddress)
    .toSorted();
  return stableAddresses.length === 0 ? service : { ...service, stableAddresses };
}

/** The `namespace/name` of the Service that an object belongs to. */
export function serviceKey(object: NetworkObject): string {
  const { ref, value } = object;
  let { name } = ref;
  if (ref.kind === "EndpointSlice") name = text(value, "metadata", "labels", "kubernetes.io/service-name");
  if (ref.kind === "Service") name = addressOwnerOf(object) || name;
  return `${ref.namespace ?? "default"}/${name}`;
}

/** Joins Services with their EndpointSlices, or with their Endpoints if they have no slice. Malformed parts are skipped. */
export function readServices(objects: readonly NetworkObject[]): readonly Service[] {
  return [...Map.groupBy(objects, serviceKey)]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, group]) => {
      const kinds = Map.groupBy(group, ({ ref }) => ref.kind);
      const endpoints =
        kinds.get("EndpointSlice")?.flatMap(sliceEndpoints) ?? kinds.get("Endpoints")?.flatMap(legacyEndpoints);
      const services = kinds.get("Service") ?? [];
      return services
        .filter(isOwnService)
        .map((object) => withStableAddresses(serviceOf(object, endpoints ?? []), services));
    })
    .filter(({ name, namespace }) => labelPattern.test(name) && labelPattern.test(namespace));
}

/**
 * The endpoints for new connections, by address: the ready ones, or else those that drain.
 *
 * Endpoints on dead nodes are a last resort. This needs no quorum, and still reaches the only pod of a node whose daemon merely restarts.
 */
function bestEndpoints(endpoints: readonly Endpoint[], deadNodes: ReadonlySet<string>): readonly Endpoint[] {
  const rankOf = ({ state, node }: Endpoint): number => (state === "ready" ? 0 : 1) + (deadNodes.has(node) ? 2 : 0);
  const usable = endpoints.filter(({ state }) => state !== "unready");
  const best = Math.min(...new Set(usable.map(rankOf)));
  return usable
    .filter((endpoint) => rankOf(endpoint) === best)
    .toSorted((a, b) => Number(a.address > b.address) - Number(a.address < b.address));
}

/** Where new connections to one port of a Service go. */
export function backendsOf(
  endpoints: readonly Endpoint[],
  portName: string,
  deadNodes: ReadonlySet<string>,
): readonly Backend[] {
  const withPort = endpoints.filter(({ ports }) => ports.get(portName) !== undefined);
  return bestEndpoints(withPort, deadNodes).map(({ address, ports, node }) => ({
    address,
    node,
    port: ports.get(portName) as number,
  }));
}

/**
 * The pods' addresses behind each stable address. Each pod has one of its own while there are enough, so a client that tries all reaches every
 * replica. With fewer pods no address is left dead. With more, as when a new pod starts beside the old one, only healthy ones are used.
 */
export function stableTargetsOf(
  { stableAddresses = [], endpoints }: Service,
  deadNodes: ReadonlySet<string>,
): ReadonlyMap<string, readonly string[]> {
  const all = bestEndpoints(endpoints, deadNodes);
  const healthy = all.filter(({ isFailingProbe }) => isFailingProbe !== true);
  const chosen = all.length > stableAddresses.length && healthy.length > 0 ? healthy : all;
  const pods = chosen.map(({ address }) => address);
  const shares = Math.min(pods.length, stableAddresses.length);
  return new Map(
    stableAddresses.map((address, share) => [address, pods.filter((_, at) => at % shares === share % shares)]),
  );
}
