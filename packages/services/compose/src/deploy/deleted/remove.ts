/** `down --volumes`. */
import type { ConfigMap } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { recordName } from "../../names.ts";
import type { ComposeProject } from "../../types.ts";
import { awaitCopies } from "../data/await-copies.ts";
import { fleetingLosses } from "../data/image-volumes.ts";
import { type DownOptions, takeDown } from "../down.ts";
import { checkDirectory } from "../identity/own-directory.ts";
import { closureOf, hasAny } from "../life/choice.ts";
import { removeServices } from "../life/stop.ts";
import { configOf } from "../local/config.ts";
import { askForBackup, backupAt, type ConfirmLosses, type DataLoss } from "../losses.ts";
import { selectServices } from "../members.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../project-api.ts";
import { isOneOff } from "../run/one-offs.ts";
import { dependsOn, membersOf, readRunning, type Running } from "../workloads.ts";
import { changeVolumes, parseWhole } from "./change-record.ts";
import { chooseVolumes, claimPathOf, type DeletedVolume, forgetVolumes, type KeptVolume } from "./choice.ts";
import { ClaimFiles } from "./claim-files.ts";
import { type Deletion, type DeletionPart, deletionsOf, emptiedMsOf, listParts } from "./deletions.ts";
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

export const servicesOf = (running: readonly Running[]): readonly string[] =>
  running.flatMap(membersOf).map(({ service }) => service);

export function withDependants(all: readonly Running[], isNamed: (one: Running) => boolean): readonly Running[] {
  return closureOf(all.filter(isNamed), all, dependsOn);
}

export function isPodOf(running: readonly Running[], { metadata }: Pod): boolean {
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
  const all = await readRunning(api);
  // A service that is down already can still lose its volumes.
  const toRemove = named.filter((name) => servicesOf(all).includes(name) || !record.services.has(name));
  if (toRemove.length > 0) await selectServices(api, toRemove);
  const chosen = withDependants(all, (one) => isWhole || hasAny(one, named));
  const services = isWhole ? undefined : [...new Set([...servicesOf(chosen), ...named])];
  const { deleted, kept } = chooseVolumes(record, { services, isExternal: (volume) => externalIn(local, volume) });
  if (deleted.length > 0)
    await requireUnused(api, deleted, (pod) => (isWhole ? api.owns(pod) || isOneOff(pod) : isPodOf(chosen, pod)));
  const ofVolumes = deleted.length > 0 ? await lossesOf(api, deleted, "the volume", await listParts(api)) : [];
  const losses = [...ofVolumes, ...(await fleetingLosses(api, chosen))];
  if (losses.length > 0) await confirm(losses);

  const exists = !isWhole || (await takeDown(target, down));
  if (toRemove.length > 0) await removeServices(target, { ...down, services: toRemove });
  if (deleted.length === 0) return { exists, services: services ?? [], kept };
  await using files = new ClaimFiles(api, all, stored);
  const [deletion] = deletionsOf(await files.setAside(deleted));
  await awaitCopies(api, "down");
  await changeVolumes(api.uninterrupted(), (now) => forgetVolumes(now, deleted));
  return { exists, services: services ?? [], deletion, kept };
}
