/**
 * What the tags of a project named at its last pull, or at the point that it was taken back to. Docker has that in the machine's image store. Here a
 * service can start on a node that has other bytes under the tag, or none.
 */
import { type ConfigMap, restoredDigestsOf, restoredImagesAnnotation } from "@revoada/workload/internal/objects";
import { projectLabel, pulledName } from "../../names.ts";
import { asStored } from "../../pod/schedule.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { tagOf } from "./template-additions.ts";
import { containersIn, type LiveWorkload, readLiveWorkloads, type Workload } from "./workloads.ts";

/** After a container's name: the key that marks its image as restored. */
const restoredSuffix = ".restored";

export interface PulledImage {
  /** `TAG@DIGEST`, or only the tag for an image that came from no registry. */
  readonly image: string;
  /** Whether a restore or a rollback has chosen the image. The tag may then name the version that ruined the data. */
  readonly isRestored: boolean;
}

/** By container. */
export type PullRecord = ReadonlyMap<string, PulledImage>;

function restoredIn(running: readonly LiveWorkload[]): PullRecord {
  const images = new Map<string, PulledImage>();
  for (const { workload } of running) {
    const digests = restoredDigestsOf(workload);
    for (const container of containersIn(workload)) {
      const digest = digests.get(container.name);
      const tag = tagOf(workload, container);
      if (digest === undefined || tag.includes("@")) continue;
      images.set(container.name, { image: digest.startsWith("@") ? tag + digest : tag, isRestored: true });
    }
  }
  return images;
}

/** The stored record may be of the update that a restore has taken back, so the pins of the workloads have precedence. */
export async function readPullRecord(api: ProjectApi, running: readonly LiveWorkload[]): Promise<PullRecord> {
  const data = (await api.get<ConfigMap>("ConfigMap", pulledName))?.data ?? {};
  const stored = Object.entries(data)
    .filter(([name]) => !name.endsWith(restoredSuffix))
    .map(([name, image]) => [name, { image, isRestored: name + restoredSuffix in data }] as const);
  return new Map([...stored, ...restoredIn(running)]);
}

async function write(api: ProjectApi, record: PullRecord): Promise<void> {
  const data: Record<string, string> = {};
  for (const [name, { image, isRestored }] of record) {
    data[name] = image;
    if (isRestored) data[name + restoredSuffix] = "true";
  }
  const metadata = { name: pulledName, labels: { [projectLabel]: api.namespace } };
  await api.apply<ConfigMap>({ apiVersion: "v1", kind: "ConfigMap", metadata, data });
}

/** Stores the pins of a restore, before their workloads are changed or deleted. */
export async function recordRestored(api: ProjectApi, running: readonly LiveWorkload[]): Promise<void> {
  if (restoredIn(running).size === 0) return;
  // A pull may have ended them since the caller has read the workloads.
  await write(api, await readPullRecord(api, await readLiveWorkloads(api)));
}

/** Notes the digests that a pull has given these workloads, which ends the pins of a restore. One without a digest already runs what its tag names. */
export async function recordPulled(
  api: ProjectApi,
  workloads: readonly Workload[],
  running: readonly LiveWorkload[],
): Promise<void> {
  const images = new Map(await readPullRecord(api, running));
  for (const workload of workloads) {
    for (const container of containersIn(workload)) {
      const { name, image = "" } = container;
      if (image === tagOf(workload, container)) images.delete(name);
      else images.set(name, { image, isRestored: false });
    }
  }
  await write(api, images);
  for (const { workload } of running) {
    const { kind, metadata } = workload;
    const isPulled = workloads.some((one) => one.kind === kind && one.metadata.name === metadata.name);
    if (!isPulled || !metadata.annotations?.[restoredImagesAnnotation]) continue;
    // An apply cannot remove what another writer has set. An empty value pins nothing.
    const annotations = { [restoredImagesAnnotation]: "" };
    const apiVersion = kind === "Job" ? "batch/v1" : "apps/v1";
    await api.amend(
      { apiVersion, kind: asStored(workload).kind, metadata: { name: metadata.name, annotations } },
      "images",
    );
  }
}
