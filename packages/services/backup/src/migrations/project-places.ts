import type { KubernetesObject } from "@revoada/workload/objects";
import { textsOf } from "../core/compose-project.ts";

/** The places of a project whose record is of an earlier release, which did not note which of them are only read. */
export function mountedPlaces(record: KubernetesObject): readonly (readonly [string, string])[] {
  const mounted = Object.values(textsOf(record, "mounts") ?? {});
  const former = Object.values(textsOf(record, "formerMounts") ?? {});
  return Object.entries(textsOf(record, "places") ?? {}).flatMap(([volume, place]) =>
    mounted.includes(volume) || (mounted.length === 0 && !former.includes(volume))
      ? [[String(place), "write"] as const]
      : [],
  );
}
