/** Brings back what `down --volumes` has deleted. */
import type { ConfigMap } from "@revoada/workload/internal/objects";
import { recordName } from "../../../names.ts";
import { splitSite } from "../../../storage/history.ts";
import { refusal } from "../../api/errors.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { type LiveWorkload, readLiveWorkloads } from "../../cluster/workloads.ts";
import { awaitStandbys } from "../../data/await-standbys.ts";
import { ephemeralLosses } from "../../data/image-volumes.ts";
import type { ConfirmLosses } from "../../data/losses.ts";
import { hasAny } from "../start-stop/selection.ts";
import { changeVolumes, parseWhole } from "./change-record.ts";
import { ClaimFiles } from "./claim-files.ts";
import { type Deletion, type DeletionPart, deletionsOf, listParts, listText, noSuchDeletion } from "./deletions.ts";
import { removeServices } from "./remove-services.ts";
import { isPodOf, lossesOf, servicesOf, withDependants } from "./remove.ts";
import { type DeletedVolume, forgetVolumes, recallVolumes, volumesInTheWay } from "./volume-choice.ts";
import { mountedBy, requireUnused } from "./volume-users.ts";

/** Which deletion to undo. */
export interface UndeleteOptions {
  /** Default: the only one. */
  readonly id?: string | undefined;
  /** Is asked if the volumes have files again. These become a deletion of their own. */
  readonly confirm: ConfirmLosses;
}

/** What {@link undeleteVolumes} has done. */
export interface Undeletion {
  readonly volumes: readonly string[];
  /** The files that the volumes had meanwhile. */
  readonly displaced?: Deletion | undefined;
}

async function findParts(api: ProjectApi, id: string | undefined): Promise<readonly DeletionPart[]> {
  const all = await listParts(api);
  const parts = all.filter((part) => part.id === (id ?? part.id));
  if (parts.length === 0) throw noSuchDeletion(api, id, all);
  if (deletionsOf(parts).length > 1) throw refusal(`name one of these deletions: ${listText(parts)}`);
  return parts;
}

function usesAny(running: LiveWorkload, volumes: readonly DeletedVolume[]): boolean {
  const services = volumes.flatMap(({ sites }) => sites.map((site) => splitSite(site).service));
  return hasAny(running, services) || mountedBy(running.workload.spec.template.spec, volumes) !== undefined;
}

/** Gives volumes the files that they had before a deletion. The services that mount them are down afterwards, until the next `up`. */
export async function undeleteVolumes(
  target: ProjectTarget,
  { id: given, confirm }: UndeleteOptions,
): Promise<Undeletion> {
  const api = apiOf(target);
  const parts = await findParts(api, given);
  const id = parts[0]?.id ?? "";
  const stored = await api.get<ConfigMap>("ConfigMap", recordName);
  const all = await readLiveWorkloads(api);
  await using files = new ClaimFiles(api, all, stored);
  const returning: DeletedVolume[] = [];
  for (const part of parts) returning.push(...(await files.stillDeleted(part)));
  if (returning.length === 0)
    throw refusal(`the claims no longer have the files of the deletion ${id}, as after a rollback or a restore`);
  const present = volumesInTheWay(parseWhole(stored), returning);
  // An interrupted command can leave files at a place that the record lacks.
  const inTheWay = [...present, ...returning.filter(({ place }) => !present.some((one) => one.place === place))];
  const users = withDependants(all, (one) => usesAny(one, inTheWay));
  await requireUnused(api, inTheWay, (pod) => isPodOf(users, pod));
  const ofVolumes = await lossesOf(api, await files.withFiles(inTheWay), "the present files of", await listParts(api));
  const losses = [...ofVolumes, ...(await ephemeralLosses(api, users))];
  if (losses.length > 0) await confirm(losses);

  if (users.length > 0) await removeServices(target, { services: servicesOf(users) });
  const [displaced] = deletionsOf(await files.setAside(inTheWay));
  // The record first: a repeated command finds only the volumes that have not been moved yet.
  await changeVolumes(api, (record) => {
    forgetVolumes(record, present);
    recallVolumes(record, returning);
  });
  await files.bringBack(id, returning);
  // Until the standbys have them, a failover would put the files back under the Job.
  await awaitStandbys(api, "undelete");
  await files.finish(parts);
  return { volumes: returning.map(({ volume }) => volume), displaced };
}
