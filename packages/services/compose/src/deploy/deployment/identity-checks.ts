/** The checks of an `up` that keep each volume with its data. */
import type { KubernetesObject } from "@revoada/workload/objects";
import { parseRecord } from "../../record.ts";
import { volumeKey } from "../../settings.ts";
import type { ComposeProject, Translation } from "../../types.ts";
import { note } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { isRecordObject } from "../cluster/project-record.ts";
import { checkEarlierProjects, type PendingRecord } from "../data/identity/earlier-projects.ts";
import { warnOfLocalEdits } from "../data/identity/local-directories.ts";
import { findDirectoryMismatch } from "../data/identity/own-directory.ts";
import type { ComposeProgram } from "../local/compose-program.ts";
import { configOf } from "../local/config.ts";
import { originOf, whereIs } from "../local/origin.ts";
import type { DeployOptions } from "./options.ts";

/** Rejects with `COMPOSE_REFUSED` if the cluster's project of this name may belong to other files. */
export async function checkOwnDirectory(
  stored: KubernetesObject | undefined,
  project: ComposeProject,
  { isNamed }: Pick<ComposeProgram, "isNamed">,
  { adopts }: DeployOptions,
): Promise<void> {
  if (stored === undefined || adopts) return;
  const doubt = await findDirectoryMismatch(stored, project, isNamed ? "named" : "identical");
  const remedy =
    "For a separate project, choose a name with -p. To update that one from here, with its data, pass --adopt";
  if (doubt !== undefined) throw refusal(`the cluster's project ${configOf(project).name} ${doubt}. ${remedy}`);
}

/** The recorded services that are still in the file, although `project` lacks them. */
export async function inactiveServices(
  program: Pick<ComposeProgram, "allServices">,
  project: ComposeProject,
  stored: KubernetesObject | undefined,
): Promise<readonly string[]> {
  if (stored === undefined) return [];
  const { services = {} } = configOf(project);
  const recorded = [...parseRecord(stored).services.keys()];
  // An earlier release has not recorded them.
  if (recorded.length > 0 && recorded.every((name) => name in services)) return [];
  return (await program.allServices()).filter((name) => !(name in services));
}

/** Rejects with `COMPOSE_REFUSED` if a new project or volume may have its data elsewhere. Warns of local edits. */
export async function checkLocalData(
  api: ProjectApi,
  project: ComposeProject,
  { objects, imports }: Translation,
  {
    record: stored,
    claims,
    wasRolledBack,
  }: Pick<PendingRecord, "claims" | "wasRolledBack"> & { readonly record: PendingRecord["stored"] },
  { flags = {}, from }: DeployOptions,
): Promise<void> {
  const abandoned = flags.abandon?.map(volumeKey) ?? [];
  for (const record of objects.filter(isRecordObject)) {
    // Whoever names an export has chosen the data.
    if (!flags.fresh && from === undefined)
      await checkEarlierProjects(api, { project, stored, record, imports, claims, abandoned, wasRolledBack });
    if (stored === undefined) continue;
    const origin = originOf(stored);
    if (origin.directory !== undefined && origin.directory !== project.directory)
      note(api.caller, `the last up came from ${whereIs(origin)}; the project keeps its name, data and settings`);
    await warnOfLocalEdits(api.caller, project, origin.id, record);
  }
}
