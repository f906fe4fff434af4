/** A backup is one restic snapshot for each of its files, tied together by tags. */
import { entriesOf, isUnsound, type Manifest, manifestFile, volumePart } from "./manifest.ts";
import type { BackupSummary } from "./types.ts";

/** As `restic snapshots --json` prints it. */
export interface Snapshot {
  readonly id: string;
  readonly paths: readonly string[];
  readonly tags?: readonly string[];
}

/** The copy of a volume. A claim that is deleted and created again has its old name, and a volume with another uid. */
export interface StoredCopy {
  readonly uid: string;
  readonly name: string;
  readonly isUnsound: boolean;
  readonly isEmpty: boolean;
}

export interface StoredBackup {
  readonly summary: BackupSummary;
  readonly snapshots: readonly Snapshot[];
  /** Undefined if it has a manifest, and what that names is not known. */
  readonly copies?: readonly StoredCopy[];
  /** True for a partial one that lacks only data for which an owner has yet to choose. */
  readonly lacksChoice?: boolean;
}

export const lacksChoiceTag = "lacks=choice";
/** On the manifest of a backup whose state takes paths and shares into account. Earlier releases left them out, and still said `whole`. */
export const coversPathsTag = "covers=paths";

/** True if nothing failed in it. A gap that all backups have must not make an old whole one pass for the latest. */
export const isFaultless = ({ summary, lacksChoice }: StoredBackup): boolean =>
  summary.state === "whole" || lacksChoice === true;

export const ownTag = "revoada";

export function partTags({ id, cluster, startedMs }: Omit<BackupSummary, "state" | "bytes">): readonly string[] {
  return [ownTag, `backup=${id}`, `cluster=${cluster}`, `started=${startedMs}`];
}

export function manifestTags(summary: BackupSummary, parts: number, settingsMs = 0): readonly string[] {
  return [
    ...partTags(summary),
    `state=${summary.state}`,
    `bytes=${summary.bytes}`,
    `parts=${parts}`,
    `settings=${settingsMs}`,
  ];
}

export function copiesIn(manifest: Pick<Manifest, "volumes" | "paths">): readonly StoredCopy[] {
  const held = entriesOf(manifest).filter(({ copy }) => copy !== undefined);
  return held.map((one) => ({
    uid: one.uid ?? one.volume,
    name: one.name,
    isUnsound: isUnsound(one),
    isEmpty: one.isEmpty === true,
  }));
}

/** More tags for the manifest, so that retention need not read it. */
export function copyTags(copies: readonly StoredCopy[]): readonly string[] {
  const fields = copies.map((one) => [
    one.uid,
    one.name,
    one.isUnsound ? "unsound" : "sound",
    one.isEmpty ? "empty" : "files",
  ]);
  return [`copies=${copies.length}`, ...fields.map((one) => `copy=${one.map(encodeURIComponent).join(":")}`)];
}

function taggedCopies(manifest: Snapshot): readonly StoredCopy[] | undefined {
  const copies = (manifest.tags ?? [])
    .filter((tag) => tag.startsWith("copy="))
    .map((tag) => tag.slice("copy=".length).split(":").map(decodeURIComponent))
    .map(([uid = "", name = "", quality, content]) => ({
      uid,
      name,
      isUnsound: quality !== "sound",
      isEmpty: content === "empty",
    }));
  return tagOf(manifest, "copies") === String(copies.length) ? copies : undefined;
}

/** Only the copies whose archives still exist count. */
export function withCopies(backup: StoredBackup, copies: readonly StoredCopy[]): StoredBackup {
  const files = new Set(backup.snapshots.map(({ paths }) => paths[0]));
  return { ...backup, copies: copies.filter((copy) => files.has(`/${volumePart(copy).file}`)) };
}

function tagOf(snapshot: Snapshot | undefined, name: string): string | undefined {
  return snapshot?.tags?.find((tag) => tag.startsWith(`${name}=`))?.slice(name.length + 1);
}

export function snapshotOf(snapshots: readonly Snapshot[], file: string): Snapshot | undefined {
  return snapshots.find(({ paths }) => paths[0] === `/${file}`);
}

/** The backups among the snapshots, oldest first. */
export function backupsOf(all: readonly Snapshot[]): readonly StoredBackup[] {
  const groups = Map.groupBy(all, (one) => `${tagOf(one, "cluster")} ${tagOf(one, "backup")}`);
  const backups = [...groups.values()].flatMap((snapshots): StoredBackup[] => {
    const [id, cluster, started] = ["backup", "cluster", "started"].map((name) => tagOf(snapshots[0], name));
    if (id === undefined || cluster === undefined || !/^\d{1,15}$/.test(started ?? "")) return [];
    const manifest = snapshotOf(snapshots, manifestFile);
    const hasAll = new Set(snapshots.map(({ paths }) => paths[0])).size > Number(tagOf(manifest, "parts"));
    const state = !hasAll ? "incomplete" : tagOf(manifest, "state") === "whole" ? "whole" : "partial";
    const bytes = Number(tagOf(manifest, "bytes")) || 0;
    const backup: StoredBackup = {
      snapshots,
      summary: { id, cluster, state, bytes, startedMs: Number(started) },
      ...(state === "partial" && manifest?.tags?.includes(lacksChoiceTag) && { lacksChoice: true }),
    };
    const copies = manifest === undefined ? [] : taggedCopies(manifest);
    return [copies === undefined ? backup : withCopies(backup, copies)];
  });
  return backups.toSorted((one, other) => one.summary.startedMs - other.summary.startedMs);
}

/** True if a backup had later settings than those of `settingsMs`: a restored snapshot has brought old ones back. */
export function hadLaterSettings(own: readonly StoredBackup[], settingsMs: number, nowMs: number): boolean {
  return own
    .map(({ snapshots }) => Number(tagOf(snapshotOf(snapshots, manifestFile), "settings")))
    .some((timeMs) => timeMs > settingsMs && timeMs <= nowMs);
}
