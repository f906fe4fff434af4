import { type ContainerSummary, listContainers } from "@revoada/compose/internal/deploy";
import type { Invocation } from "../cli/command.ts";
import { show } from "../cli/commands/common.ts";
import { ageOf, renderTable } from "../cli/output.ts";
import { filterOf } from "./flags.ts";
import { warn } from "./messages.ts";
import { withProject } from "./open-project.ts";

const headings = ["SERVICE", "IMAGE", "NODE", "RESTARTS", "AGE", "STATUS", "PORTS"];
/** A status can be several sentences. */
const maxWidths = { STATUS: 40 };

/** The fields of Compose's `ps --format json` that have a meaning here. */
function asCompose(project: string, container: ContainerSummary): string {
  const { pod, service, image, state, isHealthy, exitCode, status, ports } = container;
  const health = isHealthy ? "healthy" : "unhealthy";
  return JSON.stringify({
    ID: pod ?? "",
    Name: pod ?? service,
    Project: project,
    Service: service,
    Image: image,
    State: state,
    Health: state === "running" ? health : "",
    ExitCode: exitCode ?? 0,
    Status: status,
    Ports: ports.join(", "),
  });
}

/** Undefined unless a flag asks for one of Compose's forms for scripts. */
function linesOf(invocation: Invocation, project: string, all: readonly ContainerSummary[], isChosen: boolean) {
  const containers = all.filter(({ state }) => isChosen || ["running", "restarting"].includes(state));
  if (invocation.has("quiet")) return containers.flatMap(({ pod }) => pod ?? []);
  if (invocation.has("services")) return [...new Set(containers.map(({ service }) => service))];
  return invocation.value("format") === "json" ? containers.map((one) => asCompose(project, one)) : undefined;
}

/** `revoada compose ps`. */
export async function ps(invocation: Invocation): Promise<void> {
  const { io } = invocation;
  const states = [...invocation.values("status"), filterOf(invocation, "status") ?? []].flat();
  const { project, oneOffs, urls, warnings, ...list } = await withProject(invocation, async (target) => ({
    project: target.name,
    ...(await listContainers(target, invocation.arguments)),
  }));
  const containers = [...list.containers, ...(invocation.has("all") ? oneOffs : [])].filter(
    ({ state }) => states.length === 0 || states.includes(state),
  );
  const lines = linesOf(invocation, project, containers, states.length > 0 || invocation.has("all"));
  if (lines !== undefined) return io.stdout.write(lines.map((line) => `${line}\n`).join(""));
  const rows = containers.map((one) => [
    oneOffs.includes(one) ? `${one.service} (${one.pod})` : one.service,
    invocation.has("no-trunc") ? one.image : one.image.replace(/(@sha256:.{12}).*/, "$1"),
    one.node ?? "",
    String(one.restarts),
    ageOf(one.created, Date.now()),
    one.status,
    one.ports.join(", "),
  ]);
  show(
    invocation,
    { containers, urls },
    (paint) => renderTable(headings, rows, paint, maxWidths) + [...urls, ""].join("\n"),
  );
  if (invocation.value("output") === undefined) for (const text of warnings) warn(io, text);
}
