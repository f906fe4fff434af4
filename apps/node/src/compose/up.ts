import {
  type DeploymentPlan,
  type DeployOptions,
  type DeployOutcome,
  deployProject,
  planDeployment,
} from "@revoada/compose/deploy";
import type { Invocation } from "../cli/command.ts";
import { show } from "../cli/commands/common.ts";
import { renderTable } from "../cli/output.ts";
import { CliValueError } from "../errors.ts";
import { flagsOf } from "./flags.ts";
import { selectionOf, waitTimeoutOf } from "./life-flags.ts";
import { note } from "./messages.ts";
import { findProgram, nameOf, withTarget } from "./open-project.ts";
import { withAccessFlags } from "./passwords.ts";

async function optionsOf(invocation: Invocation): Promise<DeployOptions> {
  if (invocation.value("pull") === "never")
    throw new CliValueError(
      "--pull never: nodes also pull at a failover. Give the services pull_policy: never instead",
    );
  return {
    flags: await withAccessFlags(invocation, flagsOf(invocation)),
    from: invocation.value("from"),
    pull: invocation.value("pull") === "always" ? "always" : "missing",
    ...selectionOf(invocation),
    adopts: invocation.has("adopt"),
    removesOrphans: invocation.has("remove-orphans"),
    timeoutMs: waitTimeoutOf(invocation),
    skipsSnapshot: invocation.has("skip-snapshot"),
    skipsHostCheck: invocation.has("skip-host-check"),
  };
}

function showPlan(invocation: Invocation, { changes }: DeploymentPlan): void {
  const rows = changes.map(({ subject, action }) => [subject, action]);
  show(invocation, { changes }, (paint) => renderTable(["SUBJECT", "ACTION"], rows, paint));
  note(invocation.io, "dry run: nothing was changed, and no image was pulled");
}

async function deploy(invocation: Invocation, name: string, deploying: Promise<DeployOutcome>): Promise<void> {
  const { io } = invocation;
  const { isUp, ports, urls, failure } = await deploying.catch((error: unknown) => {
    if (!io.signal.aborted) throw error;
    note(io, "interrupted. What has started keeps running; to finish, repeat this command");
    throw io.signal.reason;
  });
  const state = invocation.has("no-start") ? "is created" : "has started";
  io.stdout.write([`${name} ${isUp ? "is up" : state}`, ...ports, ...urls, ""].join("\n"));
  if (failure !== undefined) throw failure;
}

/** `revoada compose up`. */
export async function up(invocation: Invocation): Promise<void> {
  const options = await optionsOf(invocation);
  const program = await findProgram(invocation);
  const project = await program.project();
  const name = nameOf(project);
  await withTarget(invocation, name, async (target) => {
    note(invocation.io, `project ${name} at ${target.client.origin}`);
    if (invocation.has("dry-run")) showPlan(invocation, await planDeployment(target, program, project, options));
    else await deploy(invocation, name, deployProject(target, program, project, options));
  });
}
