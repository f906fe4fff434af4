import { namespaceOf } from "@revoada/compose";
import { takeDown } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import type { Invocation } from "../cli/command.ts";
import { confirm } from "../cli/losses.ts";
import { graceSecondsOf } from "./life-flags.ts";
import { remove } from "./life.ts";
import { withProject } from "./open-project.ts";

async function askToDelete(invocation: Invocation, what: string): Promise<void> {
  const { terminal, stderr } = invocation.io;
  if (!invocation.has("yes") && (terminal === undefined || !stderr.isTerminal))
    throw new FabricError("NODE_NOT_CONFIRMED", `nothing was changed. To delete ${what} without a terminal, add --yes`);
  await confirm(invocation, `Delete ${what}?`);
}

/** `revoada compose down`. */
export async function down(invocation: Invocation): Promise<void> {
  if (invocation.arguments.length > 0) return remove(invocation);
  const graceSeconds = graceSecondsOf(invocation);
  const skipsSnapshot = invocation.has("skip-snapshot");
  const deletes = invocation.has("volumes");
  const confirmDeletion = deletes ? (what: string) => askToDelete(invocation, what) : undefined;
  const result = await withProject(invocation, async (target, local) => {
    const name = namespaceOf(target.name);
    if (!(await takeDown(target, { local, confirmDeletion, graceSeconds, skipsSnapshot })))
      return `there is no project ${name} at ${target.client.origin}`;
    return `${name} is down. Its data and settings are ${deletes ? "deleted" : "kept"}`;
  });
  invocation.io.stdout.write(`${result}\n`);
}
