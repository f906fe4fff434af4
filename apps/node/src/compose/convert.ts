import { translateProject } from "@revoada/compose/internal/deploy";
import { toPlain } from "@revoada/utils";
import type { Invocation } from "../cli/command.ts";
import { outputOf } from "../cli/commands/common.ts";
import { renderValue } from "../cli/output.ts";
import { flagsOf } from "./flags.ts";
import { callerOf, explainRefusal, warn } from "./messages.ts";
import { findProgram } from "./open-project.ts";
import { withAccessFlags } from "./passwords.ts";

/** `revoada compose convert`. */
export async function convert(invocation: Invocation): Promise<void> {
  const { io } = invocation;
  const program = await findProgram(invocation);
  const flags = await withAccessFlags(invocation, flagsOf(invocation));
  const translation = translateProject(callerOf(io), program, await program.project(), { flags });
  const { objects, imports } = await translation.catch((error: unknown) => explainRefusal(invocation, error));
  for (const { volume } of imports)
    warn(io, `${volume} holds data that these objects lack. Only revoada compose up imports it`);
  if (outputOf(invocation) === "json")
    io.stdout.write(renderValue(toPlain({ apiVersion: "v1", kind: "List", items: objects }), "json"));
  else io.stdout.write(objects.map((object) => renderValue(toPlain(object), "yaml")).join("---\n"));
}
