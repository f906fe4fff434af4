/** Gives each volume a place, and refuses a change that would leave its data behind. */
import type { KubernetesObject } from "@revoada/workload/objects";
import type { Context } from "../context.ts";
import type { Service } from "../project.ts";
import { volumeKey } from "../settings.ts";
import type { ClaimConversion, DataImport, FollowedPath } from "../types.ts";
import { claimsFor } from "./claims.ts";
import { dataPlace } from "./data-places.ts";
import { isLasting, isWithin, type Mount } from "./mounts.ts";
import { assignNodes, servicesBesideData } from "./nodes.ts";
import { followsLocal, imageVolumesPathOf, mainClaim, type PlacedMount, placeText } from "./place.ts";
import { RelativeBinds } from "./relative-binds.ts";
import { copyWritableFiles } from "./writable-files.ts";

export interface Storage {
  readonly mounts: readonly PlacedMount[];
  readonly besideData: ReadonlySet<Service>;
  readonly nodes: ReadonlyMap<Service, string>;
  readonly objects: readonly KubernetesObject[];
  readonly imports: readonly DataImport[];
  readonly followed: readonly FollowedPath[];
  readonly conversions: readonly ClaimConversion[];
}

/** After the name of a service, it stands for the volumes of its image. */
const ofImage = ":image";

/** Forgets the places that the user gives up, and those whose claim has been deleted. */
function forgetPlaces({ options: { flags, cluster }, record, report }: Context): void {
  for (const volume of new Set(flags?.abandon?.map(volumeKey)))
    if (!record.places.delete(volume)) report.warn("--abandon", `the last up had no volume "${volume}"`);
  for (const [volume, text] of record.places) {
    const claim = /^claim ([^/]+)/.exec(text)?.[1];
    if (claim === undefined || cluster?.claims.some(({ metadata }) => metadata.name === claim)) continue;
    record.places.delete(volume);
    report.warn(`claim ${claim}`, "has been deleted since the last up, so its volumes start anew");
  }
}

/** Under Docker, a renamed directory keeps its files. Here the new path would be empty, or get an outdated local copy. */
function refuseRenames({ record, report }: Context, mounts: readonly PlacedMount[]): void {
  const added = mounts.find(({ volume, place }) => place && place.type !== "shipped" && !record.places.has(volume));
  if (added === undefined) return;
  const used = mounts.flatMap(({ place }) => (place && placeText(place)) ?? []);
  for (const [volume, text] of record.places) {
    if (!volume.startsWith(".") || !text.startsWith("claim ") || followsLocal(text)) continue;
    if (mounts.some((mount) => mount.volume === volume)) continue;
    if (used.some((other) => isWithin(text, other) || isWithin(other, text))) continue;
    report.refuse(
      `volume ${volume}`,
      `is no longer mounted, and its data in ${text} would not follow to the new volume ${added.volume}. Undo the change, or pass --abandon ${volume} to leave the data there`,
    );
  }
}

function recordPlaces({ record, report }: Context, { mounts, nodes }: Storage): void {
  for (const [volume, text] of record.places) {
    if (volume.endsWith(ofImage) || mounts.some((mount) => mount.volume === volume)) continue;
    if (text === "shipped") record.places.delete(volume);
    else if (text.startsWith("claim "))
      report.warn(`volume ${volume}`, `is not mounted now; its data stays in ${text}`);
  }
  for (const { volume, place, service } of mounts) {
    if (place === undefined) continue;
    const before = record.places.get(volume);
    const now = placeText(place, nodes.get(service));
    if (before !== undefined && before !== "shipped" && before !== now)
      report.refuse(
        `volume ${volume}`,
        `its data is in ${before}, and would not follow to its new place (${now ?? place.type}). Undo the change, or pass --abandon ${volume} to leave the data there`,
      );
    else if (now !== undefined) record.places.set(volume, now);
  }
}

function recordImageVolumes({ services, record }: Context, { besideData }: Storage): void {
  for (const service of services.values()) {
    const volume = service.name + ofImage;
    if (besideData.has(service)) record.places.set(volume, `claim ${mainClaim}/${imageVolumesPathOf(service)}`);
    else if (record.places.has(volume))
      service.fields.warn(
        "",
        `no longer runs beside the claim ${mainClaim}, where any VOLUME of its image stays. To end this warning, pass --abandon ${volume}`,
      );
  }
}

export function planStorage(context: Context, unplaced: readonly Mount[]): Storage {
  const earlierPlaces = new Map(context.record.places);
  forgetPlaces(context);
  const binds = new RelativeBinds(context, unplaced);
  const placed = unplaced.map((mount): PlacedMount => {
    if (mount.kind === "relative") return binds.placed(mount);
    return { ...mount, place: isLasting(mount) ? dataPlace(context, mount) : undefined };
  });
  refuseRenames(context, placed);
  const besideData = servicesBesideData(context, placed);
  const { mounts, imports } = copyWritableFiles(context, placed, besideData, earlierPlaces);
  const nodes = assignNodes(context, mounts, besideData);
  const data = { imports: [...binds.imports, ...imports], followed: binds.followed };
  const storage = { mounts, besideData, nodes, ...claimsFor(context, mounts), ...data };
  recordPlaces(context, storage);
  recordImageVolumes(context, storage);
  return storage;
}
