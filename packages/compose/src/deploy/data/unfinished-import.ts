/** After an interrupted import, a checkout without the data must not start the app on empty directories. */
import { hostname } from "node:os";
import type { ConfigMap } from "@revoada/workload/objects";
import { projectLabel } from "../../names.ts";
import type { ComposeProject } from "../../types.ts";
import type { LocalData } from "../local/local-data.ts";
import type { ProjectApi } from "../project-api.ts";
import { refusal } from "../refusal.ts";

export const importMarkName = "revoada-compose-import";

const sourceOf = ({ directory }: ComposeProject): string => `${hostname()}:${directory}`;
const volumesWithData = (imports: readonly LocalData[]): readonly string[] =>
  imports.filter(({ bytes, isCopy }) => bytes > 0 && !isCopy).map(({ volume }) => volume);

/** Runs `work`, and leaves a mark in the cluster unless it succeeds. */
export async function markedAsImport(
  api: ProjectApi,
  project: ComposeProject,
  imports: readonly LocalData[],
  work: () => Promise<void>,
): Promise<void> {
  const volumes = volumesWithData(imports).join("\n");
  const mark: ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: importMarkName, labels: { [projectLabel]: api.namespace } },
    data: { source: sourceOf(project), volumes },
  };
  if (volumes !== "") await api.apply(mark);
  await work();
  await api.uninterrupted().delete(mark);
}

/** Rejects with `COMPOSE_REFUSED` if another checkout has begun to import a volume that this one lacks. */
export async function checkUnfinishedImport(
  api: ProjectApi,
  project: ComposeProject,
  imports: readonly LocalData[],
): Promise<void> {
  const { source, volumes = "" } = (await api.get<ConfigMap>("ConfigMap", importMarkName))?.data ?? {};
  if (source === undefined || source === sourceOf(project)) return;
  const lacking = volumes.split("\n").filter((volume) => !volumesWithData(imports).includes(volume));
  const remedy = `Repeat up there. To do without that data, run: kubectl -n ${api.namespace} delete configmap ${importMarkName}`;
  if (lacking.length > 0)
    throw refusal(`the import of ${lacking.join(", ")} from ${source} has not finished. ${remedy}`);
}
