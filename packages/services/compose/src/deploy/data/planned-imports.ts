/** Chooses where an `up` takes the first data of new volumes from. */
import { stat } from "node:fs/promises";
import { ignore } from "@revoada/utils";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { ClaimedVolume, ComposeProject, DataImport, Translation } from "../../types.ts";
import type { Caller } from "../caller.ts";
import { type ClusterState, openDocker } from "../docker/docker-source.ts";
import { openExport } from "../export/export-source.ts";
import { configOf } from "../local/config.ts";
import { inspectData, type LocalData } from "../local/local-data.ts";
import { markTimeMs, readMark } from "../local/marks.ts";
import { isRunning } from "../service-state.ts";
import type { DeployOptions } from "../up/options.ts";
import type { Running } from "../workloads.ts";
import { type DataSource, importInto } from "./source.ts";
import { importedMsOf } from "./transfer-notes.ts";

interface Cluster {
  readonly record: KubernetesObject | undefined;
  readonly claims: readonly KubernetesObject[];
  readonly running: readonly Running[];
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

/** Only a bind mount can be a single file. */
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
