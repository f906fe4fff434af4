/** Refuses the edits after which a service could find an empty volume, or old files, where its data was. */
import { posix } from "node:path";
import { shellWord } from "@revoada/utils";
import type { Context } from "../context.ts";
import { replicasOf } from "../project.ts";
import { volumeKey } from "../settings.ts";
import {
  askedRenames,
  type History,
  isClaimedData,
  isLeftAlone,
  ofImage,
  overlaps,
  dockerNameOf,
  recordedNameOf,
  recordedPlaceOf,
  serviceOfVolume,
  siteOf,
  splitSite,
} from "./history.ts";
import { filesOf, hasContent, localAt } from "./local-files.ts";
import { isWithin, localPathOf, type Mount } from "./mounts.ts";
import { copyAt, followsLocal, type PlacedMount, placeText } from "./place.ts";
import { directoryOf, hasLocalContent, standsForOtherData } from "./volume-renames.ts";

const sitesOf = (mounts: ReadonlyMap<string, string>, volume: string): readonly string[] =>
  [...mounts].flatMap(([site, mounted]) => (mounted === volume ? site : []));

/** Without marks, a swap in the file looks the same whether or not the directories were swapped too. */
function swappedWith(history: History, mount: Mount, mounts: readonly Mount[]): string | undefined {
  const { mounts: sites, places } = history.record;
  const other = sites.get(siteOf(mount));
  if (other === undefined || other === mount.volume || !isClaimedData(places.get(mount.volume))) return undefined;
  if (directoryOf(history, mount)?.type !== "unknown" || !hasLocalContent(history, mount)) return undefined;
  return mounts.some((one) => one.volume === other && sites.get(siteOf(one)) === mount.volume) ? other : undefined;
}

function doubtAbout(history: History, mount: Mount, mounts: readonly Mount[]): string | undefined {
  const { record, options, name } = history;
  const { volume } = mount;
  const keep = `--rename ${shellWord(volume)}=${shellWord(volume)}`;
  if (standsForOtherData(history, mount)) {
    if (mount.kind === "relative")
      return `is not the directory that was imported. To keep the cluster's data, pass ${keep}; to use this one instead, --abandon ${shellWord(volume)}. If the app has run under Docker since, take all its data from there: first run revoada compose down --purge`;
    const names = `${recordedNameOf(name, record, volume)}, and is now ${dockerNameOf(history, volume)}`;
    return `had the name ${names}, which would be empty. To keep its data, pass ${keep}; to start empty, --abandon ${shellWord(volume)}`;
  }
  const directory = directoryOf(history, mount);
  const isNewPart = directory?.type === "part" && directory.isRearranged && !record.places.has(volume);
  if (isNewPart && !options.flags?.abandon?.map(volumeKey).includes(volume)) {
    const [whole = volume] = [...record.places].find(([, place]) => isWithin(directory.place, place)) ?? [];
    return `lies in ${whole}, where files have been moved since the import. If it now holds all of those, pass --rename ${shellWord(whole)}=${shellWord(volume)}; if the cluster has it too, ${keep}; to import it, --abandon ${shellWord(volume)}`;
  }
  const other = swappedWith(history, mount, mounts);
  return (
    other &&
    `has changed places with ${other}. If the directories were swapped too, pass --rename ${shellWord(other)}=${shellWord(volume)}; if not, ${keep}`
  );
}

/** Refuses volumes whose name may no longer stand for their recorded data, unless they are `settled`. */
export function refuseOtherData(history: History, mounts: readonly Mount[], settled: ReadonlySet<string>): void {
  for (const mount of mounts) {
    if (settled.has(mount.volume) || isLeftAlone(history, mount.service.name)) continue;
    const doubt = doubtAbout(history, mount, mounts);
    if (doubt !== undefined) history.report.refuse(`volume ${mount.volume}`, doubt);
  }
}

/** The new mount of a directory that contains earlier data gets that data. Its other local files could not be imported. */
export function placeParents(context: Context, mounts: readonly Mount[]): void {
  const { record, settings, report, abandoned } = context;
  for (const { kind, volume } of mounts) {
    if (kind !== "relative" || record.places.has(volume) || abandoned.has(volume)) continue;
    const content = settings.get(`volumes.${volume}.content`);
    if (content === "ship" || settings.has(`volumes.${volume}.nfs`) || recordedPlaceOf(context, volume)) continue;
    const path = localPathOf(context, volume);
    const parts = [...record.places]
      .filter(([other, place]) => other.startsWith(".") && isClaimedData(place))
      .map(([other, place]) => ({ other, place, below: posix.relative(path, localPathOf(context, other)) }))
      .filter(({ other }) => isWithin(localPathOf(context, other), path));
    const [first] = parts;
    if (first === undefined) continue;
    const base = first.place.slice(0, -first.below.length - 1);
    const isPart = (place: string): boolean => parts.some((part) => isWithin(place, part.place));
    const others = [...record.places.values(), ...record.retired.keys()].filter((place) => !isPart(place));
    const isWhole =
      isClaimedData(base) &&
      parts.every(({ place, below }) => place === `${base}/${below}`) &&
      !others.some((place) => isWithin(place, base));
    const local = localAt(context, path);
    const files = [...filesOf(local)].filter(([name]) => !parts.some(({ below }) => isWithin(name, below)));
    const hasMore = hasContent(local.type === "directory" ? { type: "directory", files: new Map(files) } : local);
    const names = parts.map(({ other }) => other).join(", ");
    if (isWhole && (!hasMore || content === "empty")) record.places.set(volume, base);
    else
      report.refuse(
        `volume ${volume}`,
        isWhole
          ? `contains ${names}, whose data is in the cluster, so its other files cannot be imported. To go on without them, pass --volume ${shellWord(volume)}:content=empty. Add them later with: revoada compose cp`
          : `contains ${names}, whose data is elsewhere in the cluster. Mount its parts one by one`,
      );
  }
}

/** Whether the new volume may be meant to continue the one that has left the file. */
function mayReplace(context: Context, volume: string, place: string, added: PlacedMount): boolean {
  const { record, services } = context;
  const sites = sitesOf(record.mounts, volume)
    .map(splitSite)
    .filter(({ service }) => !isLeftAlone(context, service));
  const former = sitesOf(record.formerMounts, volume).map(splitSite);
  const takesSite = [...sites, ...former].some(
    ({ service, target }) => target === added.target && (service === added.service.name || !services.has(service)),
  );
  const isInClaim = added.place?.type === "claim" && added.place.subPath !== "";
  if (!isClaimedData(place)) {
    // The directory of a machine can be imported from that machine.
    const isSameDirectory = added.kind === "relative" && place.endsWith(`:${localPathOf(context, added.volume)}`);
    return takesSite && isInClaim && !isSameDirectory;
  }
  if (takesSite) return true;
  if (added.place?.type === "shipped") return false;
  // An earlier release has not recorded where it was mounted.
  if (sites.length + former.length === 0) return !added.isOfImage;
  const areDirectories = volume.startsWith(".") && added.kind === "relative";
  return sites.some(({ service }) => service === added.service.name || areDirectories);
}

function refuseGoneVolumes(context: Context, mounts: readonly PlacedMount[], added: readonly PlacedMount[]): void {
  const { record, report, services } = context;
  const used = mounts.flatMap(({ place }) => (place && placeText(place)) ?? []);
  for (const [volume, place] of record.places) {
    if (volume.endsWith(ofImage) || (followsLocal(place) && copyAt(place) === undefined)) continue;
    if (mounts.some((mount) => mount.volume === volume) || used.some((other) => overlaps(place, other))) continue;
    const sites = sitesOf(record.mounts, volume);
    const active = sites.filter((site) => !isLeftAlone(context, splitSite(site).service));
    if (sites.length > 0 && active.length === 0) continue;
    const owner = services.get(serviceOfVolume(volume) ?? "");
    // An up of other services may have recorded the new volume already.
    const successors = mounts.filter((mount) => mount.place !== undefined && active.includes(siteOf(mount)));
    const heir = [...added, ...successors].find((mount) => mayReplace(context, volume, place, mount));
    const abandon = `--abandon ${shellWord(volume)}`;
    if (heir !== undefined) {
      const keep = place.startsWith("node ")
        ? "undo the change"
        : `pass --rename ${shellWord(volume)}=${shellWord(heir.volume)}`;
      report.refuse(
        `volume ${volume}`,
        `is no longer mounted, and its data in ${place} would not follow to the new volume ${heir.volume}. To keep it, ${keep}; to leave it there, pass ${abandon}`,
      );
    } else if (owner !== undefined && replicasOf(owner) > 1 && sites.length > 0)
      report.refuse(`volume ${volume}`, `cannot be kept for several replicas. Run one, or pass ${abandon}`);
  }
}

/** Call it before the new places are recorded. */
export function refuseLostData(context: Context, mounts: readonly PlacedMount[]): void {
  const { record, report, options, abandoned } = context;
  const added = mounts.filter(
    ({ volume, place, service }) =>
      place !== undefined &&
      !record.places.has(volume) &&
      !abandoned.has(volume) &&
      !isLeftAlone(context, service.name),
  );
  refuseGoneVolumes(context, mounts, added);
  if (options.flags?.fresh) return;
  for (const mount of added) {
    const earlier = record.mounts.get(siteOf(mount));
    if (earlier === undefined || !isClaimedData(record.places.get(earlier))) continue;
    const isVacated = askedRenames(context).some(([from, to]) => from === mount.volume && to === earlier);
    if (!isVacated && mounts.some(({ volume }) => volume === earlier))
      report.refuse(
        mount.origin,
        `had ${earlier} at ${mount.target}, and would lose that data to the new volume ${mount.volume}. To move it, pass --rename ${shellWord(earlier)}=${shellWord(mount.volume)}; to start anew, --fresh`,
      );
  }
}
