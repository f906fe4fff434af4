/** Learns the `VOLUME`s of images from pods, and keeps an update from deleting what a pod holds in one. */
import { ignore, shellWord } from "@revoada/utils";
import { isPodFinished } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { repositoryOf } from "../../names.ts";
import { parseRecord, recordData } from "../../record.ts";
import type { Flags } from "../../types.ts";
import { refusal } from "../api/errors.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { runScript } from "../cluster/pod-script.ts";
import { containersIn, isJob, type LiveWorkload, serviceOf, type Workload } from "../cluster/workloads.ts";
import type { DataLoss } from "./losses.ts";

/** By service. */
export type ImageVolumes = ReadonlyMap<string, readonly string[]>;

/** The volumes of its images that the pod has no mount for, as its node reports them. Undefined if it has not looked. */
export function ephemeralVolumesOf({ status }: Pod): readonly string[] | undefined {
  const ends = status?.containerStatuses?.flatMap(({ state }) => state?.terminated ?? []) ?? [];
  const text = [status?.message, ...ends.map(({ message }) => message)].join("; ");
  const paths = Array.from(
    text.matchAll(/the image keeps data in (.+?), which is lost with this pod/g),
    ([, path = ""]) => path,
  );
  const isUnknown = paths.length === 0 && ends.some(({ reason }) => reason === "StartError");
  return isUnknown ? undefined : [...new Set(paths)].toSorted();
}

/** Whether a translation that knew of `found` could have other objects, or be refused. */
export function changesTranslation(
  found: ImageVolumes,
  stored: KubernetesObject | undefined,
  record: KubernetesObject | undefined,
): boolean {
  const { imageVolumes: assumed, mounts } = parseRecord(record);
  return [...found].some(([service, paths]) => {
    if (paths.join("\n") === (assumed.get(service) ?? "")) return false;
    return stored !== undefined || paths.some((path) => !mounts.has(`${service}:${path}`));
  });
}

export function withImageVolumes(record: KubernetesObject, found: ImageVolumes): KubernetesObject {
  const parsed = parseRecord(record);
  for (const [service, paths] of found) parsed.imageVolumes.set(service, paths.join("\n"));
  return { ...record, data: recordData(parsed) } as KubernetesObject;
}

async function hasFiles(api: ProjectApi, pod: Pod, path: string): Promise<boolean> {
  const listing = runScript(api, {
    pod,
    script: 'ls -A "$1" | head -n 1; test -r "$1"',
    words: [path],
    failure: refusal,
  });
  const output = await listing.catch(ignore("a pod that cannot be asked may have files"));
  api.caller.signal.throwIfAborted();
  return output !== "";
}

async function* ephemeralData(
  api: ProjectApi,
  services: readonly LiveWorkload[],
  abandoned: readonly string[] = [],
): AsyncGenerator<{ readonly service: string; readonly path: string }> {
  for (const { workload, pods } of services.filter((one) => !isJob(one.workload)))
    for (const pod of pods.filter((one) => !isPodFinished(one)))
      for (const path of ephemeralVolumesOf(pod) ?? []) {
        const service = serviceOf(workload);
        if (!abandoned.includes(service + path) && (await hasFiles(api, pod, path))) yield { service, path };
      }
}

/** The services that have left the file, and whose image one of `created` runs. They may have been renamed. */
export function possiblyRenamed(
  obsolete: readonly LiveWorkload[],
  created: readonly Workload[],
): readonly LiveWorkload[] {
  const imagesOf = (workload: Workload): readonly string[] =>
    containersIn(workload).map(({ image }) => repositoryOf(image));
  return obsolete.filter(({ workload }) =>
    imagesOf(workload).some((image) => created.flatMap(imagesOf).includes(image)),
  );
}

/**
 * Rejects with `COMPOSE_REFUSED` if a pod of these services has files that Docker would hand to the next container.
 *
 * `flags` are those of an `up`. The other commands that end pods have none.
 */
export async function checkEphemeralData(
  api: ProjectApi,
  replaced: readonly LiveWorkload[],
  flags?: Flags,
): Promise<void> {
  if (flags?.renewAnonymous) return;
  for await (const { service, path } of ephemeralData(api, replaced, flags?.abandon)) {
    const save = `To keep them, run: revoada compose cp ${service}:${shellWord(path)} ./${service}-data, and mount that directory there`;
    const go =
      flags === undefined ? `run: revoada compose down ${service}` : `pass --abandon ${shellWord(service + path)}`;
    throw refusal(
      `${service} has files in ${path}, a VOLUME of its image, which would be lost with its pod. ${save}. Then, or to do without them, ${go}`,
    );
  }
}

/** The files that end with the pods of these services. No backup has them. */
export async function ephemeralLosses(api: ProjectApi, removed: readonly LiveWorkload[]): Promise<readonly DataLoss[]> {
  const found = await Array.fromAsync(ephemeralData(api, removed), ({ service, path }) => `${service}:${path}`);
  const lossOf = (site: string): DataLoss => ({
    what: `for good, the files in ${site}, a VOLUME of its image`,
    backup: "none",
  });
  return [...new Set(found)].map(lossOf);
}
