/** After an interrupted import, a checkout without the data must not start the app on empty directories. */
import { hostname } from "node:os";
import type { ConfigMap } from "@revoada/workload/internal/objects";
import { importMarkName, projectLabel } from "../../../names.ts";
import { parseTexts } from "../../../record.ts";
import { serviceOfVolume } from "../../../storage/history.ts";
import type { ClaimedVolume, ComposeProject } from "../../../types.ts";
import { refusal } from "../../api/errors.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import type { LocalData } from "../../local/local-data.ts";
import { anonymousVolume, awaitsData, ignoringFlags } from "./source.ts";

const sourceOf = ({ directory }: ComposeProject): string => `${hostname()}:${directory}`;
const volumesWithData = (imports: readonly LocalData[]): readonly string[] =>
  imports.filter(({ bytes, isCopy }) => bytes > 0 && !isCopy).map(({ volume }) => volume);

/** Runs `work`, and leaves a mark in the cluster unless it succeeds. */
export async function markedAsImport<T>(
  api: ProjectApi,
  project: ComposeProject,
  imports: readonly LocalData[],
  work: () => Promise<T>,
): Promise<T> {
  const volumes = volumesWithData(imports).join("\n");
  const origins = JSON.stringify(Object.fromEntries(imports.map(({ volume, origin }) => [volume, origin])));
  const mark: ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: importMarkName, labels: { [projectLabel]: api.namespace } },
    data: { source: sourceOf(project), volumes, origins },
  };
  if (volumes !== "") await api.apply(mark);
  const result = await work();
  await api.uninterrupted().delete(mark);
  return result;
}

/** The flag that named the data is not kept until the import has finished, so the next `up` may lack it. */
function checkOrigins(
  origins: string | undefined,
  imports: readonly LocalData[],
  volumes: readonly ClaimedVolume[],
  isPartial: boolean,
  forget: string,
): void {
  for (const [name, origin] of parseTexts(origins)) {
    const volume = anonymousVolume(volumes, name);
    if (imports.some((one) => one.volume === name && one.origin)) continue;
    const finding = `the import of ${name} from ${origin} has not finished. Repeat that command`;
    // Its success would delete the mark. The volumes of images may be unknown until the pull.
    if (volume === undefined && isPartial && serviceOfVolume(name) === undefined)
      throw refusal(`${finding}. ${forget}`);
    if (volume !== undefined && awaitsData(volume))
      throw refusal(`${finding}. To do without that data, add: ${ignoringFlags([volume])}`);
  }
}

/** Rejects with `COMPOSE_REFUSED` if another checkout has begun to import a volume that this one lacks. */
export async function checkUnfinishedImport(
  api: ProjectApi,
  project: ComposeProject,
  imports: readonly LocalData[],
  claimed: readonly ClaimedVolume[],
  untouched: readonly string[],
): Promise<void> {
  const { source, volumes = "", origins } = (await api.get<ConfigMap>("ConfigMap", importMarkName))?.data ?? {};
  const forget = `To do without that data, run: kubectl -n ${api.namespace} delete configmap ${importMarkName}`;
  checkOrigins(origins, imports, claimed, untouched.length > 0, forget);
  if (source === undefined || source === sourceOf(project)) return;
  const lacking = volumes.split("\n").filter((volume) => !volumesWithData(imports).includes(volume));
  if (lacking.length > 0)
    throw refusal(`the import of ${lacking.join(", ")} from ${source} has not finished. Repeat up there. ${forget}`);
}
