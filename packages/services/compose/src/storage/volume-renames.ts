/** Finds the data of volumes that have another name than at the last `up`, and renames them in the record. */
import { posix } from "node:path";
import { shellWord } from "@revoada/utils";
import { volumeKey } from "../settings.ts";
import type { LocalDirectory } from "../types.ts";
import {
  askedRenames,
  type History,
  isClaimedData,
  isLeftAlone,
  dockerNameOf,
  recordedNameOf,
  recordedPlaceOf,
  renameVolumes,
  retire,
  siteOf,
} from "./history.ts";
import { hasContent } from "./local-files.ts";
import { isLasting, isWithin, localPathOf, type Mount } from "./mounts.ts";
import { copyAt, mainClaim } from "./place.ts";

/** What the caller has found at the local path of a bind mount. */
export function directoryOf(history: History, { kind, volume }: Mount): LocalDirectory | undefined {
  return kind === "relative" ? history.options.cluster?.directories?.get(localPathOf(history, volume)) : undefined;
}

export function hasLocalContent(history: History, { kind, volume }: Mount): boolean {
  const local = kind === "relative" ? history.options.files?.get(localPathOf(history, volume)) : undefined;
  return local !== undefined && hasContent(local);
}

/** Whether, under Docker, the name would now lead to other files than those of its recorded place. */
export function standsForOtherData(history: History, mount: Mount): boolean {
  const { record, name } = history;
  const place = record.places.get(mount.volume);
  if (!isClaimedData(place)) return false;
  if (mount.kind === "named") return recordedNameOf(name, record, mount.volume) !== dockerNameOf(history, mount.volume);
  const directory = directoryOf(history, mount);
  return directory?.type === "replaced" || (directory?.type === "imported" && directory.place !== place);
}

/** The recorded volume that this one is under Docker: that of its `name`, or of its directory. */
function sameUnderDocker(history: History, mount: Mount): string | undefined {
  const { record, name } = history;
  const directory = directoryOf(history, mount);
  const isSame = ([volume, place]: readonly [string, string]): boolean =>
    mount.kind === "named"
      ? recordedNameOf(name, record, volume) === dockerNameOf(history, mount.volume)
      : directory?.type === "imported" && directory.place === place;
  return [...record.places].find(isSame)?.[0];
}

/** The volume that this one replaces at its path, if nobody can mean to start anew there. */
function predecessorOf(history: History, mount: Mount, mounts: readonly Mount[]): string | undefined {
  const { record, options } = history;
  const site = siteOf(mount);
  const earlier = record.mounts.get(site) ?? record.formerMounts.get(site);
  if (earlier === undefined || mounts.some(({ volume }) => volume === earlier)) return undefined;
  const place = record.places.get(earlier);
  const local = mount.kind === "relative" ? options.files?.get(localPathOf(history, mount.volume)) : undefined;
  if (copyAt(place) !== undefined) return local?.type === "file" && !mount.isReadOnly ? earlier : undefined;
  if (!isClaimedData(place) || !place?.startsWith(`claim ${mainClaim}/`)) return undefined;
  // Compose also hands an anonymous volume whatever the old container had there.
  if (mount.kind === "anonymous") return earlier;
  const wasAnonymous = earlier === mount.service.name + mount.target;
  const isEmpty = mount.kind === "named" || (mount.kind === "relative" && !hasLocalContent(history, mount));
  return wasAnonymous && isEmpty && !mount.isReadOnly ? earlier : undefined;
}

function earlierNameOf(history: History, mount: Mount, mounts: readonly Mount[]): string | undefined {
  const isRecorded = history.record.places.has(mount.volume);
  if (isRecorded && !standsForOtherData(history, mount)) return undefined;
  const isNew = !isRecorded && recordedPlaceOf(history, mount.volume) === undefined;
  return sameUnderDocker(history, mount) ?? (isNew ? predecessorOf(history, mount, mounts) : undefined);
}

/** Whether no mount still means the data of `volume` by that name, now that `heir` does. */
function isVacated(history: History, volume: string, heir: Mount, mounts: readonly Mount[]): boolean {
  const mount = mounts.find((one) => one.volume === volume);
  if (mount === undefined || standsForOtherData(history, mount)) return true;
  const directory = directoryOf(history, mount);
  const hasLostMark = directory?.type === "unknown" && !hasLocalContent(history, mount);
  return hasLostMark && directory.realPath !== directoryOf(history, heir)?.realPath;
}

/** Moves the record's entries from the keys of `renames` to its values. Directories take their parts along. */
function apply(history: History, renames: ReadonlyMap<string, string>): void {
  const { record, report } = history;
  for (const [from, to] of renames) {
    if (from === to) continue;
    report.warn(`volume ${to}`, `was called ${from}, and keeps its data`);
    record.needsVersion2 = true;
    const displaced = renames.has(to) ? undefined : record.places.get(to);
    if (displaced === undefined) continue;
    report.warn(`volume ${to}`, `its earlier data stays in ${displaced}`);
    retire(history, to);
  }
  const longestFirst = [...renames].toSorted(([one], [other]) => other.length - one.length);
  renameVolumes(record, (volume) => {
    for (const [from, to] of longestFirst) {
      if (volume === from) return to;
      if (![volume, from, to].every((one) => one.startsWith("."))) continue;
      const path = localPathOf(history, volume);
      const parent = localPathOf(history, from);
      if (isWithin(path, parent)) return volumeKey(`./${posix.join(to, posix.relative(parent, path))}`);
    }
    return volume;
  });
}

function asked(history: History, mounts: readonly Mount[], isRepeated: boolean): Map<string, string> {
  const { record, report } = history;
  const isMounted = (name: string): boolean => mounts.some(({ volume }) => volume === name);
  const renames = new Map(
    askedRenames(history).filter(
      ([from, to]) => isMounted(to) && (from === to || (record.places.has(from) && !(isRepeated && isMounted(from)))),
    ),
  );
  for (const [from, to] of renames)
    if (from !== to && !renames.has(to) && isClaimedData(record.places.get(to)))
      report.refuse("--rename", `${to} has data of its own. To leave that behind, add --abandon ${shellWord(to)}`);
  return renames;
}

/** Gives a volume without a record the data that it shares with another, or had before it was abandoned. */
function findPlace(history: History, mount: Mount): string | undefined {
  const { record, abandoned, options } = history;
  const { kind, volume } = mount;
  if (abandoned.has(volume) || record.places.has(volume) || recordedPlaceOf(history, volume) !== undefined)
    return undefined;
  const directory = directoryOf(history, mount);
  const twin = sameUnderDocker(history, mount);
  if (kind === "named" && twin !== undefined) return record.places.get(twin);
  if (directory?.type === "part" || directory?.type === "imported") {
    const { place } = directory;
    const [owner] = [...record.places].find(([, other]) => isWithin(place, other)) ?? [];
    if (owner === undefined) return record.retired.has(place) ? place : undefined;
    // A second directory with the mark of a mounted one is a copy, unless it is a link.
    const original = options.cluster?.directories?.get(localPathOf(history, owner));
    return original === undefined || isWithin(directory.realPath, original.realPath) ? place : undefined;
  }
  if (directory?.type === "replaced") return undefined;
  const identity = kind === "named" ? dockerNameOf(history, volume) : volume;
  return [...record.retired].findLast(([, successor]) => successor === identity)?.[0];
}

/** Returns the volumes that `--rename` has named, about which there is no more doubt. */
export function followVolumes(history: History, all: readonly Mount[], isRepeated: boolean): ReadonlySet<string> {
  const { record } = history;
  const lasting = all.filter(isLasting);
  const mounts = lasting.filter(({ service }) => !isLeftAlone(history, service.name));
  const renames = asked(history, mounts, isRepeated);
  const settled = new Set(renames.values());
  for (const mount of mounts) {
    if ([...renames.values()].includes(mount.volume) || history.abandoned.has(mount.volume)) continue;
    const from = earlierNameOf(history, mount, lasting);
    if (from !== undefined && !renames.has(from) && isVacated(history, from, mount, lasting))
      renames.set(from, mount.volume);
  }
  apply(history, renames);
  // Their old names must be free before another volume looks for its data.
  for (const { kind, volume } of mounts)
    if (kind === "named" && [...renames.values()].includes(volume))
      record.names.set(volume, dockerNameOf(history, volume));
  for (const mount of mounts.toSorted((one, other) => one.volume.length - other.volume.length)) {
    const place = findPlace(history, mount);
    if (place !== undefined) {
      record.places.set(mount.volume, place);
      record.retired.delete(place);
      record.needsVersion2 = true;
    }
    if (place === undefined && ![...renames.values()].includes(mount.volume)) continue;
    if (mount.kind === "named") record.names.set(mount.volume, dockerNameOf(history, mount.volume));
    // By itself, an absolute path means the files of a machine.
    if (mount.kind === "absolute" && record.places.get(mount.volume)?.startsWith(`claim ${mainClaim}/`))
      record.flags.set(`volumes.${mount.volume}.claim`, mainClaim);
  }
  return settled;
}
