import { exportProject, type ExportResult } from "@revoada/compose/internal/deploy";
import { shellWord } from "@revoada/utils";
import type { Invocation } from "../cli/command.ts";
import { counted, oneLine } from "../cli/output.ts";
import { withProject } from "./open-project.ts";

function linesOf(result: ExportResult): readonly string[] {
  const { directory, script, manifest, hasArchives, hasRestarted, stopped } = result;
  const { project, time, volumes, leftOut } = manifest;
  const form = hasArchives ? ", in tar archives that keep the owners" : "";
  return [
    `${project} is exported to ${directory}: ${counted(volumes.length, "volume")} as of ${time}${form}`,
    ...leftOut.map(({ volume, why }) => `left out: ${volume}, because ${why}`),
    ...(hasRestarted
      ? ["The app was started again, so the export lacks later writes. To move it, first run: revoada compose stop"]
      : []),
    ...(stopped.length > 0
      ? [`Still stopped: ${stopped.join(", ")}. To start them here, run: revoada compose start`]
      : []),
    `To run it under Docker, in the project's directory: sudo sh ${shellWord(script)} && docker compose up -d`,
    `To run it in another cluster, in the project's directory: revoada compose up --from ${shellWord(directory)}`,
  ];
}

/** `revoada compose export`. */
export async function exportData(invocation: Invocation): Promise<void> {
  const [directory = ""] = invocation.arguments;
  const result = await withProject(invocation, (target, local) => exportProject(target, { directory, local }));
  for (const line of linesOf(result)) invocation.io.stdout.write(`${oneLine(line)}\n`);
  if (result.failure !== undefined) throw result.failure;
}
