/** Makes up for what the records of earlier releases lack. `parseRecord` reads all versions alike: later ones only add keys. */
import type { Context } from "../context.ts";
import { repositoryOf } from "../names.ts";
import type { ProjectRecord } from "../record.ts";
import type { ClaimPlace } from "../storage/followed.ts";
import { type History, serviceOfVolume } from "../storage/history.ts";
import { isWithin, type Mount } from "../storage/mounts.ts";
import { placeText } from "../storage/place.ts";

/** Whether the data at `place` may be only an earlier release's import of a large directory, and can be moved. */
export function isFrozenCopy(context: Context, uses: readonly Mount[], place: ClaimPlace): boolean {
  const { record, options } = context;
  const volume = uses[0]?.volume ?? "";
  const text = placeText(place) ?? "";
  const overlaps = ([other, at]: readonly [string, string]): boolean =>
    other !== volume && (isWithin(at, text) || isWithin(text, at));
  return (
    options.isOneOff !== true &&
    record.places.get(volume) === text &&
    !record.written.has(volume) &&
    ![...record.places].some(overlaps) &&
    !uses.some(({ service }) => options.untouched?.includes(service.name))
  );
}

/** Adds the services and mounts that a record of 0.5.0 lacks. They come from the workloads, unless the project is down. */
export function recallUsage({ record, options }: History): void {
  if (knowsUsage(record)) return;
  for (const volume of record.places.keys()) {
    const service = serviceOfVolume(volume);
    if (service !== undefined) record.services.set(service, "");
  }
  for (const path of record.flags.keys()) {
    const service = /^services\.(.+)\.[^.]+$/.exec(path)?.[1];
    if (service !== undefined) record.services.set(service, "");
  }
  for (const { name, image, places } of options.cluster?.services ?? []) {
    record.services.set(name, repositoryOf(image));
    for (const [target, mounted] of places) {
      const [volume] = [...record.places].find(([, place]) => place === mounted) ?? [];
      if (volume !== undefined) record.mounts.set(`${name}:${target}`, volume);
    }
  }
}

/** Tells whether a record lists its services and their mounts, which that of release 0.5.0 does not. */
export function knowsUsage(record: ProjectRecord): boolean {
  return record.services.size > 0;
}

/** Tells whether a volume may be external although its record, from before 0.7.0, does not say so. Such a volume has a name of its own, and so this directory. */
export function mayBeExternal(subPath: string): boolean {
  return /(^|\/)named\//.test(subPath);
}
