import { pullProject } from "@revoada/compose/internal/deploy";
import type { Invocation } from "../cli/command.ts";
import { findProgram, nameOf, withTarget } from "./open-project.ts";

/** `revoada compose pull`. */
export async function pull(invocation: Invocation): Promise<void> {
  const program = await findProgram(invocation);
  const project = await program.project();
  await withTarget(invocation, nameOf(project), (target) =>
    pullProject(target, program, project, {
      services: invocation.arguments,
      includesDependencies: invocation.has("include-deps"),
      policy: invocation.value("policy") === "missing" ? "missing" : "always",
      skipsBuildable: invocation.has("ignore-buildable"),
      ignoresFailures: invocation.has("ignore-pull-failures"),
    }),
  );
}
