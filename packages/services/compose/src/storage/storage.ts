/** Gives each volume a place, and refuses a change that would leave its data behind. */
import { shellWord } from "@revoada/utils";
import type { Context } from "../context.ts";
import type { Service } from "../project.ts";
import type { DataImport, FollowedPath } from "../types.ts";
import { recordBackups } from "./backups.ts";
import { isUnusual } from "./claim-paths.ts";
import { type Claims, claimsFor } from "./claims.ts";
import { dataPlace } from "./data-places.ts";
import { isClaimedData, isLeftAlone, ofImage, overlaps, recordUsage, splitSite } from "./history.ts";
import { placeUnknownVolumes, withoutFleetingVolumes } from "./image-volumes.ts";
import { placeParents, refuseLostData } from "./lost-data.ts";
import { isLasting, type Mount } from "./mounts.ts";
import { assignNodes, servicesBesideData } from "./nodes.ts";
import { type PlacedMount, placeText } from "./place.ts";
import { RelativeBinds } from "./relative-binds.ts";
import { copyWritableFiles } from "./writable-files.ts";

export interface Storage extends Claims {
  readonly mounts: readonly PlacedMount[];
  readonly besideData: ReadonlySet<Service>;
  /** Where the main claim keeps the volumes of each image that no pull has shown yet. */
  readonly imagePaths: ReadonlyMap<Service, string>;
  readonly nodes: ReadonlyMap<Service, string>;
  readonly imports: readonly DataImport[];
  readonly followed: readonly FollowedPath[];
}

/** How to keep the data of a place that only a setting can name. */
function remedyFor(volume: string, place: string): string {
  const [, claim, share] = /^(?:claim ([^/]+)|nfs (.+))$/.exec(place) ?? [];
  const setting = claim ? `claim=${claim}` : share && `nfs=${share}`;
  return setting ? `To keep it, pass --volume ${shellWord(volume)}:${setting}` : "Undo the change";
}

function recordPlaces(context: Context, { mounts, nodes }: Storage): void {
  const { record, report } = context;
  const resting = [...record.mounts].flatMap(([site, volume]) =>
    isLeftAlone(context, splitSite(site).service) ? volume : [],
  );
  for (const [volume, text] of record.places) {
    if (volume.endsWith(ofImage) || resting.includes(volume) || mounts.some((mount) => mount.volume === volume))
      continue;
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
        `its data is in ${before}, and would not follow to its new place (${now ?? place.type}). ${remedyFor(volume, before)}, or pass --abandon ${shellWord(volume)} to leave the data there`,
      );
    else if (now !== undefined) record.places.set(volume, now);
  }
}

function retireAbandoned({ record, abandoned, report }: Context): void {
  const used = [...record.places.values()];
  for (const [volume, place] of abandoned) {
    if (!isClaimedData(place)) continue;
    if (record.places.get(volume) === place)
      report.warn(`volume ${volume}`, "keeps its data despite --abandon, since it has the same name and place");
    else if (!used.some((other) => overlaps(place, other)))
      record.retired.set(place, volume.startsWith(".") ? volume : "");
  }
}

export function planStorage(context: Context, unplaced: readonly Mount[]): Storage {
  const earlierPlaces = new Map([...context.abandoned, ...context.record.places]);
  placeParents(context, unplaced);
  const binds = new RelativeBinds(context, unplaced);
  const all = unplaced.map((mount): PlacedMount => {
    if (mount.kind === "relative") return binds.placed(mount);
    return { ...mount, place: isLasting(mount) ? dataPlace(context, mount) : undefined };
  });
  const placed = withoutFleetingVolumes(context, all);
  refuseLostData(context, placed);
  const besideData = servicesBesideData(context, placed);
  const { mounts, imports } = copyWritableFiles(context, placed, besideData, earlierPlaces);
  const nodes = assignNodes(context, mounts, besideData);
  const data = { imports: [...binds.imports, ...imports], followed: binds.followed };
  const imagePaths = placeUnknownVolumes(context, besideData);
  const storage = { mounts, besideData, imagePaths, nodes, ...claimsFor(context, mounts), ...data };
  recordPlaces(context, storage);
  retireAbandoned(context);
  if ([...context.record.places.values()].some(isUnusual)) context.record.needsVersion2 = true;
  recordUsage(context, mounts);
  recordBackups(context, mounts);
  return storage;
}
