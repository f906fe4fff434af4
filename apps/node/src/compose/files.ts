import { type FileEntry, listFiles, listVolumePaths } from "@revoada/compose/internal/deploy";
import { formatBytes } from "@revoada/utils";
import { formatPointTime } from "@revoada/workload/internal/objects";
import type { Invocation } from "../cli/command.ts";
import { show } from "../cli/commands/common.ts";
import { oneLine, renderTable } from "../cli/output.ts";
import { CliValueError } from "../errors.ts";
import { readProject, withProject } from "./open-project.ts";

function rowOf({ name, type, bytes, modifiedMs }: FileEntry): readonly string[] {
  return [type, type === "file" ? formatBytes(bytes) : "-", formatPointTime(modifiedMs), oneLine(name)];
}

/** `revoada compose files`. */
export async function files(invocation: Invocation): Promise<void> {
  const [word = ""] = invocation.arguments;
  const [, service, path] = /^([^:/]+)(?::(.*))?$/s.exec(word) ?? [];
  if (service === undefined) throw new CliValueError(`expected SERVICE or SERVICE:PATH, got ${JSON.stringify(word)}`);
  const at = invocation.value("at");
  if (!path) {
    const volumes = await withProject(invocation, (target) => listVolumePaths(target, service, at));
    const rows = volumes.map((volume) => [`${service}:${volume}`]);
    return show(invocation, { volumes }, (paint) => renderTable(["VOLUME"], rows, paint));
  }
  const wanted = { service, path, at, readProject: () => readProject(invocation) };
  const entries = await withProject(invocation, (target) => listFiles(target, wanted));
  show(invocation, { entries }, (paint) =>
    renderTable(["TYPE", "SIZE", "MODIFIED", "NAME"], entries.map(rowOf), paint),
  );
}
