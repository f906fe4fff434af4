/** Which volumes `down --volumes` deletes, and what that does to the record. It deletes no more than Docker would. */
import { knowsUsage, mayBeExternal } from "../../../migrations/record.ts";
import type { ProjectRecord } from "../../../record.ts";
import { isClaimedData, ofImage, overlaps, serviceOfVolume, splitSite } from "../../../storage/history.ts";
import { followsLocal } from "../../../storage/place.ts";
import { dataVolumesOf, volumeKindOf } from "../../cluster/project-record.ts";

/** What the record knew of a volume. This is a stored format. */
export interface DeletedVolume {
  readonly volume: string;
  /** Such as `claim data/volumes/cache`. */
  readonly place: string;
  /** The name by which Docker knows it. */
  readonly name?: string | undefined;
  /** Where it was mounted, each as `SERVICE:TARGET`. */
  readonly sites: readonly string[];
}

/** A volume that `down --volumes` leaves alone. */
export interface KeptVolume {
  readonly volume: string;
  /** Such as `a bind mount`. */
  readonly why: string;
}

/** The services that go, or all, and whether the files call a volume external, if they are at hand. */
export interface Scope {
  readonly services?: readonly string[] | undefined;
  readonly isExternal: (volume: string) => boolean | undefined;
}

export function claimPathOf(place: string): { readonly claim: string; readonly subPath: string } {
  const [, claim = "", subPath = ""] = /^claim ([^/]+)\/?(.*)$/s.exec(place) ?? [];
  return { claim, subPath };
}

function describeVolume({ places, names, mounts }: ProjectRecord, volume: string): DeletedVolume {
  const sites = [...mounts].flatMap(([site, mounted]) => (mounted === volume ? site : []));
  return { volume, place: places.get(volume) ?? "", name: names.get(volume), sites };
}

function usersOf({ volume, sites }: DeletedVolume): readonly string[] {
  return volume.endsWith(ofImage) ? [serviceOfVolume(volume) ?? ""] : sites.map((site) => splitSite(site).service);
}

function whyKept(record: ProjectRecord, one: DeletedVolume, { services, isExternal }: Scope): string | undefined {
  const { volume, place, name = "" } = one;
  if (volumeKindOf(volume) === "binds") return "a bind mount";
  if (!isClaimedData(place)) return "not in the project's claims";
  const recorded = record.external.get(name);
  const external = isExternal(volume) ?? (recorded === undefined ? undefined : recorded === "true");
  if (external === true) return "external";
  if (external === undefined && mayBeExternal(claimPathOf(place).subPath))
    return "may be external; run this in the project's directory";
  const users = usersOf(one);
  const other = services && users.find((user) => !services.includes(user));
  if (other !== undefined) return `${other} mounts it`;
  return users.length === 0 && knowsUsage(record) ? "no service mounts it" : undefined;
}

export function chooseVolumes(
  record: ProjectRecord,
  scope: Scope,
): { readonly deleted: readonly DeletedVolume[]; readonly kept: readonly KeptVolume[] } {
  const { services } = scope;
  const withData = new Set(dataVolumesOf(record));
  const all = [...record.places]
    .filter(([volume, place]) => withData.has(volume) || !(isClaimedData(place) || followsLocal(place)))
    .map(([volume]) => describeVolume(record, volume))
    .map((one) => ({ one, why: whyKept(record, one, scope) }));
  const sharer = ({ place }: DeletedVolume): string | undefined => {
    const other = all.find(({ one, why }) => why !== undefined && overlaps(place, one.place));
    return other && `it shares files with ${other.one.volume}`;
  };
  const chosen = all
    .filter(({ one }) => services === undefined || usersOf(one).some((user) => services.includes(user)))
    .map(({ one, why }) => ({ one, why: why ?? sharer(one) }));
  return {
    deleted: chosen.flatMap(({ one, why }) => (why === undefined ? one : [])),
    kept: chosen.flatMap(({ one: { volume }, why }) => (why === undefined ? [] : { volume, why })),
  };
}

/** The next `up` takes them for new volumes. Their settings stay, except the source of their first data, which is old by now. */
export function forgetVolumes(record: ProjectRecord, volumes: readonly DeletedVolume[]): void {
  for (const { volume, sites } of volumes) {
    record.places.delete(volume);
    record.names.delete(volume);
    record.flags.delete(`volumes.${volume}.from`);
    for (const site of sites) record.mounts.delete(site);
  }
}

export function recallVolumes(record: ProjectRecord, volumes: readonly DeletedVolume[]): void {
  for (const { volume, place, name, sites } of volumes) {
    record.places.set(volume, place);
    record.retired.delete(place);
    if (name !== undefined) record.names.set(volume, name);
    for (const site of sites) record.mounts.set(site, volume);
  }
}

/** The present volumes that have the name or the directory of one that comes back. */
export function volumesInTheWay(record: ProjectRecord, returning: readonly DeletedVolume[]): readonly DeletedVolume[] {
  return dataVolumesOf(record)
    .map((volume) => describeVolume(record, volume))
    .filter((one) => returning.some(({ volume, place }) => volume === one.volume || overlaps(place, one.place)));
}
