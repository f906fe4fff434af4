/** What a project's record says that an export must hold. */
import type { ProjectRecord } from "../../../record.ts";
import { isWithin } from "../../../storage/mounts.ts";
import { followedAt } from "../../../storage/place.ts";
import { volumeKindOf } from "../../cluster/project-record.ts";
import type { ExportManifest } from "../../data/import/export-manifest.ts";

/** Where a volume's files are. */
export interface StoredVolume {
  readonly volume: string;
  readonly claim: string;
  readonly subPath: string;
}

export interface Contents {
  /** Parents come first. */
  readonly volumes: readonly StoredVolume[];
  /** Directories with one for each `VOLUME` of an image. Their `volume` is the service. */
  readonly ofImages: readonly StoredVolume[];
  readonly leftOut: ExportManifest["leftOut"];
}

/** Returns the path of a volume in an export. No such path lies in another, and none is hidden. */
export function pathOf(volume: string): string {
  return `${volumeKindOf(volume)}/${encodeURIComponent(volume.replace(/^\.\//, "")).replace(/^\./, "%2E")}`;
}

function whyLeftOut(place: string): string {
  const [, type, where] = /^(nfs|node) (.*)$/s.exec(place) ?? [];
  if (type === undefined) return "it is a copy of your local files";
  return type === "nfs" ? `it is on the NFS share ${where}` : `it is a path of a machine, ${where}`;
}

export function contentsOf({ places, retired }: ProjectRecord): Contents {
  const stored: StoredVolume[] = [];
  const leftOut: { volume: string; why: string }[] = [];
  for (const [volume, place] of [...places].toSorted(([one], [other]) => (one < other ? -1 : 1))) {
    const [, claim, subPath = ""] = /^claim ([^/]+)\/?(.*)$/s.exec(place) ?? [];
    if (claim === undefined || followedAt(place) !== undefined) leftOut.push({ volume, why: whyLeftOut(place) });
    else stored.push({ volume, claim, subPath });
  }
  for (const place of retired.keys()) leftOut.push({ volume: place, why: "its data was abandoned" });
  const isPartOf = (part: StoredVolume, whole: StoredVolume): boolean =>
    part !== whole &&
    volumeKindOf(whole.volume) === "binds" &&
    isWithin(part.volume, whole.volume) &&
    isWithin(`${part.claim}/${part.subPath}`, `${whole.claim}/${whole.subPath}`.replace(/\/$/, ""));
  const isOfImage = ({ volume }: StoredVolume): boolean =>
    volumeKindOf(volume) === "volumes" && volume.endsWith(":image");
  return {
    volumes: stored.filter((one) => !isOfImage(one) && !stored.some((other) => isPartOf(one, other))),
    ofImages: stored.filter(isOfImage).map((one) => ({ ...one, volume: one.volume.replace(/:image$/, "") })),
    leftOut,
  };
}
