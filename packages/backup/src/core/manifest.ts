import { type ContentHash, InvalidValueError } from "@revoada/fabric";
import type { Node } from "@revoada/workload/objects";
import type { BackupReport, BackupSettings, BackupSummary } from "./types.ts";

export const manifestFile = "manifest.json";
const resourcesFile = "resources.rvds";
/** All blobs, one after the other. */
const contentFile = "content";

/** A PersistentVolume at the time of a backup. */
export interface VolumeEntry {
  readonly volume: string;
  readonly uid: string | undefined;
  /** `namespace/claim`, or the volume's name if its claim is gone. */
  readonly name: string;
  readonly node?: string | undefined;
  readonly path?: string | undefined;
  /** False if an operator has chosen the path. */
  readonly isProvisioned?: boolean;
  /** Why backups leave it out. */
  readonly excluded?: string | undefined;
  /** Why this backup lacks it. */
  readonly error?: string;
  readonly copy?: { readonly bytes: number; readonly method: string } | undefined;
  /** The copy has no files. */
  readonly isEmpty?: boolean;
}

/** The last file of a backup. */
export interface Manifest {
  readonly version: 1;
  /** As in `encryption.key`. */
  readonly keys: string;
  readonly settings: BackupSettings | undefined;
  readonly resourceBytes: number;
  /** The catalog keys that had a lease, in hex. Restored without it they would never end. */
  readonly leasedKeys: readonly string[];
  readonly nodes: readonly Node[];
  readonly blobs: readonly { readonly hash: ContentHash; readonly bytes: number }[];
  readonly lostBlobs: readonly ContentHash[];
  readonly volumes: readonly VolumeEntry[];
  /** The data that programs keep outside of claims. */
  readonly omitted?: readonly string[];
}

/** A file of a backup. */
export interface Part {
  readonly file: string;
  readonly step: string;
  readonly bytes: number;
}

export function volumePart({ name, copy }: Pick<VolumeEntry, "name" | "copy">): Part {
  // Names of objects have no underscore.
  return { file: `${encodeURIComponent(name.replace("/", "_"))}.tar`, step: `volume ${name}`, bytes: copy?.bytes ?? 0 };
}

export const notFrozen = "not frozen";

/** True if the files were copied under a running program. Earlier releases froze no pod that had a hook. */
export function isUnsound({ copy }: VolumeEntry): boolean {
  return copy?.method === notFrozen || copy?.method === "after a hook";
}

export function resourcesPart(bytes: number): Part {
  return { file: resourcesFile, step: "resources", bytes };
}

export function contentPart(blobs: Manifest["blobs"]): Part {
  return { file: contentFile, step: "images and files", bytes: totalBytes(blobs) };
}

export function totalBytes(items: readonly { readonly bytes: number }[]): number {
  return items.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** The files besides the manifest. restic stores no empty input. */
export function partsOf({ resourceBytes, blobs, volumes }: Manifest): readonly Part[] {
  return [resourcesPart(resourceBytes), contentPart(blobs), ...volumes.map(volumePart)].filter(
    ({ bytes }) => bytes > 0,
  );
}

/** The manifest of a backup that lacks these volumes. */
export function withoutVolumes(manifest: Manifest, names: readonly string[] = []): Manifest {
  const held = manifest.volumes.flatMap(({ name, copy }) => (copy === undefined ? [] : name));
  const unknown = names.find((name) => !held.includes(name));
  if (unknown !== undefined) throw new InvalidValueError("skip", unknown, `a volume of the backup: ${held.join(", ")}`);
  const skipped = (volume: VolumeEntry): VolumeEntry => ({ ...volume, copy: undefined, error: "it was skipped" });
  return { ...manifest, volumes: manifest.volumes.map((one) => (names.includes(one.name) ? skipped(one) : one)) };
}

/** What a backup should hold and does not. */
export function gapsOf({ volumes, lostBlobs }: Manifest): readonly string[] {
  const blobs = `${lostBlobs.length} blobs of images and files that no node could provide, such as ${lostBlobs[0]}`;
  return [
    ...volumes.flatMap(({ name, error }) => (error === undefined ? [] : `volume ${name}: ${error}`)),
    ...(lostBlobs.length === 0 ? [] : [blobs]),
  ];
}

export function reportOf(summary: BackupSummary, manifest: Manifest, notes: readonly string[] = []): BackupReport {
  const { blobs, volumes } = manifest;
  return {
    ...summary,
    blobs: blobs.length,
    volumes: volumes.flatMap(({ name, node = "", copy }) => (copy === undefined ? [] : { name, node, ...copy })),
    notes: [
      ...volumes.flatMap(({ name, excluded }) => (excluded ? `not included: volume ${name}: ${excluded}` : [])),
      ...(manifest.omitted ?? []).map((text) => `not included: ${text}`),
      ...volumes.flatMap(({ name, copy, isEmpty }) => (copy && isEmpty ? `the copy of ${name} has no files` : [])),
      ...gapsOf(manifest).map((gap) => `missing: ${gap}`),
      ...volumes
        .filter(isUnsound)
        .map(({ name }) => `warning: volume ${name} was not frozen; only files at rest, such as a dump, are sound`),
      ...notes,
    ],
  };
}
