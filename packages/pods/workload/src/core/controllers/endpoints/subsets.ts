/** The addresses in a Service's Endpoints. */
import type { ObjectMeta } from "../../../types/meta.ts";
import type { Endpoints } from "../../../types/service.ts";
import type { Backend } from "./backends.ts";

/** As in Kubernetes. The object is written whole for each change, and would outgrow the limit of a value. EndpointSlices have all pods. */
const maxAddresses = 1_000;
const overCapacity = "endpoints.kubernetes.io/over-capacity";

export type Subset = NonNullable<Endpoints["subsets"]>[number];
type Groups = readonly (readonly Backend[])[];

function isListed({ isReady, endpoint }: Backend): boolean {
  return isReady || endpoint.conditions?.terminating !== true;
}

function subsetOf(group: readonly Backend[]): Subset {
  const addresses = group.filter(({ isReady }) => isReady).map(({ address }) => address);
  const notReadyAddresses = group.filter((one) => !one.isReady && isListed(one)).map(({ address }) => address);
  return {
    ...(addresses.length === 0 ? {} : { addresses }),
    ...(notReadyAddresses.length === 0 ? {} : { notReadyAddresses }),
    ports: group[0]?.ports ?? [],
  };
}

/** Keeps ready pods before others, and the same share of each group. */
function truncated(groups: Groups): Groups {
  const ranked = groups
    .flatMap((group) => [...Map.groupBy(group, ({ isReady }) => isReady).values()])
    .flatMap((part) => part.map((backend, at) => ({ backend, rank: Number(!backend.isReady) + at / part.length })))
    .sort((one, other) => one.rank - other.rank);
  const kept = new Set(ranked.slice(0, maxAddresses).map(({ backend }) => backend));
  return groups.map((group) => group.filter((backend) => kept.has(backend))).filter(({ length }) => length > 0);
}

function marked(metadata: ObjectMeta, isTruncated: boolean): ObjectMeta {
  const { [overCapacity]: mark, ...annotations } = metadata.annotations ?? {};
  if (isTruncated) return { ...metadata, annotations: { ...annotations, [overCapacity]: "truncated" } };
  return mark === undefined ? metadata : { ...metadata, annotations };
}

/** `groups` has the backends that are reached at the same ports. */
export function endpointsOf(metadata: ObjectMeta, groups: Groups): Endpoints {
  const listed = groups.map((group) => group.filter(isListed));
  const isTruncated = listed.reduce((count, { length }) => count + length, 0) > maxAddresses;
  const subsets = (isTruncated ? truncated(listed) : groups).map(subsetOf);
  return { apiVersion: "v1", kind: "Endpoints", metadata: marked(metadata, isTruncated), subsets };
}
