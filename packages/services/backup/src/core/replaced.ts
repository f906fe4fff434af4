/** When the data that a restore has replaced is deleted: after a week, once a later backup of what took its place is whole. */
import { dayMs } from "@revoada/utils";
import { standbyIdAt } from "@revoada/workload/internal/objects";
import { entriesOf, isUnsound, type Manifest, type VolumeEntry } from "./manifest.ts";
import type { BackupState } from "./types.ts";

export const weekMs: number = 7 * dayMs;
/** Completes "it stays" in the report of a restore. */
export const untilExpiry = "for a week, and until a later backup is whole";

/** Data that a restore has replaced. */
export interface Replacement {
  /** The claim as `namespace/claim`, or the path as `NODE:/PATH`. */
  readonly name: string;
  /** The key under which backups record the data that took its place. */
  readonly uid: string;
  /** The node that has it. For a pool, the primary. */
  readonly node: string;
  /** A directory, a file, or `standby:ID`. */
  readonly place: string;
}

/** A replacement that waits for its deletion. */
export interface ReplacedData extends Replacement {
  /** Changes whenever its week begins anew. */
  readonly id: string;
  /** How much of the week has passed, as measured on monotonic clocks. */
  readonly keptMs: number;
  /** The id of the last backup that began after the restore and has all of the data that took its place. */
  readonly backup?: string | undefined;
}

/** A pool has one place on all nodes. */
export function isSamePlace(one: Replacement, other: Replacement): boolean {
  return one.place === other.place && (one.node === other.node || standbyIdAt(one.place) !== undefined);
}

/** Tells whether a volume or a path is the replaced data, or a part of it. Its name is unique, and decides alone: the data directory may have a second path. */
export function isUsedBy({ place }: Replacement, users: readonly Pick<VolumeEntry, "path">[]): boolean {
  const name = place.slice(place.lastIndexOf("/") + 1);
  return users.some(({ path }) => path?.split("/").includes(name));
}

/** Compares the volumes before and after a restore of these claims. A directory that an operator has chosen is not the cluster's to delete. */
export function replacementsOf(
  before: readonly VolumeEntry[],
  after: readonly VolumeEntry[],
  restored: readonly string[],
): readonly Replacement[] {
  return before.flatMap(({ name, node, path: place, isProvisioned }) => {
    const uid = after.find((one) => one.name === name)?.uid;
    if (!restored.includes(name) || isProvisioned !== true) return [];
    if (uid === undefined || node === undefined || place === undefined) return [];
    const replacement = { name, uid, node, place };
    return isUsedBy(replacement, after) ? [] : replacement;
  });
}

/** Tells whether a whole backup has all files of some data. What it leaves out, or has copied unsoundly, may be intact only in the replaced data. */
export function hasAllOf(manifest: Pick<Manifest, "volumes" | "paths">, { uid }: Replacement): boolean {
  const entry = entriesOf(manifest).find((one) => one.uid === uid);
  if (entry?.copy === undefined) return false;
  return entry.isEmpty !== true && !isUnsound(entry) && (entry.without ?? []).length === 0;
}

/** What besides its week keeps replaced data: `backup`, or `owner` if the data that took its place is gone. `present` is all that apps write. */
export function holdOn(
  { uid, backup }: ReplacedData,
  { success, copies, verification }: BackupState,
  present: readonly VolumeEntry[],
): "backup" | "owner" | undefined {
  if (!present.some((one) => one.uid === uid)) return "owner";
  const isStored = backup !== undefined && (backup === success?.id || backup === copies?.[uid]?.id);
  return isStored && verification?.error === undefined ? undefined : "backup";
}
