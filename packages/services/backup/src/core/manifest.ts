import { type ContentHash, InvalidValueError } from "@revoada/fabric";
import type { Node } from "@revoada/workload/internal/objects";
import { quoted } from "./data-names.ts";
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
  /** True if nobody has chosen that it is `excluded`. No backup is then whole. */
  readonly isUnchosen?: boolean | undefined;
  /** The relative paths that its owner leaves out. */
  readonly without?: readonly string[];
  /** Why this backup lacks it. */
  readonly error?: string;
  readonly copy?: { readonly bytes: number; readonly method: string } | undefined;
  /** The copy has no files. */
  readonly isEmpty?: boolean;
}

/** A path of a machine that programs write to, named `NODE:/PATH`. One without a `path` is a share, a CSI volume that has no claim, or the state of a unit. */
export interface PathEntry extends VolumeEntry {
  readonly namespaces: readonly string[];
  /** Who has asked for it, whatever its size. */
  readonly includedBy?: "cluster" | "namespace" | undefined;
  /** The path without links. */
  readonly resolved?: string;
  readonly isFile?: boolean;
  /** The relative paths of the node's own data and of the repository, which no copy has. */
  readonly own?: readonly string[];
  /** True if it is copied while its pods run. */
  readonly isLive?: boolean;
  /** True if it is `excluded` because nothing of an app is there. */
  readonly hasNoData?: boolean;
  /** True if a node with a worker token has sent it. */
  readonly isRestricted?: boolean;
}

export const isPathEntry = (entry: VolumeEntry): entry is PathEntry => "namespaces" in entry;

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
  /** Absent from backups of earlier releases, which had no paths. */
  readonly paths?: readonly PathEntry[] | undefined;
  /** The other data that programs keep outside of claims. */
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
  return {
    file: `${encodeURIComponent(name.replace("/", "_"))}.tar`,
    step: labelOf({ name }),
    bytes: copy?.bytes ?? 0,
  };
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

/** The volumes and the paths. */
export function entriesOf({ volumes, paths = [] }: Pick<Manifest, "volumes" | "paths">): readonly VolumeEntry[] {
  return [...volumes, ...paths];
}

/** Such as `volume shop/data` or `path attic:/srv/photos`. */
export const labelOf = (entry: Pick<VolumeEntry, "name">): string =>
  `${entry.name.includes(":/") ? "path" : "volume"} ${entry.name}`;

/** The files besides the manifest. restic stores no empty input. */
export function partsOf(manifest: Manifest): readonly Part[] {
  const { resourceBytes, blobs } = manifest;
  return [resourcesPart(resourceBytes), contentPart(blobs), ...entriesOf(manifest).map(volumePart)].filter(
    ({ bytes }) => bytes > 0,
  );
}

/** The manifest of a backup that lacks these volumes. */
export function withoutVolumes(manifest: Manifest, names: readonly string[] = []): Manifest {
  const held = entriesOf(manifest).flatMap(({ name, copy }) => (copy === undefined ? [] : name));
  const unknown = names.find((name) => !held.includes(name));
  if (unknown !== undefined) throw new InvalidValueError("skip", unknown, `a volume of the backup: ${held.join(", ")}`);
  const skipped = <Entry extends VolumeEntry>(one: Entry): Entry =>
    names.includes(one.name) ? { ...one, copy: undefined, error: "it was skipped" } : one;
  return { ...manifest, volumes: manifest.volumes.map(skipped), paths: manifest.paths?.map(skipped) };
}

/** How to choose for a gap. */
function choiceAdvice({ name, path }: VolumeEntry): string {
  const flags = path === undefined ? "--exclude" : `--include ${quoted(name)}, or --exclude`;
  return `${path === undefined ? "To go without it" : "To choose"}, run: revoada backup configure ${flags} ${quoted(name)}`;
}

/** What a backup should hold and does not. */
export function gapsOf(manifest: Manifest): readonly string[] {
  const { lostBlobs } = manifest;
  const blobs = `${lostBlobs.length} blobs of images and files that no node could provide, such as ${lostBlobs[0]}`;
  return [
    ...entriesOf(manifest).flatMap((one) => (one.error === undefined ? [] : `${labelOf(one)}: ${one.error}`)),
    ...(lostBlobs.length === 0 ? [] : [blobs]),
    ...entriesOf(manifest).flatMap((one) =>
      one.isUnchosen ? `${labelOf(one)}: ${one.excluded}. ${choiceAdvice(one)}` : [],
    ),
  ];
}

/** True if it has gaps, and each waits for an owner's choice: nothing has failed. */
export function lacksOnlyChoices(manifest: Manifest): boolean {
  const unchosen = entriesOf(manifest).filter(({ isUnchosen }) => isUnchosen);
  return unchosen.length > 0 && unchosen.length === gapsOf(manifest).length;
}

export const unsoundNote = (entry: VolumeEntry): string =>
  `warning: ${labelOf(entry)} was not frozen; only files at rest, such as a dump, are sound`;

export function reportOf(summary: BackupSummary, manifest: Manifest, notes: readonly string[] = []): BackupReport {
  const { blobs } = manifest;
  const volumes = entriesOf(manifest);
  return {
    ...summary,
    blobs: blobs.length,
    volumes: volumes.flatMap((one) => {
      const { name, node = "", copy } = one;
      return copy === undefined ? [] : { name, node, ...copy, ...(isPathEntry(one) && { namespaces: one.namespaces }) };
    }),
    notes: [
      ...volumes.flatMap((one) =>
        one.excluded && !one.isUnchosen ? `not included: ${labelOf(one)}: ${one.excluded}` : [],
      ),
      ...volumes.flatMap(({ name, copy, without = [] }) =>
        copy === undefined ? [] : without.map((path) => `not included: ${name}/${path}, which its owner leaves out`),
      ),
      ...(manifest.omitted ?? []).map((text) => `not included: ${text}`),
      ...volumes.flatMap(({ name, copy, isEmpty }) => (copy && isEmpty ? `the copy of ${name} has no files` : [])),
      ...gapsOf(manifest).map((gap) => `missing: ${gap}`),
      ...volumes.filter(isUnsound).map(unsoundNote),
      ...notes,
    ],
  };
}
