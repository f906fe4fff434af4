/** Projects are named after their directories, and many of those are called "docker". This tells a project's own from the others. */
import { resolve } from "node:path";
import type { KubernetesObject } from "@revoada/workload/objects";
import { recordName } from "../../../names.ts";
import { parseRecord } from "../../../record.ts";
import type { ComposeProject } from "../../../types.ts";
import { warn } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import { apiOf, type ProjectTarget } from "../../api/project-api.ts";
import { dataVolumesOf } from "../../cluster/project-record.ts";
import { hasLocalData, marksAbout } from "../../local/marked-paths.ts";
import { isOtherCheckout, readMark } from "../../local/marks.ts";
import { fingerprintOf, isSameApp, mayBeThisHost, originOf, whereIs } from "../../local/origin.ts";
import { earlierProjectOf } from "./earlier-projects.ts";

/** How much a command needs to know of a directory from which the project has never been deployed. */
export type Trust =
  /** The user has given the name, so the same images are enough. */
  | "named"
  /** It must be an exact second checkout. */
  | "identical"
  /** Nothing will do. */
  | "none";

/** The project's directories with local files, by whether it has imported these. */
async function localDataOf(record: KubernetesObject, directory: string) {
  const { id } = originOf(record);
  const own: string[] = [];
  const foreign: string[] = [];
  for (const volume of dataVolumesOf(parseRecord(record)).filter((one) => one.startsWith("."))) {
    const path = resolve(directory, volume);
    if ((await marksAbout(path, directory)).some((entry) => entry.id === id)) own.push(volume);
    else if (await hasLocalData(path)) foreign.push(volume);
  }
  return { own, foreign };
}

/** Why the cluster's project of this name may not be that of the local files, if there is a reason. */
export async function findDirectoryMismatch(
  record: KubernetesObject,
  project: ComposeProject,
  trust: Trust,
): Promise<string | undefined> {
  const { directory } = project;
  const origin = originOf(record);
  if (origin.directory === undefined) return undefined;
  const entry = (await readMark(directory)).projects.find(({ id }) => id === origin.id);
  if (entry !== undefined) {
    const isCopy = await isOtherCheckout(entry.directory, directory, entry.id);
    return isCopy ? `belongs to ${entry.directory}, of which this directory is a copy` : undefined;
  }
  const isSamePath = origin.directory === directory && mayBeThisHost(origin);
  if (isSamePath && !origin.isMarked) return undefined;
  const source = isSamePath ? "an earlier directory at this path" : whereIs(origin);
  if (!isSameApp(origin.images, project)) return `is another app: ${origin.images.join(", ")} from ${source}`;
  const { own, foreign } = await localDataOf(record, directory);
  const hasRival =
    mayBeThisHost(origin) &&
    (await isOtherCheckout(origin.directory, directory, origin.isMarked ? origin.id : undefined));
  if (foreign.length > 0 && (origin.isMarked || hasRival))
    return `came from ${source}, and has never imported the files in ${foreign.join(", ")} here`;
  if (!hasRival && (isSamePath || own.length > 0)) return undefined;
  if (trust === "none") return `came from ${source}`;
  if (origin.fingerprint === (await fingerprintOf(project, record))) return undefined;
  if (!hasRival && (trust === "named" || origin.fingerprint === undefined)) return undefined;
  return `came from ${source}, with other files`;
}

/**
 * Checks that the local files which have named a project are its own. Rejects with `COMPOSE_REFUSED`.
 *
 * With `deletesData`, they must be those of an earlier `up`.
 */
export async function checkDirectory(
  target: ProjectTarget,
  local: ComposeProject,
  { deletesData = false }: { readonly deletesData?: boolean } = {},
): Promise<void> {
  const api = apiOf(target);
  const record = await api.get("ConfigMap", recordName);
  if (record === undefined) {
    const earlier = deletesData ? undefined : await earlierProjectOf(api, local);
    return earlier === undefined ? undefined : warn(api.caller, earlier);
  }
  const doubt = await findDirectoryMismatch(record, local, deletesData ? "none" : "identical");
  if (doubt !== undefined)
    throw refusal(`the cluster's project ${target.name} ${doubt}. If you mean that one, add -p ${target.name}`);
}
