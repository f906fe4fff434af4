/** `down --volumes`. */
import type { ConfigMap } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { recordName } from "../../../names.ts";
import type { ComposeProject } from "../../../types.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { selectServices } from "../../cluster/live-services.ts";
import { isOneOff } from "../../cluster/one-offs.ts";
import { dependsOn, liveServicesOf, type LiveWorkload, readLiveWorkloads } from "../../cluster/workloads.ts";
import { awaitStandbys } from "../../data/await-standbys.ts";
import { checkDirectory } from "../../data/identity/own-directory.ts";
import { ephemeralLosses } from "../../data/image-volumes.ts";
import { askForBackup, backupAt, type ConfirmLosses, type DataLoss } from "../../data/losses.ts";
import { configOf } from "../../local/config.ts";
import { closureOf, hasAny } from "../start-stop/selection.ts";
import { changeVolumes, parseWhole } from "./change-record.ts";
import { ClaimFiles } from "./claim-files.ts";
import { type Deletion, type DeletionPart, deletionsOf, emptiedMsOf, listParts } from "./deletions.ts";
import { removeServices } from "./remove-services.ts";
import { type DownOptions, takeDown } from "./take-down.ts";
import { chooseVolumes, claimPathOf, type DeletedVolume, forgetVolumes, type KeptVolume } from "./volume-choice.ts";
import { requireUnused } from "./volume-users.ts";

/** What to remove of a project. */
export interface RemovalOptions extends Omit<DownOptions, "confirmDeletion"> {
  /** Only these services, and those that depend on them. Default: all. */
  readonly services?: readonly string[] | undefined;
  /** Also deletes their named and anonymous volumes, which can be had back for a week. */
  readonly deletesVolumes?: boolean | undefined;
  readonly confirm: ConfirmLosses;
}

/** What {@link removeFromProject} has done. */
export interface Removal {
  /** False if the cluster has nothing of the project. */
  readonly exists: boolean;
  /** Empty unless services were named. */
  readonly services: readonly string[];
  /** Absent if no volume with files was deleted. */
  readonly deletion?: Deletion | undefined;
  /** What `deletesVolumes` has left alone. */
  readonly kept: readonly KeptVolume[];
}

export const servicesOf = (running: readonly LiveWorkload[]): readonly string[] =>
  running.flatMap(liveServicesOf).map(({ service }) => service);

export function withDependants(
  all: readonly LiveWorkload[],
  isNamed: (one: LiveWorkload) => boolean,
): readonly LiveWorkload[] {
  return closureOf(all.filter(isNamed), all, dependsOn);
}

export function isPodOf(running: readonly LiveWorkload[], { metadata }: Pod): boolean {
  return running.some(({ pods, oldPods }) => [...pods, ...oldPods].some((pod) => pod.metadata.name === metadata.name));
}

/** `earlier`: deletions that have emptied some of the volumes. */
export async function lossesOf(
  api: ProjectApi,
  volumes: readonly DeletedVolume[],
  label: string,
  earlier: readonly DeletionPart[],
): Promise<readonly DataLoss[]> {
  const losses: DataLoss[] = [];
  for (const [claim, own] of Map.groupBy(volumes, ({ place }) => claimPathOf(place).claim)) {
    const notice = await askForBackup(api, claim);
    for (const { volume, place } of own) {
      const backup = backupAt(notice, claimPathOf(place).subPath, emptiedMsOf(place, earlier));
      losses.push({ what: `${label} ${volume}`, backup });
    }
  }
  return losses;
}

function externalIn(local: ComposeProject | undefined, volume: string): boolean | undefined {
  const definition = local && (configOf(local).volumes?.[volume] as { readonly external?: unknown } | undefined);
  return definition && Boolean(definition.external);
}

/**
 * Removes a project's services, or some of them, once `confirm` has accepted what that loses. Bind mounts, external volumes and all settings stay.
 * If it is interrupted, repeat it.
 */
export async function removeFromProject(target: ProjectTarget, options: RemovalOptions): Promise<Removal> {
  const { services: named = [], deletesVolumes = false, confirm, ...down } = options;
  const api = apiOf(target);
  const { local } = down;
  const isWhole = named.length === 0;
  if (deletesVolumes && local !== undefined) await checkDirectory(target, local, { deletesData: true });
  const stored = deletesVolumes ? await api.get<ConfigMap>("ConfigMap", recordName) : undefined;
  const record = parseWhole(stored);
  const all = await readLiveWorkloads(api);
  // A service that is down already can still lose its volumes.
  const toRemove = named.filter((name) => servicesOf(all).includes(name) || !record.services.has(name));
  if (toRemove.length > 0) await selectServices(api, toRemove);
  const chosen = withDependants(all, (one) => isWhole || hasAny(one, named));
  const services = isWhole ? undefined : [...new Set([...servicesOf(chosen), ...named])];
  const { deleted, kept } = chooseVolumes(record, { services, isExternal: (volume) => externalIn(local, volume) });
  if (deleted.length > 0)
    await requireUnused(api, deleted, (pod) => (isWhole ? api.owns(pod) || isOneOff(pod) : isPodOf(chosen, pod)));
  const ofVolumes = deleted.length > 0 ? await lossesOf(api, deleted, "the volume", await listParts(api)) : [];
  const losses = [...ofVolumes, ...(await ephemeralLosses(api, chosen))];
  if (losses.length > 0) await confirm(losses);

  const exists = !isWhole || (await takeDown(target, down));
  if (toRemove.length > 0) await removeServices(target, { ...down, services: toRemove });
  if (deleted.length === 0) return { exists, services: services ?? [], kept };
  await using files = new ClaimFiles(api, all, stored);
  const [deletion] = deletionsOf(await files.setAside(deleted));
  await awaitStandbys(api, "down");
  await changeVolumes(api.uninterrupted(), (now) => forgetVolumes(now, deleted));
  return { exists, services: services ?? [], deletion, kept };
}
