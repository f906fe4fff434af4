import {
  type ClusterFacts,
  type ComposeProject,
  ComposeRefusedError,
  type Flags,
  type LocalPath,
  needsOf,
  translate,
  type Translation,
} from "@revoada/compose";
import { FabricError } from "@revoada/fabric";
import { toPlain } from "@revoada/host/client";
import type { Invocation } from "../cli/command.ts";
import { outputOf } from "../cli/commands/common.ts";
import { counted, renderValue } from "../cli/output.ts";
import { ComposeProgram } from "./compose-program.ts";
import { readLocalPath } from "./local-files.ts";
import { note, warn } from "./messages.ts";

function flagsOf(invocation: Invocation): Flags {
  const list = (name: string) => (invocation.has(name) ? invocation.values(name) : undefined);
  return {
    host: list("host"),
    check: list("check"),
    size: invocation.value("size"),
    maxLoss: invocation.value("max-loss"),
    storageClass: invocation.value("storage-class"),
    pullSecret: invocation.value("pull-secret"),
    address: invocation.value("address"),
    node: list("node"),
    volume: list("volume"),
    abandon: list("abandon"),
  };
}

/** Reads what the project needs of this machine, translates it, and prints the warnings and refusals. */
export async function translateProject(
  invocation: Invocation,
  program: ComposeProgram,
  project: ComposeProject,
  cluster?: ClusterFacts,
): Promise<Translation> {
  const { io } = invocation;
  try {
    const needs = needsOf(project);
    const files = new Map<string, LocalPath>();
    for (const path of needs.paths) files.set(path, await readLocalPath(path));
    const variables = await program.variables(needs.variables, project.directory);
    const translation = translate(project, { files, variables, flags: flagsOf(invocation), cluster });
    for (const { path, message } of translation.warnings) warn(io, `${path}: ${message}`);
    return translation;
  } catch (error) {
    if (!(error instanceof ComposeRefusedError) || outputOf(invocation) === "json") throw error;
    for (const { path, message } of error.warnings) warn(io, `${path}: ${message}`);
    for (const { path, message } of error.problems) note(io, `refused: ${path}: ${message}`);
    const message = `the project has ${counted(error.problems.length, "problem")}; nothing was changed`;
    throw new FabricError(error.code, message, { cause: error });
  }
}

/** `revoada compose convert`. */
export async function convert(invocation: Invocation): Promise<void> {
  const { io } = invocation;
  const program = await ComposeProgram.find(invocation);
  const { objects, imports } = await translateProject(invocation, program, await program.project());
  for (const { volume } of imports)
    warn(io, `${volume} holds data that these objects lack. Only revoada compose up imports it`);
  if (outputOf(invocation) === "json")
    io.stdout.write(renderValue(toPlain({ apiVersion: "v1", kind: "List", items: objects }), "json"));
  else io.stdout.write(objects.map((object) => renderValue(toPlain(object), "yaml")).join("---\n"));
}
