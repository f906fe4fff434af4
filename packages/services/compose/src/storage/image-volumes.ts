/** Each `VOLUME` of an image that the file does not mount is an anonymous volume. Only a pull tells which there are. */
import { shellWord } from "@revoada/utils";
import type { Context } from "../context.ts";
import { membersOf, podOwnerOf, replicasOf, type Service } from "../project.ts";
import { freePlace } from "./claim-paths.ts";
import { type History, ofImage } from "./history.ts";
import type { Mount } from "./mounts.ts";
import { needsHardware } from "./nodes.ts";
import { claimOf, mainClaim, type PlacedMount } from "./place.ts";

/** A job keeps none from one run to the next. */
const pathsOf = ({ record }: History, { name, isJob }: Service): readonly string[] =>
  isJob ? [] : (record.imageVolumes.get(name)?.split("\n").filter(Boolean) ?? []);

/** While they were unknown, the node kept them in the service's directory of the main claim. */
function recallPlaces(history: History, service: Service, mounts: readonly Mount[]): void {
  const { places, mounts: sites } = history.record;
  const home = places.get(service.name + ofImage);
  if (home === undefined) return;
  for (const path of pathsOf(history, service)) {
    const site = `${service.name}:${path}`;
    const present = mounts.find((mount) => mount.service === service && mount.target === path);
    const volume = service.name + path;
    if (sites.has(site) || places.has(present?.volume ?? volume)) continue;
    places.set(volume, `${home}/${encodeURIComponent(path.slice(1))}`);
    sites.set(site, volume);
  }
}

/** Adds the images' volumes to the mounts of the file. */
export function withImageVolumes(history: History, mounts: readonly Mount[]): readonly Mount[] {
  const { record, options, services } = history;
  const added: Mount[] = [];
  for (const service of services.values()) {
    const wasKnown = record.imageVolumes.has(service.name);
    const found = options.imageVolumes?.get(service.name);
    if (found !== undefined) record.imageVolumes.set(service.name, found.join("\n"));
    if (!wasKnown) recallPlaces(history, service, mounts);
    if (replicasOf(service) > 1) continue;
    for (const target of pathsOf(history, service)) {
      if (mounts.some((mount) => mount.service === service && mount.target === target)) continue;
      const common = { service, target, origin: service.fields.at("image"), isReadOnly: false, isFilled: true };
      added.push({ kind: "anonymous", volume: service.name + target, isOfImage: true, ...common });
    }
  }
  return [...mounts, ...added];
}

/** What settings may call the images' volumes: all of a service together, or one that no pull has shown yet. */
export function namesForImages({ services, record, options }: History): readonly string[] {
  const given = (options.flags?.volume ?? []).map((text) => text.replace(/:.*/s, ""));
  return [...services.keys()].flatMap((service) => [
    service + ofImage,
    ...(record.imageVolumes.has(service) ? [] : given.filter((name) => name.startsWith(`${service}/`))),
  ]);
}

/** Whether the main claim could be on another machine than the service needs. */
function runsApart(context: Context, service: Service, mounts: readonly PlacedMount[]): boolean {
  const members = membersOf(context, podOwnerOf(context, service));
  const own = mounts.filter((mount) => members.includes(mount.service) && !mount.isOfImage);
  if (context.services.size === members.length && !own.some(claimOf)) return false;
  if (own.some((mount) => claimOf(mount) === mainClaim)) return false;
  const isTied = own.some((mount) => claimOf(mount) ?? (mount.place?.type === "host" || mount.isDevice));
  return isTied || members.some((one) => needsHardware(one) || context.settings.has(`services.${one.name}.node`));
}

/** Leaves out the images' volumes that cannot be in the main claim, and says which last only as long as their pod. */
export function withoutFleetingVolumes(context: Context, mounts: readonly PlacedMount[]): readonly PlacedMount[] {
  const kept = mounts.filter(
    ({ isOfImage, volume, service }) =>
      !isOfImage || context.record.places.has(volume) || !runsApart(context, service, mounts),
  );
  if (kept.some(({ isOfImage }) => isOfImage)) context.record.needsVersion2 = true;
  for (const service of context.services.values())
    for (const path of pathsOf(context, service))
      if (!kept.some((mount) => mount.service === service && mount.target === path))
        service.fields.warn("image", `keeps data in ${path}, which is lost with each pod. Mount a volume there`);
  return kept;
}

/** Gives each service a directory of the main claim for volumes of its image that are not known yet. Returns their paths. */
export function placeUnknownVolumes(context: Context, besideData: ReadonlySet<Service>): ReadonlyMap<Service, string> {
  const { services, record } = context;
  const paths = new Map<Service, string>();
  for (const service of services.values()) {
    const volume = service.name + ofImage;
    if (besideData.has(service) && !service.isJob) {
      const earlier = record.places.get(volume) ?? context.abandoned.get(volume);
      const place = earlier ?? freePlace(context, mainClaim, `anonymous/${service.objectName}`);
      record.places.set(volume, place);
      paths.set(service, place.slice(`claim ${mainClaim}/`.length));
    } else if (record.places.has(volume) && !record.imageVolumes.has(service.name))
      service.fields.warn(
        "",
        `no longer runs beside the claim ${mainClaim}, where any VOLUME of its image stays. To end this warning, pass --abandon ${shellWord(volume)}`,
      );
  }
  return paths;
}
