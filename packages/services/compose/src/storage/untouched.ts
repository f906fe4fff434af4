/** The volumes of services that an `up` leaves as they are. Their local files may have changed or gone, and must not count yet. */
import type { Context } from "../context.ts";
import type { DataImport } from "../types.ts";
import { isWithin } from "./mounts.ts";
import type { Storage } from "./storage.ts";

/** Gives such volumes their `earlier` places in the record again, and returns the imports of the others. */
export function withoutUntouchedVolumes(
  { options: { untouched = [] }, record }: Context,
  { mounts, imports }: Storage,
  earlier: ReadonlyMap<string, string>,
): readonly DataImport[] {
  const used = mounts.flatMap(({ service, volume }) => (untouched.includes(service.name) ? [] : volume));
  // Nested directories are imported together.
  const isSpared = (volume: string): boolean =>
    !used.some((other) => isWithin(volume, other) || isWithin(other, volume));
  const spared = new Set(mounts.map(({ volume }) => volume).filter(isSpared));
  for (const volume of spared) {
    const place = earlier.get(volume);
    if (place === undefined) record.places.delete(volume);
    else record.places.set(volume, place);
  }
  return imports.filter(({ volume }) => !spared.has(volume));
}
