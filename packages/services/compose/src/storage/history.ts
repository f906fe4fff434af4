/** What the record remembers of earlier runs, so that a later one can tell a rename from a new volume. */
import { posix } from "node:path";
import type { Context } from "../context.ts";
import { digest, repositoryOf } from "../names.ts";
import type { Project, Service } from "../project.ts";
import type { ProjectRecord } from "../record.ts";
import { volumeKey } from "../settings.ts";
import { isLasting, isWithin, localPathOf, type Mount } from "./mounts.ts";
import { followsLocal } from "./place.ts";

/** The inputs of the steps that come before the settings, because they rename those. */
export type History = Omit<Context, "settings">;

/** After the name of a service, it stands for the volumes of its image. */
export const ofImage = ":image";

/** Where a volume is mounted, as the record has it. */
export const siteOf = ({ service, target }: Mount): string => `${service.name}:${target}`;

export function splitSite(site: string): { readonly service: string; readonly target: string } {
  const colon = site.indexOf(":");
  return { service: site.slice(0, colon), target: site.slice(colon + 1) };
}

export const overlaps = (one: string, other: string): boolean => isWithin(one, other) || isWithin(other, one);

/** Whether a place is a directory of a claim, with files that exist nowhere else. */
export const isClaimedData = (place = ""): boolean => /^claim [^/]+\/./.test(place) && !followsLocal(place);

/** The service to which an anonymous volume belongs. */
export const serviceOfVolume = (volume: string): string | undefined => /^([^./][^/:]*)(\/|:image$)/.exec(volume)?.[1];

/** Whether it is in the file, and this run does not work on it. */
export function isLeftAlone({ options: { untouched = [], inactive = [] } }: History, service: string): boolean {
  return untouched.includes(service) || inactive.includes(service);
}

/** The name by which Docker knows a named volume. */
export function dockerNameOf({ root, name }: Project, volume: string): string {
  const definition = root.child("volumes").child(volume, "*");
  return definition.text("name") ?? (definition.flag("external") ? volume : `${name}_${volume}`);
}

/** As {@link dockerNameOf}, at the last `up`. Releases that did not store it had it in the place. */
export function recordedNameOf(project: string, { names, places }: ProjectRecord, volume: string): string | undefined {
  const [, kind, name] = /^claim [^/]+\/(volumes|named)\/([^/]+)$/.exec(places.get(volume) ?? "") ?? [];
  return names.get(volume) ?? (kind === "volumes" ? `${project}_${name}` : name);
}

/** Where earlier runs have put a volume: by itself, or a bind mount as part of its nearest parent. */
export function recordedPlaceOf(history: History, volume: string): string | undefined {
  const { places } = history.record;
  if (!volume.startsWith(".")) return places.get(volume);
  const path = localPathOf(history, volume);
  const [nearest] = [...places]
    .filter(([other, place]) => other.startsWith(".") && !followsLocal(place))
    .map(([other, place]) => ({ parent: localPathOf(history, other), place }))
    .filter(({ parent }) => isWithin(path, parent))
    .toSorted((one, other) => other.parent.length - one.parent.length);
  return nearest && posix.join(nearest.place, posix.relative(nearest.parent, path));
}

/** The image's repository, a space, and a digest of what makes it this service under any name. */
export function definitionOf({ fields }: Service): string {
  const repository = repositoryOf(fields.text("image"));
  const targets = fields.list("volumes").map((mount) => mount.text("target"));
  const program = ["command", "entrypoint", "environment"].map((key) => fields.take(key));
  return `${repository} ${digest([repository, program, targets])}`;
}

/** The pairs of `--rename`, as old and new name. */
export function askedRenames({ options, report }: History): readonly (readonly [string, string])[] {
  return (options.flags?.rename ?? []).flatMap((text) => {
    const [, from, to] = /^([^=]+)=([^=]+)$/.exec(text) ?? [];
    if (from !== undefined && to !== undefined) return [[volumeKey(from), volumeKey(to)] as const];
    report.refuse("--rename", `expected OLD=NEW, got "${text}"`);
    return [];
  });
}

/** Gives all keys their new names at once, so that two can be swapped. */
export function renameKeys(map: Map<string, string>, rename: (key: string) => string): void {
  const moved = [...map].filter(([key]) => rename(key) !== key);
  for (const [key] of moved) map.delete(key);
  for (const [key, value] of moved) map.set(rename(key), value);
}

/** Renames volumes in all parts of the record. */
export function renameVolumes(record: ProjectRecord, rename: (volume: string) => string): void {
  renameKeys(record.places, rename);
  renameKeys(record.names, rename);
  renameKeys(record.written, rename);
  renameKeys(record.flags, (path) => path.replace(/(?<=^volumes\.).+(?=\.[^.]+$)/, rename));
  for (const mounts of [record.mounts, record.formerMounts])
    for (const [site, volume] of mounts) mounts.set(site, rename(volume));
}

/** Its `from` has the data of its first day, which a new start must not get. */
export function forgetSource({ record }: History, volume: string): void {
  record.flags.delete(`volumes.${volume}.from`);
}

/** Forgets a volume. Its files stay in the claim, where no new volume may find them. */
export function retire(history: History, volume: string): void {
  const { record, name } = history;
  const place = record.places.get(volume);
  // Under Docker, a named volume or a directory still has its files if it is mounted again.
  const successor = volume.startsWith(".") ? volume : recordedNameOf(name, record, volume);
  if (place !== undefined && isClaimedData(place)) record.retired.set(place, successor ?? "");
  record.places.delete(volume);
  record.names.delete(volume);
  forgetSource(history, volume);
}

/** Whether the services and their mounts are those of the last `up`. */
export function isUnedited({ record, services }: History, mounts: readonly Mount[]): boolean {
  return (
    [...services.values()].every((service) => record.services.get(service.name) === definitionOf(service)) &&
    mounts.filter(isLasting).every((mount) => record.mounts.get(siteOf(mount)) === mount.volume)
  );
}

function recordName(history: History, volume: string): void {
  const { record, root } = history;
  const name = dockerNameOf(history, volume);
  const isExternal = root.child("volumes").child(volume, "*").flag("external") === true;
  record.names.set(volume, name);
  if (isExternal || name !== `${history.name}_${volume}`) record.external.set(name, String(isExternal));
  else record.external.delete(name);
}

export function recordUsage(history: History, mounts: readonly Mount[]): void {
  const { record, services } = history;
  const present = mounts.filter((mount) => isLasting(mount) && !isLeftAlone(history, mount.service.name));
  for (const [site, volume] of record.mounts) {
    if (isLeftAlone(history, splitSite(site).service)) continue;
    record.mounts.delete(site);
    record.formerMounts.set(site, volume);
  }
  for (const mount of present) {
    record.mounts.set(siteOf(mount), mount.volume);
    if (mount.kind === "named") recordName(history, mount.volume);
  }
  const mounted = new Set(record.mounts.values());
  for (const [site, volume] of record.formerMounts)
    if (mounted.has(volume) || !record.places.has(volume)) record.formerMounts.delete(site);
  for (const volume of record.names.keys()) if (!record.places.has(volume)) record.names.delete(volume);
  for (const service of services.values())
    if (!isLeftAlone(history, service.name)) record.services.set(service.name, definitionOf(service));
}
