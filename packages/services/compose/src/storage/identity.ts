/** Brings the record up to date with what has been renamed, abandoned or renewed since the last `up`. */
import { recallUsage } from "../migrations/record.ts";
import { volumeKey } from "../settings.ts";
import {
  askedRenames,
  forgetSource,
  type History,
  isLeftAlone,
  isUnedited,
  ofImage,
  retire,
  serviceOfVolume,
} from "./history.ts";
import { withImageVolumes } from "./image-volumes.ts";
import { refuseOtherData } from "./lost-data.ts";
import type { Mount } from "./mounts.ts";
import { followServices } from "./service-renames.ts";
import { followVolumes, standsForOtherData } from "./volume-renames.ts";

function forgetDeletedClaims(history: History): void {
  const { record, report } = history;
  const { cluster } = history.options;
  const claimIn = (place: string): string | undefined => /^claim ([^/]+)/.exec(place)?.[1];
  const isGone = (place: string): boolean =>
    claimIn(place) !== undefined && !cluster?.claims.some(({ metadata }) => metadata.name === claimIn(place));
  for (const place of record.retired.keys()) if (isGone(place)) record.retired.delete(place);
  for (const [volume, place] of record.places) {
    if (!isGone(place)) continue;
    record.places.delete(volume);
    forgetSource(history, volume);
    report.warn(`claim ${claimIn(place)}`, "has been deleted since the last up, so its volumes start anew");
  }
}

function abandonVolumes(history: History, mounts: readonly Mount[], abandonedServices: readonly string[]): void {
  const { options, record, report, abandoned } = history;
  const renamed = askedRenames(history).map(([, to]) => to);
  for (const volume of new Set(options.flags?.abandon?.map(volumeKey))) {
    const place = record.places.get(volume);
    const mount = mounts.find((one) => one.volume === volume);
    // A service and its volume often have one name.
    if (abandonedServices.includes(volume) && (place === undefined || mount !== undefined)) continue;
    if (place === undefined) {
      // The caller knows what a pod holds in a VOLUME that has no place.
      if (!record.services.has(serviceOfVolume(volume) ?? ""))
        report.warn("--abandon", `the last up had no volume "${volume}"`);
      continue;
    }
    const stays = mount === undefined ? volume.endsWith(ofImage) : !standsForOtherData(history, mount);
    if (stays && !renamed.includes(volume)) {
      abandoned.set(volume, place);
      record.places.delete(volume);
      forgetSource(history, volume);
    } else retire(history, volume);
  }
}

function renewAnonymousVolumes(history: History, mounts: readonly Mount[]): void {
  const { services, record, report } = history;
  const anonymous = mounts.filter(({ kind }) => kind === "anonymous");
  for (const { name } of services.values()) {
    if (isLeftAlone(history, name)) continue;
    const own = anonymous.map(({ volume }) => volume).filter((volume) => volume.startsWith(`${name}/`));
    for (const volume of own.filter((one) => record.places.has(one)))
      report.warn(`volume ${volume}`, `starts anew; its earlier data stays in ${record.places.get(volume)}`);
    for (const volume of record.imageVolumes.has(name) ? own : [...own, name + ofImage]) retire(history, volume);
  }
}

function warnOfIdleRenames(history: History): void {
  const { record, report } = history;
  for (const [from] of askedRenames(history))
    if (!record.services.has(from) && !record.places.has(from))
      report.warn("--rename", `the last up had no service or volume "${from}"`);
}

/** Returns the mounts of the file together with those of the images. */
export function followEdits(history: History, ofFile: readonly Mount[]): readonly Mount[] {
  recallUsage(history);
  forgetDeletedClaims(history);
  warnOfIdleRenames(history);
  const isRepeated = isUnedited(history, ofFile);
  const abandonedServices = followServices(history, isRepeated);
  const mounts = withImageVolumes(history, ofFile);
  abandonVolumes(history, mounts, abandonedServices);
  refuseOtherData(history, mounts, followVolumes(history, mounts, isRepeated));
  if (history.options.flags?.renewAnonymous) renewAnonymousVolumes(history, mounts);
  return mounts;
}
