import {
  planRollback,
  type ProjectTarget,
  readHistory,
  type RollbackOptions,
  type RollbackPlan,
} from "@revoada/compose/deploy";
import { lossOfClaim } from "@revoada/compose/internal/deploy";
import type { Invocation } from "../cli/command.ts";
import { confirmLoss } from "../cli/losses.ts";
import { oneLine } from "../cli/output.ts";
import { waitTimeoutOf } from "./life-flags.ts";
import { note } from "./messages.ts";
import { withProject } from "./open-project.ts";

function optionsOf(invocation: Invocation): RollbackOptions {
  return {
    to: invocation.value("to"),
    undo: invocation.has("undo"),
    again: invocation.has("again"),
    timeoutMs: waitTimeoutOf(invocation),
    skipsHostCheck: invocation.has("skip-host-check"),
  };
}

function planText({ summary, changes }: RollbackPlan): string {
  const lines = [
    ...summary.map(oneLine),
    ...changes.map(({ subject, action }) => `  ${oneLine(`${subject}: ${action}`)}`),
  ];
  return `${lines.join("\n")}\n`;
}

async function ask(invocation: Invocation, target: ProjectTarget, { to }: RollbackPlan): Promise<void> {
  const { claim } = await readHistory(target);
  const losses = [
    { what: "the present services and settings" },
    ...(claim === undefined ? [] : [await lossOfClaim(target, claim)]),
  ];
  await confirmLoss(invocation, { heading: "this sets aside", losses }, `Roll ${target.name} back to point ${to}?`);
}

/** `revoada compose rollback`. */
export async function rollback(invocation: Invocation): Promise<void> {
  const { io } = invocation;
  const options = optionsOf(invocation);
  const isDry = invocation.has("dry-run");
  await withProject(invocation, async (target) => {
    note(io, `project ${target.name} at ${target.client.origin}`);
    const plan = await planRollback(target, options);
    (isDry ? io.stdout : io.stderr).write(planText(plan));
    if (isDry) return note(io, "dry run: nothing was changed");
    if (plan.isNew) await ask(invocation, target, plan);
    const { isUp, ports, urls } = await plan.run().catch((error: unknown) => {
      if (!io.signal.aborted) throw error;
      note(io, "interrupted. To finish, repeat this command");
      throw io.signal.reason;
    });
    const { to, changedSince = [] } = plan;
    const rest = changedSince.length === 0 ? "" : `, except for ${changedSince.join(", ")}`;
    const state = `${isUp ? "is up" : "is back"} as of point ${to}${rest}`;
    io.stdout.write([`${target.name} ${state}`, ...ports, ...urls, ""].join("\n"));
  });
}
