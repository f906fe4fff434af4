/** Writes the record, and tells the local directories which project has their data. */
import { hostname } from "node:os";
import { dirname, relative, resolve } from "node:path";
import { messageOf } from "@revoada/utils";
import type { KubernetesObject } from "@revoada/workload/objects";
import { parseRecord } from "../../../record.ts";
import { isWithin } from "../../../storage/mounts.ts";
import type { ComposeProject } from "../../../types.ts";
import { warn } from "../../api/caller.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { dataVolumesOf, hasState } from "../../cluster/project-record.ts";
import { configOf } from "../../local/config.ts";
import { hasFiles, hasLocalData, marksAbout } from "../../local/marked-paths.ts";
import {
  type DataEntry,
  defaultNameOf,
  inodeOf,
  type Mark,
  nameBeforeRename,
  type ProjectEntry,
  type ProjectIdentity,
  readMark,
  realPathOf,
  updateMark,
} from "../../local/marks.ts";
import { fingerprintOf, originOf, repositoriesOf, withOrigin } from "../../local/origin.ts";
import { homeOf } from "./earlier-projects.ts";

/** What one `up` knows of the project's identity. */
interface Identity {
  /** With the services of the enabled profiles, as other commands will read it. */
  readonly project: ComposeProject;
  /** The record of the last `up`. */
  readonly stored: KubernetesObject | undefined;
}

interface Marking {
  readonly holder: ProjectIdentity;
  /** Without links. */
  readonly directory: string;
  readonly imported: readonly string[];
  readonly failures: string[];
}

/** An entry also replaces that of a project which `down --purge` has ended. */
const isOf = (holder: ProjectIdentity, entry: ProjectIdentity): boolean =>
  entry.id === holder.id || (entry.home === holder.home && entry.project === holder.project);

function withEntry<T>(entries: readonly T[], entry: T, isReplaced: (other: T) => boolean): readonly T[] {
  const index = entries.findIndex(isReplaced);
  return entries.filter((other) => !isReplaced(other)).toSpliced(index < 0 ? entries.length : index, 0, entry);
}

/** The nearest directory outside it that has files. A mark in an empty one would keep PostgreSQL from making a database there. */
async function directoryBeside(path: string, projectDirectory: string): Promise<string> {
  if (isWithin(path, projectDirectory)) return projectDirectory;
  const parent = dirname(path);
  return parent === path || (await hasFiles(parent)) ? parent : directoryBeside(parent, projectDirectory);
}

/** Resolves with whether the mark is inside the directory. */
async function markData(marking: Marking, volume: string, place: string, isIgnored: boolean): Promise<boolean> {
  const { holder, directory } = marking;
  const path = await realPathOf(resolve(directory, volume));
  const earlier = (await marksAbout(path, directory)).find(({ id, subject }) => id === holder.id && subject === path);
  const isImported = marking.imported.includes(volume);
  // Files that appear later were not imported.
  const isStale =
    isImported || earlier === undefined ? !isIgnored && (await hasLocalData(path)) : earlier.importedMs !== undefined;
  const write = (at: string, form: "file" | "directory"): Promise<void> =>
    updateMark(at, form, (mark): Mark => {
      const importedMs = isStale ? ((isImported ? undefined : earlier?.importedMs) ?? Date.now()) : undefined;
      const entry: DataEntry = { ...holder, path: relative(at, path), place, importedMs };
      return {
        ...mark,
        data: withEntry(mark.data, entry, (other) => isOf(holder, other) && other.path === entry.path),
      };
    });
  const isInside = isStale && (await hasFiles(path));
  const at = isInside ? path : await directoryBeside(path, directory);
  try {
    await write(at, isInside && path !== directory ? "file" : "directory");
    return isInside;
  } catch (error) {
    marking.failures.push(messageOf(error));
    await write(directory, "directory").catch((second: unknown) => marking.failures.push(messageOf(second)));
    return false;
  }
}

async function markAllData(marking: Marking, record: KubernetesObject): Promise<ReadonlyMap<string, boolean>> {
  const parsed = parseRecord(record);
  const mounted = new Set(parsed.mounts.values());
  const volumes = dataVolumesOf(parsed).filter((volume) => volume.startsWith(".") && mounted.has(volume));
  const placeOf = (volume: string): string => parsed.places.get(volume) ?? "";
  const isInside = new Map<string, boolean>();
  for (const volume of volumes) {
    if (volumes.some((other) => isWithin(placeOf(volume), placeOf(other)) && placeOf(other) !== placeOf(volume)))
      continue;
    const isIgnored = parsed.flags.get(`volumes.${volume}.content`) === "empty";
    isInside.set(volume, await markData(marking, volume, placeOf(volume), isIgnored));
  }
  return isInside;
}

async function markProject(
  { holder }: Marking,
  project: ComposeProject,
  record: KubernetesObject,
  isInside: ReadonlyMap<string, boolean>,
): Promise<void> {
  const { directory } = project;
  const earlier = (await readMark(directory)).projects.find(({ id }) => id === holder.id);
  const marked = new Set([...(earlier?.marked ?? []), ...isInside.keys()]);
  const entry: ProjectEntry = {
    ...holder,
    directory,
    inode: await inodeOf(directory),
    isDefault: [defaultNameOf(directory), await nameBeforeRename(directory)].includes(holder.project),
    hasState: hasState(parseRecord(record)),
    images: repositoriesOf(project),
    volumes: dataVolumesOf(parseRecord(record)),
    marked: [...marked].filter((volume) => isInside.get(volume) !== false),
  };
  const demoted = (other: ProjectEntry): ProjectEntry =>
    entry.isDefault && other.project !== entry.project ? { ...other, isDefault: false } : other;
  await updateMark(directory, "directory", (mark) => ({
    ...mark,
    projects: withEntry(mark.projects.map(demoted), entry, (other) => isOf(holder, other)),
  }));
}

/** `imported` are the volumes that this `up` has imported. A directory that cannot be marked is no failure. */
export async function writeRecord(
  api: ProjectApi,
  { project, stored }: Identity,
  record: KubernetesObject,
  imported: readonly string[],
): Promise<void> {
  const earlier = stored && originOf(stored);
  const origin = {
    id: earlier?.id ?? "",
    directory: project.directory,
    host: hostname(),
    images: repositoriesOf(project),
    fingerprint: await fingerprintOf(project, record),
    isMarked: earlier?.isMarked === true && earlier.directory === project.directory,
  };
  const { id } = originOf(await api.apply(withOrigin(record, origin)));
  const server = api.client.origin;
  const holder = { id, project: configOf(project).name, server, home: (await homeOf(api)) ?? server };
  const marking: Marking = { holder, directory: await realPathOf(project.directory), imported, failures: [] };
  const isInside = await markAllData(marking, record);
  await markProject(marking, project, record, isInside).catch((error: unknown) =>
    marking.failures.push(messageOf(error)),
  );
  const [failure] = marking.failures;
  const isMarked = failure === undefined;
  if (!isMarked && (stored === undefined || imported.length > 0))
    warn(
      api.caller,
      `cannot mark the local files as this project's, so up may not recognize them once they have moved: ${failure}`,
    );
  if (id !== origin.id || isMarked !== origin.isMarked)
    await api.apply(withOrigin(record, { ...origin, id, isMarked }));
}
