/**
 * A read-only directory or file that no Secret can hold. It has a copy in a claim, which each `up` brings up to date. Its
 * place is a link to the present version.
 */
import { posix } from "node:path";
import { shellWord } from "@revoada/utils";
import type { Context } from "../context.ts";
import { objectName } from "../names.ts";
import type { FollowedPath, LocalPath } from "../types.ts";
import { hasContent } from "./local-files.ts";
import { isWithin, localPathOf, type Mount } from "./mounts.ts";
import { followedRoot, type Place, placeText } from "./place.ts";

export type ClaimPlace = Extract<Place, { readonly type: "claim" }>;

/** The runtime cannot create a mount point in a read-only directory. Those of directories end in `/`. */
function mountPointsIn(context: Context, uses: readonly Mount[], all: readonly Mount[]): readonly string[] {
  const points = uses.flatMap(({ service, target }) =>
    all
      .filter((other) => other.service === service && other.target !== target && isWithin(other.target, target))
      .map((other) => {
        const local = other.kind === "relative" && context.options.files?.get(localPathOf(context, other.volume));
        const isFile = local && (local.type === "file" || (local.type === "unread" && local.isFile));
        return posix.relative(target, other.target) + (isFile ? "" : "/");
      }),
  );
  return [...new Set(points)].toSorted();
}

/** `asData` is the place that it would have as data. */
export function follow(
  context: Context,
  volume: string,
  local: LocalPath,
  asData: ClaimPlace,
  mounts: readonly Mount[],
): { readonly place: Place; readonly path: FollowedPath } {
  const { record, report } = context;
  const subject = `volume ${volume}`;
  const uses = mounts.filter((mount) => mount.volume === volume);
  const place = { ...asData, subPath: `${followedRoot}/${objectName(volume)}/current` };
  const wasImported = record.places.get(volume) === placeText(asData);
  const source = localPathOf(context, volume);
  const isAbsent = !hasContent(local);
  if (isAbsent && record.places.get(volume) !== placeText(place)) report.refuse(subject, `${source} has no files`);
  else if (isAbsent)
    report.warn(
      subject,
      `has no files here, so the cluster keeps its copy. To delete that, pass --abandon ${shellWord(volume)}`,
    );
  if (uses.some(({ isReadOnly }) => !isReadOnly))
    report.warn(subject, `is read-only. If the app writes to it, pass --volume ${shellWord(volume)}:content=import`);
  record.places.set(volume, placeText(place) ?? "");
  const { claim, subPath } = place;
  const mountPoints = mountPointsIn(context, uses, mounts);
  const path = { volume, source, claim, subPath, dataSubPath: asData.subPath, wasImported, isAbsent, mountPoints };
  return { place, path };
}
