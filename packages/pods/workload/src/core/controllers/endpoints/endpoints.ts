import { isSame } from "../../../helpers/canonical.ts";
import { controllerReference } from "../../../helpers/objects.ts";
import type { Labels } from "../../../helpers/selectors.ts";
import type { KubernetesObject, ObjectMeta } from "../../../types/meta.ts";
import type {
  EndpointAddress,
  EndpointPort,
  Endpoints,
  EndpointSlice,
  EndpointSliceEndpoint,
  Service,
} from "../../../types/service.ts";
import { serviceLabel } from "../../engine/lookups.ts";
import { type Moment, newIdentity, Plan } from "../plan.ts";
import type { Backend, Backends } from "./backends.ts";
import { type LaidOutSlice, layOut, type SliceContent, sliceName } from "./slice-layout.ts";
import { endpointsOf, type Subset } from "./subsets.ts";

const managerLabel = "endpointslice.kubernetes.io/managed-by";
const manager = "endpointslice-controller.k8s.io";
const mirroringManager = "endpointslicemirroring-controller.k8s.io";

/** The input of the endpoints controller. */
export interface ServiceView {
  readonly service: Service;
  /** Of the pods that it selects. */
  readonly backends: () => Backends;
  readonly endpoints: Endpoints | undefined;
  /** False if `endpoints` may have fields of the wrong type. */
  readonly areEndpointsValid: boolean;
  /** Slices of this service. */
  readonly slices: readonly EndpointSlice[];
}

/** Compares item by item, because most items are identical and need not be read. */
function isSameList<Item extends object>(
  one: readonly Item[] = [],
  other: readonly Item[] = [],
  isSameItem: (one: Item, other: Item) => boolean = isSame,
): boolean {
  return one.length === other.length && one.every((item, at) => isSameItem(item, other[at] as Item));
}

function isSameSubset(one: Subset, other: Subset): boolean {
  const lists = ["addresses", "notReadyAddresses", "ports"] as const;
  return lists.every((list) => isSameList<object>(one[list], other[list]));
}

function isSameEndpoints(one: Endpoints, other: Endpoints): boolean {
  return (
    isSameList(one.subsets, other.subsets, isSameSubset) && isSame({ ...one, subsets: [] }, { ...other, subsets: [] })
  );
}

function isSameSlice(one: EndpointSlice, other: EndpointSlice): boolean {
  return (
    isSameList(one.endpoints ?? [], other.endpoints ?? []) &&
    isSame({ ...one, endpoints: [] }, { ...other, endpoints: [] })
  );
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

/**
 * Returns the version that is to be stored. A terminating Service gets no new objects: the garbage collector or the namespace controller would delete
 * them again, without end.
 */
function write<Type extends KubernetesObject>(
  service: Service,
  { before, next }: { readonly before: Type | undefined; readonly next: Type },
  isUnchanged: (next: Type, before: Type) => boolean,
  plan: Plan,
): Type {
  if (before !== undefined && isUnchanged(next, before)) return before;
  if (before !== undefined || service.metadata.deletionTimestamp === undefined)
    plan.attemptFor(service, () => plan.put(next));
  return next;
}

/** Kubernetes always sets the name and protocol, and clients such as Traefik dereference them. */
function slicePorts(ports: readonly EndpointPort[]): readonly EndpointPort[] {
  return ports.map((port) => ({ name: "", protocol: "TCP", ...port }));
}

function writeSlices(
  { service, slices }: ServiceView,
  layout: readonly LaidOutSlice[],
  labels: Labels,
  plan: Plan,
): readonly EndpointSlice[] {
  const unwanted = new Map(slices.map((slice) => [slice.metadata.name, slice]));
  const wanted = layout.map(({ name, addressType, endpoints, ports }) => {
    const before = unwanted.get(name);
    unwanted.delete(name);
    const next: EndpointSlice = {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: {
        ...(before?.metadata ?? metadataOf(service, name, plan.moment)),
        labels: { ...labels, [serviceLabel]: service.metadata.name },
      },
      addressType,
      endpoints,
      ports: slicePorts(ports),
    };
    return write(service, { before, next }, isSameSlice, plan);
  });
  for (const slice of unwanted.values()) if (isManaged(slice)) plan.drop(slice);
  return wanted;
}

function layOutPods(
  { service, slices }: ServiceView,
  groups: readonly (readonly Backend[])[],
): readonly LaidOutSlice[] {
  const { name } = service.metadata;
  // An empty slice tells clients that the Service has been processed and has no endpoints.
  if (groups.length === 0) return [{ name: sliceName(name, [], 0), addressType: "IPv4", ports: [], endpoints: [] }];
  const stored = new Map(slices.filter(isManaged).map((slice) => [slice.metadata.name, slice]));
  return groups.flatMap((group) => {
    const content = { ports: group[0]?.ports ?? [], endpoints: group.map(({ endpoint }) => endpoint) };
    return layOut(name, content, stored);
  });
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
    const layout = mirrored(endpoints).flatMap((content) => layOut(service.metadata.name, content, new Map()));
    writeSlices(view, layout, { ...endpoints?.metadata.labels, [managerLabel]: mirroringManager }, plan);
    return plan;
  }
  const backends = view.backends();
  const { wallMs, monotonicMs = wallMs } = moment;
  const stored = [...view.slices.filter(isManaged), ...(endpoints === undefined ? [] : [endpoints])];
  const waitMs = Math.ceil(backends.dueMs(stored) - monotonicMs);
  plan.again(wallMs + waitMs);
  if (waitMs > 0) return plan;
  const groups = backends.groups();
  const isHeadless = service.spec?.clusterIP === "None";
  const labels = { ...service.metadata.labels, ...(isHeadless && { "service.kubernetes.io/headless": "" }) };
  const metadata = {
    ...(endpoints?.metadata ?? metadataOf(service, service.metadata.name, moment)),
    labels: { ...labels, "endpoints.kubernetes.io/managed-by": "endpoint-controller" },
  };
  const next = endpointsOf(metadata, groups);
  const written = write(service, { before: endpoints, next }, view.areEndpointsValid ? isSameEndpoints : isSame, plan);
  const slices = writeSlices(view, layOutPods(view, groups), { ...labels, [managerLabel]: manager }, plan);
  backends.publish([written, ...slices], monotonicMs);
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
