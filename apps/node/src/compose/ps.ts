import { listContainers } from "@revoada/compose/deploy";
import type { Invocation } from "../cli/command.ts";
import { show } from "../cli/commands/common.ts";
import { ageOf, renderTable } from "../cli/output.ts";
import { warn } from "./messages.ts";
import { withProject } from "./open-project.ts";

const headings = ["SERVICE", "IMAGE", "NODE", "RESTARTS", "AGE", "STATUS", "PORTS"];

/** `revoada compose ps`. */
export async function ps(invocation: Invocation): Promise<void> {
  const { containers, urls, warnings } = await withProject(invocation, (target) =>
    listContainers(target, invocation.arguments),
  );
  const rows = containers.map(({ service, image, node, restarts, created, status, ports }) => [
    service,
    image.replace(/(@sha256:.{12}).*/, "$1"),
    node ?? "",
    String(restarts),
    ageOf(created, Date.now()),
    status,
    ports.join(", "),
  ]);
  show(invocation, { containers, urls }, (paint) => renderTable(headings, rows, paint) + [...urls, ""].join("\n"));
  if (invocation.value("output") === undefined) for (const text of warnings) warn(invocation.io, text);
}
