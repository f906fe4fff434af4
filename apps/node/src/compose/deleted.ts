/** `revoada compose undelete` and `discard`. */
import { type ProjectTarget, undeleteVolumes } from "@revoada/compose/deploy";
import { namespaceOf } from "@revoada/compose/internal";
import { type Deletion, discardDeleted } from "@revoada/compose/internal/deploy";
import { formatPointTime } from "@revoada/workload/internal/objects";
import type { Invocation } from "../cli/command.ts";
import { confirmLoss } from "../cli/losses.ts";
import { oneLine } from "../cli/output.ts";
import { withProject } from "./open-project.ts";

export const keptForAWeek = "the volumes can be had back for a week";

const pointsNote = "Points of the history keep their room until they expire: see revoada df";

/** The commands that undo a deletion, or make it final. */
export function waysOn({ name }: ProjectTarget, { id, expiresMs }: Deletion): readonly string[] {
  const command = `revoada compose -p ${namespaceOf(name)}`;
  return [
    `To get them back until ${formatPointTime(expiresMs)}, run: ${command} undelete ${id}`,
    `To delete them for good now, run: ${command} discard ${id}`,
  ];
}

export async function undelete(invocation: Invocation): Promise<void> {
  const lines = await withProject(invocation, async (target) => {
    const { volumes, displaced } = await undeleteVolumes(target, {
      id: invocation.arguments[0],
      confirm: (losses) =>
        confirmLoss(invocation, { heading: "this deletes", losses, notes: [keptForAWeek] }, "Replace them?"),
    });
    return [
      ...(displaced === undefined
        ? []
        : [`Deleted: the later files of ${displaced.volumes.join(", ")}`, ...waysOn(target, displaced)]),
      `brought back ${volumes.join(", ")}. To start the services, run in the project's directory: revoada compose up`,
    ];
  });
  invocation.io.stdout.write(lines.map((line) => `${oneLine(line)}\n`).join(""));
}

export async function discard(invocation: Invocation): Promise<void> {
  const ids = await withProject(invocation, (target) =>
    discardDeleted(target, {
      id: invocation.arguments[0],
      confirm: (losses) => confirmLoss(invocation, { heading: "this deletes for good", losses }, "Delete?"),
    }),
  );
  invocation.io.stdout.write(
    ids.length === 0 ? "no deleted volume takes room\n" : `discarded ${oneLine(ids.join(", "))}\n${pointsNote}\n`,
  );
}
