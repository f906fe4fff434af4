/** An export as the source of a project's first data. */
import { join, posix, resolve } from "node:path";
import { isWithin } from "../../../storage/mounts.ts";
import type { ClaimedVolume, DataImport, Translation } from "../../../types.ts";
import { type Caller, warn } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import { type ExportedVolume, type ExportManifest, readManifest } from "./export-manifest.ts";
import { anonymousVolume, awaitsData, type DataSource, ignoringFlags, importInto } from "./source.ts";

function locationOf(
  directory: string,
  { path, entry }: ExportedVolume,
): Pick<DataImport, "source" | "origin" | "archiveEntry"> {
  return {
    source: join(directory, path),
    origin: `the export ${directory}`,
    ...(entry !== undefined && { archiveEntry: entry }),
  };
}

/** A bind mount inside another is exported with that. */
function partsOf(whole: ExportedVolume, volumes: readonly ClaimedVolume[]): readonly ExportedVolume[] {
  const inside = volumes.filter(({ kind, volume }) => kind === "bind" && isWithin(volume, whole.volume));
  const outermost = inside.filter(
    (one) => !inside.some((other) => other !== one && isWithin(one.volume, other.volume)),
  );
  return outermost.map(({ volume }) => {
    const below = posix.relative(whole.volume, volume);
    const { path, entry } = whole;
    return entry === undefined
      ? { volume, path: posix.join(path, below) }
      : { volume, path, entry: posix.join(entry, below) };
  });
}

function importsOf(
  caller: Caller,
  directory: string,
  { volumes: exported, time }: ExportManifest,
  importedMs: number | undefined,
  { volumes = [], imports }: Translation,
): readonly DataImport[] {
  const all = new Map(imports.map((one) => [one.volume, one]));
  const taken: ClaimedVolume[] = [];
  for (const whole of exported) {
    const parts = partsOf(whole, volumes);
    for (const part of parts.length > 0 ? parts : [whole]) {
      const copy = all.get(part.volume);
      const volume = anonymousVolume(volumes, part.volume);
      if (copy?.isCopy) all.set(part.volume, { ...copy, ...locationOf(directory, part) });
      else if (volume === undefined || volume.subPath === "")
        warn(
          caller,
          `${part.volume} of the export is not imported: this up has no such volume in the project's claims`,
        );
      else if (awaitsData(volume)) all.set(part.volume, { ...importInto(volume, ""), ...locationOf(directory, part) });
      else if (!volume.isNew && !volume.startsEmpty) taken.push(volume);
    }
  }
  if (taken.length === 0) return [...all.values()];
  const names = taken.map(({ volume }) => volume).join(", ");
  const remedy = `To keep it, leave out --from, or add: ${ignoringFlags(taken)}. To delete it, first run: revoada compose down --purge`;
  const finding = `the cluster has data for ${names}, which an import never replaces. ${remedy}`;
  // After an import, this may be the same command again.
  if (importedMs === undefined || importedMs < Date.parse(time)) throw refusal(finding);
  warn(caller, finding);
  return [...all.values()];
}

/** Rejects with `COMPOSE_REFUSED` unless `path` has a complete export. */
export async function openExport(caller: Caller, path: string, importedMs: number | undefined): Promise<DataSource> {
  const directory = resolve(caller.workingDirectory, path);
  const manifest = await readManifest(directory);
  return {
    provided: manifest.volumes.map(({ volume }) => volume),
    access: manifest.access,
    importsFor: async (translation) => importsOf(caller, directory, manifest, importedMs, translation),
  };
}
