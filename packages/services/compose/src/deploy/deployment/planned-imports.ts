/** Chooses where an `up` takes the first data of new volumes from. */
import { stat } from "node:fs/promises";
import { ignore } from "@revoada/utils";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { ClaimedVolume, ComposeProject, DataImport, Translation } from "../../types.ts";
import type { Caller } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { isRunning, needsStart } from "../cluster/service-state.ts";
import { belongsTo, type LiveWorkload, mountsPath, serviceOf } from "../cluster/workloads.ts";
import { type ClusterState, openDocker } from "../data/import/docker-source.ts";
import { openExport } from "../data/import/export-source.ts";
import { type DataSource, importInto } from "../data/import/source.ts";
import { importedMsOf } from "../data/record-annotations.ts";
import { configOf } from "../local/config.ts";
import { inspectData, type LocalData } from "../local/local-data.ts";
import { markTimeMs, readMark } from "../local/marks.ts";
import type { DeployOptions } from "./options.ts";

interface Cluster {
  readonly record: KubernetesObject | undefined;
  readonly claims: readonly KubernetesObject[];
  readonly running: readonly LiveWorkload[];
  /** A rollback may have set an import aside, which the marks of the directory still speak of. */
  readonly wasRolledBack?: boolean;
}

/** What the mark of the project's directory says. The last `up` that changed the project's volumes has written it. */
async function deployedFrom(project: ComposeProject): Promise<ClusterState["deployed"]> {
  const entries = (await readMark(project.directory)).projects.filter((one) => one.project === configOf(project).name);
  if (entries.length === 0) return undefined;
  return { volumes: entries.flatMap(({ volumes }) => volumes), timeMs: await markTimeMs(project.directory) };
}

/** The export in `from`, or else the user's Docker. */
export async function openSource(
  caller: Caller,
  project: ComposeProject,
  { record, claims, running, wasRolledBack }: Cluster,
  { from, flags }: DeployOptions,
): Promise<DataSource> {
  const importedMs = importedMsOf(record, claims);
  if (from !== undefined) return openExport(caller, from, importedMs);
  return openDocker(caller, project, {
    importedMs,
    isRunning: running.some(({ pods }) => pods.some(isRunning)),
    deployed: flags?.fresh || wasRolledBack ? undefined : await deployedFrom(project),
  });
}

/** Plans the import that the setting `from` asks for. A file is a tar archive, except that a bind mount can be a single file. */
async function importFromSetting(volume: ClaimedVolume, path: string): Promise<DataImport> {
  const isFile = (await stat(path).catch(ignore("inspectData says why")))?.isFile() === true;
  const isArchive = isFile && (volume.kind !== "bind" || path.endsWith(".tar"));
  return { ...importInto(volume, path), origin: path, ...(isArchive && { archiveEntry: "." }) };
}

/** Rejects with `COMPOSE_REFUSED` if there is data that could not be imported. */
export async function planImports(
  caller: Caller,
  source: DataSource,
  translation: Translation,
): Promise<readonly LocalData[]> {
  const imports = [...(await source.importsFor(translation))];
  for (const volume of translation.volumes ?? [])
    if (volume.isNew && volume.from !== undefined) imports.push(await importFromSetting(volume, volume.from));
  return Promise.all(imports.map((one) => inspectData(caller, one)));
}

/**
 * Throws `COMPOSE_REFUSED` if a writable file gets a new copy while a service that the command leaves alone runs on the
 * earlier one. No later `up` would look at what it writes there.
 */
export function checkReplacedCopies(
  imports: readonly DataImport[],
  running: readonly LiveWorkload[],
  untouched: readonly string[],
): void {
  const spared = running.map(({ workload }) => workload).filter((one) => belongsTo(untouched, one) && !needsStart(one));
  for (const { volume, replaces } of imports) {
    const user = replaces && spared.find(({ spec }) => mountsPath(spec.template.spec, replaces.subPath));
    if (user === undefined) continue;
    const service = serviceOf(user);
    throw refusal(
      `${volume} was edited, and ${service} may still write to its earlier copy. First update every service that mounts it, such as with: revoada compose up ${service}`,
    );
  }
}
