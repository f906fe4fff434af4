/** Lists the volumes in claims, for a caller that can fill new ones from elsewhere. */
import type { Context } from "../context.ts";
import type { ClaimedVolume } from "../types.ts";
import { dockerNameOf, isLeftAlone, ofImage } from "./history.ts";
import { isWithin, localPathOf } from "./mounts.ts";
import { followsLocal } from "./place.ts";
import type { Storage } from "./storage.ts";

function checkFrom({ settings, options, report, record }: Context, volume: string, claimed?: ClaimedVolume): void {
  const subject = `volume ${volume}`;
  const from = settings.get(`volumes.${volume}.from`);
  if (from === undefined || !record.places.has(volume)) return;
  if (!claimed?.subPath) report.refuse(subject, "from needs a volume in one of the project's claims");
  else if (claimed.startsEmpty) report.refuse(subject, "from and content=empty exclude each other; set one to none");
  else if (options.cluster === undefined) report.warn(subject, `only up imports ${from}`);
  else if (!claimed.isNew && options.flags?.volume?.some((text) => text.endsWith(`:from=${from}`)))
    report.warn(subject, `${from} is not imported: the cluster has data for it, which may be newer`);
}

/** `earlier` has the places of the last `up`. The record must have those of this one. */
export function claimedVolumesOf(
  context: Context,
  { mounts }: Storage,
  earlier: ReadonlyMap<string, string>,
): readonly ClaimedVolume[] {
  const { record, settings, options, services, abandoned } = context;
  const claims = options.cluster?.claims.map(({ metadata }) => metadata.name) ?? [];
  const ofImages = Array.from(services.values(), (service) => ({
    kind: "image" as const,
    volume: `${service.name}:image`,
    service,
    isOfImage: false,
  }));
  const found = new Map<string, ClaimedVolume>();
  for (const { kind, volume, service, isOfImage } of [...mounts, ...ofImages]) {
    const place = record.places.get(volume) ?? "";
    const [, claim, subPath = ""] = /^claim ([^/]+)\/?(.*)$/s.exec(place) ?? [];
    if (claim === undefined || followsLocal(place) || found.has(volume)) continue;
    const from = settings.get(`volumes.${volume}.from`);
    const isKnown =
      (earlier.has(volume) && !abandoned.has(volume)) || [...earlier.values()].some((one) => isWithin(place, one));
    const isAnonymous = kind === "anonymous" || kind === "image";
    const isRenewed = isAnonymous && options.flags?.renewAnonymous === true && !isLeftAlone(context, service.name);
    found.set(volume, {
      volume,
      kind: kind === "named" || kind === "anonymous" || kind === "image" ? kind : "bind",
      claim,
      subPath,
      service: service.name,
      isNew: !isKnown || !claims.includes(claim),
      startsEmpty:
        (isRenewed && from === undefined) ||
        [volume, ...(isOfImage ? [service.name + ofImage] : [])].some(
          (name) => settings.get(`volumes.${name}.content`) === "empty",
        ),
      ...(kind === "named" && { dockerName: dockerNameOf(context, volume) }),
      ...(from !== undefined && { from: localPathOf(context, from) }),
    });
  }
  for (const volume of new Set(mounts.map((mount) => mount.volume))) checkFrom(context, volume, found.get(volume));
  return [...found.values()];
}
