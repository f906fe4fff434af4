/** What the local paths of a project's bind mounts are to it. */
import { dirname, join, posix, relative, resolve } from "node:path";
import { shellWord } from "@revoada/utils";
import type { KubernetesObject } from "@revoada/workload/objects";
import { parseRecord } from "../../../record.ts";
import { volumeKey } from "../../../settings.ts";
import { isClaimedData } from "../../../storage/history.ts";
import { isWithin } from "../../../storage/mounts.ts";
import { needsOf } from "../../../translate.ts";
import type { ComposeProject, LocalDirectory } from "../../../types.ts";
import { type Caller, warn } from "../../api/caller.ts";
import { dataVolumesOf } from "../../cluster/project-record.ts";
import { firstChangeSince, hasFiles, isModifiedSince, marksAbout } from "../../local/marked-paths.ts";
import { readMark, realPathOf } from "../../local/marks.ts";
import { mayBeThisHost, originOf } from "../../local/origin.ts";

/** The place of the volume that had this path under another name, as before the Compose file was moved. */
async function placeByPath(stored: KubernetesObject, volume: string, realPath: string): Promise<string | undefined> {
  const origin = originOf(stored);
  const record = parseRecord(stored);
  if (origin.directory === undefined || !mayBeThisHost(origin)) return undefined;
  for (const other of dataVolumesOf(record))
    if (other.startsWith(".") && other !== volume && (await realPathOf(resolve(origin.directory, other))) === realPath)
      return record.places.get(other);
  return undefined;
}

async function identify(stored: KubernetesObject, directory: string, path: string): Promise<LocalDirectory> {
  const { id } = originOf(stored);
  const volume = volumeKey(`./${relative(directory, path)}`);
  const realPath = await realPathOf(path);
  // Only a mark inside a directory moves with it.
  const mark = (await marksAbout(path, directory)).find((entry) => entry.id === id && entry.path === "");
  if (mark?.subject === realPath) return { realPath, type: "imported", place: mark.place };
  const entry = (await readMark(directory)).projects.find((one) => one.id === id);
  const isFilled = await hasFiles(path);
  if (entry?.marked.includes(volume) && isFilled) return { realPath, type: "replaced" };
  if (mark !== undefined) {
    const place = posix.join(mark.place, relative(mark.subject, realPath));
    const isRearranged = isFilled && (await isModifiedSince(dirname(realPath), mark.importedMs ?? Infinity));
    return { realPath, type: "part", place, isRearranged };
  }
  const place = await placeByPath(stored, volume, realPath);
  return place === undefined ? { realPath, type: "unknown" } : { realPath, type: "imported", place };
}

export async function localDirectoriesOf(
  stored: KubernetesObject | undefined,
  project: ComposeProject,
): Promise<ReadonlyMap<string, LocalDirectory>> {
  const directories = new Map<string, LocalDirectory>();
  if (stored !== undefined)
    for (const path of needsOf(project).paths) directories.set(path, await identify(stored, project.directory, path));
  return directories;
}

/** `record` is the one that this `up` will write. */
export async function warnOfLocalEdits(
  caller: Caller,
  { directory }: ComposeProject,
  id: string,
  record: KubernetesObject,
): Promise<void> {
  const { mounts, places } = parseRecord(record);
  const sites = new Map([...mounts].toReversed().map(([site, volume]) => [volume, site]));
  const volumes = [...sites.keys()].filter((volume) => volume.startsWith(".") && isClaimedData(places.get(volume)));
  for (const volume of volumes) {
    const path = resolve(directory, volume);
    if (volumes.some((other) => other !== volume && isWithin(path, resolve(directory, other)))) continue;
    const mark = (await marksAbout(path, directory)).find((entry) => entry.id === id);
    if (mark?.importedMs === undefined || !isWithin(places.get(volume) ?? "", mark.place)) continue;
    const change = await firstChangeSince(await realPathOf(path), mark.importedMs);
    if (change === undefined) continue;
    const file = volumeKey(`./${join(volume, change)}`);
    const command = `revoada compose cp ${shellWord(file)} ${shellWord(posix.join(sites.get(volume) ?? "", change))}`;
    const remedy = (await hasFiles(resolve(directory, file)))
      ? "Send files with: revoada compose cp"
      : `To replace the app's file with it, run: ${command}`;
    warn(caller, `${file} has changed here since the import. The app sees that only if you have sent it. ${remedy}`);
  }
}
