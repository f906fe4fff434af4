import { fromStored } from "../../pod/schedule.ts";
import { needsOf, translate } from "../../translate.ts";
import type { ComposeProject, Flags, LocalPath, TranslateOptions, Translation } from "../../types.ts";
import { type Caller, warn } from "../api/caller.ts";
import type { ComposeProgram } from "./compose-program.ts";
import { readLocalPath } from "./local-files.ts";

/** Reads what the project needs of this machine, translates it, and reports the warnings. Rejects with a `ComposeRefusedError`. */
export async function translateProject(
  caller: Caller,
  program: ComposeProgram,
  project: ComposeProject,
  {
    flags = {},
    ...facts
  }: Omit<TranslateOptions, "files" | "variables" | "flags"> & { readonly flags?: Flags | undefined },
): Promise<Translation> {
  const needs = needsOf(project);
  const files = new Map<string, LocalPath>();
  for (const path of needs.paths) files.set(path, await readLocalPath(path));
  const variables = await program.variables(needs.variables, project.directory);
  const translation = translate(project, { files, variables, flags, updatesFollowed: true, ...facts });
  for (const { path, message } of translation.warnings) warn(caller, `${path}: ${message}`);
  return translation;
}

/** With each CronJob in the shape in which a deployment handles it. */
export function withScheduledJobs(translation: Translation): Translation {
  return { ...translation, objects: translation.objects.map(fromStored) };
}
