/** A volume stays in the directory that it first got, whatever it is called later. A new one gets a directory that nothing has used. */
import { posix } from "node:path";
import type { Context } from "../context.ts";
import { objectName, projectLabel } from "../names.ts";
import { type History, isClaimedData, overlaps, recordedPlaceOf } from "./history.ts";
import { mainClaim } from "./place.ts";

interface ClaimPath {
  readonly claim: string;
  readonly subPath: string;
}

function parse(place: string): ClaimPath {
  const [claim = "", ...parts] = place.slice("claim ".length).split("/");
  return { claim, subPath: parts.join("/") };
}

const usedPlaces = ({ record }: History): readonly string[] => [...record.places.values(), ...record.retired.keys()];

/** The place at `usualPath`, or else at that path below the first free `other-N`. */
export function freePlace(history: History, claim: string, usualPath: string): string {
  const used = usedPlaces(history).filter(isClaimedData);
  for (let attempt = 0; ; attempt++) {
    const place = `claim ${posix.join(claim, attempt === 0 ? "" : `other-${attempt}`, usualPath)}`;
    if (!used.some((other) => overlaps(place, other))) return place;
  }
}

/** Whether {@link freePlace} has had to avoid the usual path. */
export const isUnusual = (place: string): boolean => /^claim [^/]+\/other-\d+\//.test(place);

/** Where the volume has data already. One that is abandoned and stays in its claim finds its files again. */
function earlierPath(context: Context, volume: string): ClaimPath | undefined {
  const place = context.abandoned.get(volume) ?? recordedPlaceOf(context, volume);
  return place !== undefined && isClaimedData(place) ? parse(place) : undefined;
}

export function pathInMainClaim(context: Context, volume: string, usualPath: string): ClaimPath {
  const earlier = earlierPath(context, volume);
  return earlier?.claim === mainClaim ? earlier : parse(freePlace(context, mainClaim, usualPath));
}

/** For a volume with a claim of its own. */
export function pathInOwnClaim(context: Context, volume: string, usualPath: string): ClaimPath {
  const earlier = earlierPath(context, volume);
  const live = context.options.cluster?.claims.find(({ metadata }) => metadata.name === earlier?.claim);
  const isOwn = live?.metadata.labels?.[projectLabel] === context.namespace && live.metadata.name !== mainClaim;
  if (earlier !== undefined && isOwn) return earlier;
  const taken = [...context.record.places.values()].filter(isClaimedData).map((place) => parse(place).claim);
  for (let attempt = 0; ; attempt++) {
    const claim = objectName(`${mainClaim}-${volume}${attempt === 0 ? "" : `-${attempt}`}`);
    if (!taken.includes(claim)) return parse(freePlace(context, claim, usualPath));
  }
}
