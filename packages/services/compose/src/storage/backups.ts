/**
 * Notes in the record what backups do with each place. The record is all that they have of a project that is down, and a choice that is not in the pod
 * template restarts nothing.
 */
import { posix } from "node:path";
import type { Context } from "../context.ts";
import { isWithin } from "./mounts.ts";
import { followsLocal, type PlacedMount } from "./place.ts";

/** This is a stored format. `exclude-part` is for a directory in a place, and `exclude-all` for a claim none of whose volumes is wanted. */
type BackupNote = "write" | "read" | "include" | "exclude" | "exclude-part" | "exclude-all";

const isClaim = (place: string): boolean => place.startsWith("claim ");

/** Undefined for a volume without data of its own. */
function dataPlaceOf({ record }: Context, volume: string): string | undefined {
  const place = record.places.get(volume);
  return followsLocal(place) ? undefined : place;
}

function checkSettings(context: Context, mounts: readonly PlacedMount[]): void {
  const { settings, report, options } = context;
  const choiceOf = (volume: string): string | undefined => settings.get(`volumes.${volume}.backup`);
  const placed = [...new Set(mounts.map(({ volume }) => volume))].flatMap((volume) => {
    const place = dataPlaceOf(context, volume);
    return place === undefined ? [] : { volume, place };
  });
  for (const path of settings.keys()) {
    const [, volume = "", key] = /^volumes\.(.+)\.(backup|backup-exclude)$/s.exec(path) ?? [];
    const own = mounts.find((mount) => mount.volume === volume);
    // The file may speak of a profile that is off, and printed objects may not know their node.
    if (key === undefined || (own === undefined && !volume.endsWith(":image"))) continue;
    if (own?.place?.type === "host" && options.cluster === undefined) continue;
    const subject = `volume ${volume}`;
    const place = own && dataPlaceOf(context, volume);
    if (place === undefined) report.refuse(subject, `${key} needs a mounted volume with data of its own`);
    else if (place.startsWith("nfs ") && (key !== "backup" || choiceOf(volume) === "true"))
      report.refuse(subject, "backups cannot have a share. Save it on its server, and set backup=false");
    else if (key === "backup" && choiceOf(volume) === "false") {
      const isAffected = (other: string): boolean => other === place || (isClaim(place) && isWithin(other, place));
      const wanted = placed.find((other) => isAffected(other.place) && choiceOf(other.volume) !== "false");
      if (wanted !== undefined)
        report.refuse(
          subject,
          `backup=false would leave out ${wanted.volume} too. Set it for both, or use backup-exclude`,
        );
    }
  }
}

function noteOf(choices: readonly (string | undefined)[], uses: readonly PlacedMount[]): BackupNote {
  if (choices.includes("false")) return "exclude";
  if (choices.includes("true")) return "include";
  return uses.some(({ isReadOnly }) => !isReadOnly) ? "write" : "read";
}

/** The record must have the places and the mounts of this run. */
export function recordBackups(context: Context, mounts: readonly PlacedMount[]): void {
  const { record, settings } = context;
  checkSettings(context, mounts);
  const notes = new Map<string, string>();
  const volumes = new Set([...record.mounts.values(), ...mounts.map(({ volume }) => volume)]);
  for (const [place, same] of Map.groupBy(volumes, (volume) => dataPlaceOf(context, volume))) {
    if (place === undefined) continue;
    const uses = mounts.filter(({ volume }) => same.includes(volume));
    if (uses.length === 0) {
      // Only a service that this run leaves out has it.
      notes.set(place, "write");
      for (const [other, note] of record.backups) if (isWithin(other, place)) notes.set(other, note);
      continue;
    }
    const valuesOf = (key: string) => same.map((volume) => settings.get(`volumes.${volume}.${key}`));
    notes.set(place, noteOf(valuesOf("backup"), uses));
    for (const part of valuesOf("backup-exclude").flatMap((list) => list?.split(",") ?? [])) {
      const inner = posix.join(place, part).replace(/\/$/, "");
      if (!notes.has(inner)) notes.set(inner, "exclude-part");
    }
  }
  const inClaims = [...notes].filter(([place, note]) => isClaim(place) && note !== "exclude-part");
  for (const [claim, own] of Map.groupBy(inClaims, ([place]) => place.split("/")[0] ?? ""))
    if (!notes.has(claim) && own.every(([, note]) => note === "exclude")) notes.set(claim, "exclude-all");
  record.backups.clear();
  // Backups have a claim without being told.
  for (const [place, note] of notes) if (!isClaim(place) || note.startsWith("exclude")) record.backups.set(place, note);
}
