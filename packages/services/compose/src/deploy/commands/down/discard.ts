/** Frees the room of deleted volumes before their week has passed. */
import type { PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import { recordName } from "../../../names.ts";
import { apiOf, type ProjectTarget } from "../../api/project-api.ts";
import { readLiveWorkloads } from "../../cluster/workloads.ts";
import { awaitStandbys } from "../../data/await-standbys.ts";
import { askForBackup, backupAt, type ConfirmLosses, type DataLoss } from "../../data/losses.ts";
import { ClaimFiles } from "./claim-files.ts";
import { begunMsOf, deletedRoot, deletionsOf, listParts, listSweepers, noSuchDeletion } from "./deletions.ts";

/** Which deletions to make final. */
export interface DiscardOptions {
  /** Default: all. */
  readonly id?: string | undefined;
  readonly confirm: ConfirmLosses;
}

/** Removes the files of deleted volumes for good, while the services run. Resolves with the ids of their deletions. */
export async function discardDeleted(
  target: ProjectTarget,
  { id, confirm }: DiscardOptions,
): Promise<readonly string[]> {
  const api = apiOf(target);
  const parts = await listParts(api);
  const record = await api.get("ConfigMap", recordName);
  if (record === undefined || (id !== undefined && !parts.some((part) => part.id === id)))
    throw noSuchDeletion(api, id, parts);
  const claims = await api.listOwn<PersistentVolumeClaim>("PersistentVolumeClaim");
  await using files = new ClaimFiles(api, await readLiveWorkloads(api), record);
  const found: { readonly claim: string; readonly id: string }[] = [];
  const losses: DataLoss[] = [];
  for (const { metadata } of claims.filter(({ spec }) => spec?.volumeName))
    for (const own of (await files.deletionsIn(metadata.name)).filter((one) => one === (id ?? one))) {
      const names =
        deletionsOf(parts)
          .find((one) => one.id === own)
          ?.volumes.join(", ") ?? "volumes";
      const what = `the deleted ${names} (${own}) in the claim ${metadata.name}`;
      found.push({ claim: metadata.name, id: own });
      const notice = await askForBackup(api, metadata.name);
      losses.push({ what, backup: backupAt(notice, `${deletedRoot}/${own}`, begunMsOf(own, parts)) });
    }
  if (losses.length > 0) await confirm(losses);
  for (const one of found) await files.remove(one.claim, one.id);
  if (found.length > 0) await awaitStandbys(api, "discard");
  for (const job of await listSweepers(api, id)) await api.delete(job);
  return [...new Set(found.map((one) => one.id))];
}
