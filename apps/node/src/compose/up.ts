import { type DeploymentPlan, type DeployOptions, planDeployment } from "@revoada/compose/deploy";
import type { Invocation } from "../cli/command.ts";
import { parseDuration, show } from "../cli/commands/common.ts";
import type { CliIo } from "../cli/io.ts";
import { renderTable } from "../cli/output.ts";
import { flagsOf } from "./flags.ts";
import { note } from "./messages.ts";
import { findProgram, nameOf, withTarget } from "./open-project.ts";

function optionsOf(invocation: Invocation): DeployOptions {
  // Compose takes a number of seconds.
  const timeout = invocation.value("wait-timeout")?.replace(/^\d+$/, "$&s");
  return {
    flags: flagsOf(invocation),
    from: invocation.value("from"),
    pull: invocation.value("pull") === "always" ? "always" : "missing",
    recreate: invocation.has("force-recreate") ? "always" : "changed",
    removesOrphans: invocation.has("remove-orphans"),
    timeoutMs: timeout === undefined ? undefined : parseDuration(timeout, "--wait-timeout"),
    skipsHostCheck: invocation.has("skip-host-check"),
  };
}

function showPlan(invocation: Invocation, { changes }: DeploymentPlan): void {
  const rows = changes.map(({ subject, action }) => [subject, action]);
  show(invocation, { changes }, (paint) => renderTable(["SUBJECT", "ACTION"], rows, paint));
  note(invocation.io, "dry run: nothing was changed, and no image was pulled");
}

async function deploy(io: CliIo, name: string, plan: DeploymentPlan): Promise<void> {
  const { isUp, ports, urls, failure } = await plan.deploy().catch((error: unknown) => {
    if (!io.signal.aborted) throw error;
    note(io, "interrupted. What has started keeps running; to finish, repeat this command");
    throw io.signal.reason;
  });
  io.stdout.write([`${name} ${isUp ? "is up" : "has started"}`, ...ports, ...urls, ""].join("\n"));
  if (failure !== undefined) throw failure;
}

/** `revoada compose up`. */
export async function up(invocation: Invocation): Promise<void> {
  const options = optionsOf(invocation);
  const program = await findProgram(invocation);
  const project = await program.project();
  const name = nameOf(project);
  await withTarget(invocation, name, async (target) => {
    note(invocation.io, `project ${name} at ${target.client.origin}`);
    const plan = await planDeployment(target, program, project, options);
    if (invocation.has("dry-run")) showPlan(invocation, plan);
    else await deploy(invocation.io, name, plan);
  });
}
