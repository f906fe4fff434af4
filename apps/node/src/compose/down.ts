import { type ProjectTarget, removeFromProject } from "@revoada/compose/deploy";
import { namespaceOf } from "@revoada/compose/internal";
import { type DownOptions, isCopyOfProject, type Removal, takeDown } from "@revoada/compose/internal/deploy";
import type { Invocation } from "../cli/command.ts";
import { confirmLoss } from "../cli/losses.ts";
import { oneLine } from "../cli/output.ts";
import { CliValueError } from "../errors.ts";
import { keptForAWeek, waysOn } from "./deleted.ts";
import { graceSecondsOf } from "./life-flags.ts";
import { withProject } from "./open-project.ts";

const noProject = ({ name, client }: ProjectTarget): string =>
  `there is no project ${namespaceOf(name)} at ${client.origin}`;

async function purge(invocation: Invocation, target: ProjectTarget, options: DownOptions): Promise<readonly string[]> {
  const name = namespaceOf(target.name);
  const heading = `this deletes all data of ${name} at ${target.client.origin} for good, also that of mounts such as ./data`;
  const exists = await takeDown(target, {
    ...options,
    confirmDeletion: (_what, losses) => confirmLoss(invocation, { heading, losses }, `Delete all data of ${name}?`),
  });
  return [exists ? `${name} is down. Its data and settings are deleted` : noProject(target)];
}

function describe(
  target: ProjectTarget,
  { services, deletion, kept }: Removal,
  deletesVolumes: boolean,
): readonly string[] {
  const done = services.length > 0 ? `removed ${services.join(", ")}` : `${namespaceOf(target.name)} is down`;
  if (!deletesVolumes) return [`${done}. ${services.length > 0 ? "The" : "Its"} data and settings are kept`];
  return [
    `${done}. ${deletion === undefined ? "No volume had files to delete" : `Deleted: ${deletion.volumes.join(", ")}`}`,
    `Kept: ${[...kept.map(({ volume, why }) => `${volume} (${why})`), "the settings"].join(", ")}`,
    ...(deletion === undefined ? [] : waysOn(target, deletion)),
  ];
}

/** `revoada compose down`. */
export async function down(invocation: Invocation): Promise<void> {
  const services = invocation.arguments;
  const deletesVolumes = invocation.has("volumes");
  if (services.length > 0 && invocation.has("purge"))
    throw new CliValueError(
      "--purge deletes the whole project, so it takes no service. For their volumes, use --volumes",
    );
  const given = { graceSeconds: graceSecondsOf(invocation), skipsSnapshot: invocation.has("skip-snapshot") };
  const lines = await withProject(invocation, async (target, local) => {
    // A copy cannot be started again, so nothing that it kept could be used.
    const endsCopy = deletesVolumes && services.length === 0 && (await isCopyOfProject(target));
    if (endsCopy || invocation.has("purge")) return purge(invocation, target, { ...given, local });
    const heading = `this deletes from ${namespaceOf(target.name)} at ${target.client.origin}`;
    const notes = deletesVolumes ? [keptForAWeek] : [];
    const removal = await removeFromProject(target, {
      ...given,
      local,
      services,
      deletesVolumes,
      confirm: (losses) => confirmLoss(invocation, { heading, losses, notes }, "Delete?"),
    });
    return removal.exists ? describe(target, removal, deletesVolumes) : [noProject(target)];
  });
  invocation.io.stdout.write(lines.map((line) => `${oneLine(line)}\n`).join(""));
}
