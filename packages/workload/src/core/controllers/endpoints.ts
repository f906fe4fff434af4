import { reachedPort } from "../../contract/pod-marks.ts";
import { isSame, nameHash } from "../../helpers/canonical.ts";
import { controllerReference, referenceTo } from "../../helpers/objects.ts";
import { isPodFinished, isPodReady } from "../../helpers/pods.ts";
import type { Labels } from "../../helpers/selectors.ts";
import type { KubernetesObject, ObjectMeta } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import type {
  EndpointAddress,
  EndpointPort,
  Endpoints,
  EndpointSlice,
  EndpointSliceEndpoint,
  Service,
  ServicePort,
} from "../../types/service.ts";
import { serviceLabel } from "../engine/lookups.ts";
import { type Moment, newIdentity, Plan } from "./plan.ts";
const managerLabel = "endpointslice.kubernetes.io/managed-by";
const manager = "endpointslice-controller.k8s.io";
const mirroringManager = "endpointslicemirroring-controller.k8s.io";
/** The maximum number of endpoints in a slice. */
const sliceSize = 100;

/** The input of the endpoints controller. */
export interface ServiceView {
  readonly service: Service;
  /** The pods that it selects. */
  readonly pods: readonly Pod[];
  readonly endpoints: Endpoints | undefined;
  /** Slices of this service. */
  readonly slices: readonly EndpointSlice[];
  readonly zoneOf: (node: string) => string | undefined;
}

/** Pods that are reached at the same ports. */
interface Group {
  readonly ports: readonly EndpointPort[];
  readonly pods: readonly Pod[];
}

/** Endpoints with the same ports. */
interface SliceContent {
  readonly ports: readonly EndpointPort[];
  readonly endpoints: readonly EndpointSliceEndpoint[];
}

/** Resolves a target port; undefined if the pod has no port of that name. */
function portOf(
  pod: Pod,
  { name, port, protocol = "TCP", targetPort = port, appProtocol }: ServicePort,
): EndpointPort | undefined {
  const declared = [...pod.spec.containers, ...(pod.spec.initContainers ?? [])].flatMap(
    (container) => container.ports ?? [],
  );
  const wanted =
    typeof targetPort === "number"
      ? targetPort
      : declared.find((one) => one.name === targetPort && (one.protocol ?? "TCP") === protocol)?.containerPort;
  if (wanted === undefined) return undefined;
  return {
    ...(name === undefined ? {} : { name }),
    port: reachedPort(pod, wanted, protocol),
    protocol,
    ...(appProtocol === undefined ? {} : { appProtocol }),
  };
}

function groupsOf({ service, pods }: ServiceView): readonly Group[] {
  const { ports = [] } = service.spec ?? {};
  const groups = new Map<string, { readonly ports: readonly EndpointPort[]; readonly pods: Pod[] }>();
  const selected = pods.filter((pod) => (pod.status?.podIP ?? "") !== "" && !isPodFinished(pod));
  for (const pod of selected.toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1))) {
    const reached = ports.flatMap((port) => portOf(pod, port) ?? []);
    if (reached.length === 0 && ports.length > 0) continue;
    const text = JSON.stringify(reached);
    const group = groups.get(text);
    if (group === undefined) groups.set(text, { ports: reached, pods: [pod] });
    else group.pods.push(pod);
  }
  return [...groups.values()];
}

function isServing(pod: Pod, service: Service): boolean {
  const isOpen = service.spec?.publishNotReadyAddresses === true;
  return isOpen || (isPodReady(pod) && pod.metadata.deletionTimestamp === undefined);
}

function addressOf(pod: Pod, service: Service): EndpointAddress {
  const { nodeName, hostname, subdomain } = pod.spec;
  return {
    ip: pod.status?.podIP ?? "",
    ...(hostname === undefined || subdomain !== service.metadata.name ? {} : { hostname }),
    ...(nodeName === undefined ? {} : { nodeName }),
    targetRef: referenceTo(pod),
  };
}

function subsetsOf(groups: readonly Group[], service: Service): NonNullable<Endpoints["subsets"]> {
  return groups.map(({ ports, pods }) => {
    const addresses = pods.filter((pod) => isServing(pod, service)).map((pod) => addressOf(pod, service));
    const notReadyAddresses = pods
      .filter((pod) => !isServing(pod, service) && pod.metadata.deletionTimestamp === undefined)
      .map((pod) => addressOf(pod, service));
    return {
      ...(addresses.length === 0 ? {} : { addresses }),
      ...(notReadyAddresses.length === 0 ? {} : { notReadyAddresses }),
      ports,
    };
  });
}

function endpointOf(pod: Pod, { service, zoneOf }: ServiceView): EndpointSliceEndpoint {
  const { ip, targetRef: _, ...rest } = addressOf(pod, service);
  const zone = zoneOf(pod.spec.nodeName ?? "");
  return {
    addresses: [ip],
    conditions: {
      ready: isServing(pod, service),
      serving: isPodReady(pod),
      terminating: pod.metadata.deletionTimestamp !== undefined,
    },
    ...rest,
    ...(zone === undefined ? {} : { zone }),
    targetRef: referenceTo(pod),
  };
}

function metadataOf(service: Service, name: string, moment: Moment): ObjectMeta {
  const { namespace, uid } = service.metadata;
  return {
    name,
    ...newIdentity(moment, namespace),
    ...(uid === undefined ? {} : { ownerReferences: [controllerReference(service)] }),
  };
}

/** Users and other controllers may add slices of their own. */
function isManaged({ metadata }: EndpointSlice): boolean {
  return [manager, mirroringManager].includes(metadata.labels?.[managerLabel] ?? "");
}

/** A terminating Service gets no new objects. The garbage collector or the namespace controller would delete them again, without end. */
function write(service: Service, next: KubernetesObject, before: KubernetesObject | undefined, plan: Plan): void {
  if (before === undefined ? service.metadata.deletionTimestamp === undefined : !isSame(next, before))
    plan.attemptFor(service, () => plan.put(next));
}

function writeSlices(
  { service, slices }: ServiceView,
  contents: readonly SliceContent[],
  labels: Labels,
  plan: Plan,
): void {
  const wanted = new Set<string>();
  for (const { ports, endpoints } of contents) {
    const families = Map.groupBy(endpoints, ({ addresses }) => (addresses[0]?.includes(":") ? "IPv6" : "IPv4"));
    if (endpoints.length === 0 && selectsPods(service)) families.set("IPv4", []);
    let position = 0;
    for (const [addressType, family] of families) {
      for (let start = 0; start < Math.max(1, family.length); start += sliceSize, position += sliceSize) {
        const name = `${service.metadata.name}-${nameHash(JSON.stringify([ports, position]))}`;
        wanted.add(name);
        const before = slices.find((slice) => slice.metadata.name === name);
        const next: EndpointSlice = {
          apiVersion: "discovery.k8s.io/v1",
          kind: "EndpointSlice",
          metadata: {
            ...(before?.metadata ?? metadataOf(service, name, plan.moment)),
            labels: { ...labels, [serviceLabel]: service.metadata.name },
          },
          addressType,
          endpoints: family.slice(start, start + sliceSize),
          // Kubernetes always sets the name and protocol, and clients such as Traefik dereference them.
          ports: ports.map((port) => ({ name: "", protocol: "TCP", ...port })),
        };
        write(service, next, before, plan);
      }
    }
  }
  for (const slice of slices) if (!wanted.has(slice.metadata.name) && isManaged(slice)) plan.drop(slice);
}

/** Converts a user's Endpoints, for clients that read only EndpointSlices. */
function mirrored(endpoints: Endpoints | undefined): readonly SliceContent[] {
  if (endpoints?.metadata.labels?.["endpointslice.kubernetes.io/skip-mirror"] === "true") return [];
  const convert = (addresses: readonly EndpointAddress[], ready: boolean): readonly EndpointSliceEndpoint[] =>
    addresses.map(({ ip, ...rest }) => ({ addresses: [ip], conditions: { ready }, ...rest }));
  const byPorts = Map.groupBy(endpoints?.subsets ?? [], ({ ports = [] }) => JSON.stringify(ports));
  return [...byPorts.values()].map((subsets) => ({
    ports: subsets[0]?.ports ?? [],
    endpoints: subsets.flatMap(({ addresses = [], notReadyAddresses = [] }) => [
      ...convert(addresses, true),
      ...convert(notReadyAddresses, false),
    ]),
  }));
}

/** False if the Service's user manages its endpoints. */
export function selectsPods({ spec }: Service): boolean {
  return Object.keys(spec?.selector ?? {}).length > 0;
}

/** Writes a Service's Endpoints and EndpointSlices. Pods with different target ports go into different subsets and slices. */
export function reconcileService(view: ServiceView, moment: Moment): Plan {
  const plan = new Plan(moment);
  const { service, endpoints } = view;
  if (service.spec?.type === "ExternalName") return plan;
  if (!selectsPods(service)) {
    writeSlices(view, mirrored(endpoints), { ...endpoints?.metadata.labels, [managerLabel]: mirroringManager }, plan);
    return plan;
  }
  const groups = groupsOf(view);
  const isHeadless = service.spec?.clusterIP === "None";
  const labels = { ...service.metadata.labels, ...(isHeadless && { "service.kubernetes.io/headless": "" }) };
  const next: Endpoints = {
    apiVersion: "v1",
    kind: "Endpoints",
    metadata: {
      ...(endpoints?.metadata ?? metadataOf(service, service.metadata.name, moment)),
      labels: { ...labels, "endpoints.kubernetes.io/managed-by": "endpoint-controller" },
    },
    subsets: subsetsOf(groups, service),
  };
  write(service, next, endpoints, plan);
  const contents = groups.map(({ ports, pods }) => ({ ports, endpoints: pods.map((pod) => endpointOf(pod, view)) }));
  // An empty slice tells clients that the Service has been processed and has no endpoints.
  if (contents.length === 0) contents.push({ ports: [], endpoints: [] });
  writeSlices(view, contents, { ...labels, [managerLabel]: manager }, plan);
  return plan;
}

/** Deletes the endpoints of a deleted Service. */
export function forgetService(
  endpoints: Endpoints | undefined,
  slices: readonly EndpointSlice[],
  moment: Moment,
): Plan {
  const plan = new Plan(moment);
  if (endpoints !== undefined) plan.drop(endpoints);
  for (const slice of slices.filter(isManaged)) plan.drop(slice);
  return plan;
}
