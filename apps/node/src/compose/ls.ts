import { listProjects, type ProjectSummary } from "@revoada/compose/internal/deploy";
import type { Invocation } from "../cli/command.ts";
import { show } from "../cli/commands/common.ts";
import { renderTable } from "../cli/output.ts";
import { connectKubernetes } from "../kubernetes/connect.ts";
import { filterOf } from "./flags.ts";
import { callerOf } from "./messages.ts";

function statusOf({ containers }: ProjectSummary): string {
  const counts = Object.entries(containers).map(([state, count]) => `${state}(${count})`);
  return counts.join(", ") || "down";
}

function isActive({ containers }: ProjectSummary): boolean {
  return Object.keys(containers).some((state) => state !== "exited");
}

/** `revoada compose ls`. */
export async function ls(invocation: Invocation): Promise<void> {
  const { io } = invocation;
  const text = filterOf(invocation, "name") ?? "";
  using client = await connectKubernetes(invocation);
  const all = await listProjects(client, callerOf(io));
  const projects = all.filter((one) => one.name.includes(text) && (invocation.has("all") || isActive(one)));
  if (invocation.has("quiet")) return io.stdout.write(projects.map(({ name }) => `${name}\n`).join(""));
  if (invocation.value("format") === "json") {
    const asCompose = projects.map((one) => ({ Name: one.name, Status: statusOf(one), Directory: one.directory }));
    return io.stdout.write(`${JSON.stringify(asCompose)}\n`);
  }
  const rows = projects.map((one) => [one.name, statusOf(one), one.directory ?? ""]);
  show(invocation, { projects }, (paint) => renderTable(["NAME", "STATUS", "DIRECTORY"], rows, paint));
}
