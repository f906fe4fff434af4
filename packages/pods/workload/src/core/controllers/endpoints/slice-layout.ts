/** Divides the endpoints of a Service among EndpointSlices. */
import { nameHash } from "../../../helpers/canonical.ts";
import type { EndpointPort, EndpointSlice, EndpointSliceEndpoint } from "../../../types/service.ts";

/** The maximum number of endpoints in a slice. */
const sliceSize = 100;

/** Endpoints with the same ports. */
export interface SliceContent {
  readonly ports: readonly EndpointPort[];
  readonly endpoints: readonly EndpointSliceEndpoint[];
}

export interface LaidOutSlice extends SliceContent {
  readonly name: string;
  readonly addressType: "IPv4" | "IPv6";
}

export function sliceName(service: string, ports: readonly EndpointPort[], position: number): string {
  return `${service}-${nameHash(JSON.stringify([ports, position]))}`;
}

function familyOf({ addresses }: EndpointSliceEndpoint): LaidOutSlice["addressType"] {
  return addresses[0]?.includes(":") ? "IPv6" : "IPv4";
}

/**
 * Orders the slices so that new endpoints change few of them. A lost node leaves a gap in most slices, and to fill those gaps would send them all to
 * every node again. Slices that lose an endpoint now come first, since they are written anyway.
 */
function fillOrder(
  names: readonly string[],
  stored: ReadonlyMap<string, EndpointSlice>,
  stayingIn: (name: string) => number,
): ReadonlySet<string> {
  const shrinking = names.filter((name) => stayingIn(name) < (stored.get(name)?.endpoints?.length ?? 0));
  const emptiestFirst = names
    .filter((name) => stored.has(name))
    .sort((one, other) => stayingIn(one) - stayingIn(other));
  const unused = names.filter((name) => !stored.has(name));
  return new Set([...shrinking, ...emptiestFirst.slice(0, 1), ...unused, ...emptiestFirst]);
}

/** Gives each endpoint one of `names`, which must have room for all: that of the slice that has it now, or else one with room. */
function assign(
  endpoints: readonly EndpointSliceEndpoint[],
  names: readonly string[],
  stored: ReadonlyMap<string, EndpointSlice>,
): ReadonlyMap<string, readonly EndpointSliceEndpoint[]> {
  const homes = new Map<string | undefined, string>();
  for (const name of names)
    for (const { targetRef } of stored.get(name)?.endpoints?.slice(0, sliceSize) ?? [])
      homes.set(targetRef?.name, name);
  const staying = Map.groupBy(endpoints, ({ targetRef }) => homes.get(targetRef?.name));
  const stayingIn = (name: string): number => staying.get(name)?.length ?? 0;
  const freePlaces = fillOrder(names, stored, stayingIn)
    .values()
    .flatMap((name) => Array.from({ length: sliceSize - stayingIn(name) }, () => name));
  return Map.groupBy(endpoints, ({ targetRef }) => homes.get(targetRef?.name) ?? (freePlaces.next().value as string));
}

/**
 * Every node receives each slice that changes, so a pod stays in its slice among `stored`, which are by name. Pods move only once the slices would be
 * less than half full.
 */
export function layOut(
  service: string,
  { ports, endpoints }: SliceContent,
  stored: ReadonlyMap<string, EndpointSlice>,
): readonly LaidOutSlice[] {
  const families = Map.groupBy(endpoints, familyOf);
  let used = 0;
  return [...families].flatMap(([addressType, family]) => {
    // Spare names for one family would shift those of the other.
    const length = Math.ceil(((families.size === 1 ? 2 : 1) * family.length) / sliceSize);
    const names = Array.from({ length }, (_, at) => sliceName(service, ports, (used + at) * sliceSize));
    used += length;
    return [...assign(family, names, stored)].map(([name, members]) => ({
      name,
      addressType,
      ports,
      endpoints: members,
    }));
  });
}
