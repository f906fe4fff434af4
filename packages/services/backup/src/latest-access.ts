/** A new cluster knows nothing of who may visit. So a restore of an earlier backup takes that from the newest one of the lost cluster. */
import { isFabricError, type RestoredEntry } from "@revoada/fabric";
import { findResourceRef } from "@revoada/fabric/internal";
import type { KubernetesObject } from "@revoada/workload/objects";
import { kindOfRef } from "./core/kinds.ts";
import { resourcesPart } from "./core/manifest.ts";
import { idOf } from "./core/namespace-plan.ts";
import { withPresentAccess } from "./core/present-access.ts";
import type { Job } from "./job.ts";
import { accessKinds, concernsAccess, isGuardPart, type LaterAccess, partKinds } from "./kept-access.ts";
import { type OpenedBackup, openBackup } from "./opened-backup.ts";
import { scanSnapshot } from "./snapshot-scan.ts";
import { objectIn } from "./stored-entries.ts";

type Objects = readonly KubernetesObject[];

export interface LatestAccess extends LaterAccess {
  readonly notes: readonly string[];
}

async function readAccess(job: Job, id: string): Promise<Objects> {
  const { host, signal } = job;
  const backup = await openBackup(job, id);
  const { keys, resourceBytes } = backup.manifest;
  const objects: KubernetesObject[] = [];
  const visit = async (stored: RestoredEntry): Promise<void> => {
    const ref = findResourceRef(stored.key);
    if (ref === undefined) return;
    const isPart = partKinds.includes(kindOfRef(ref)) && ref.name.startsWith("revoada-");
    if (!isPart && !accessKinds.includes(kindOfRef(ref))) return;
    const value = (await host.plainValue?.(stored, keys, signal)) ?? stored.value;
    const object = objectIn({ key: stored.key, value: Uint8Array.from(value) });
    if (object !== undefined && (isPart ? isGuardPart(object) : concernsAccess(object))) objects.push(object);
  };
  await scanSnapshot(host.catalog, backup.read(resourcesPart(resourceBytes)), visit, signal);
  return objects;
}

/** Reads nothing for a backup of this cluster, or for the newest. Damage there must not block the restore of an earlier one. */
export async function latestAccess(job: Job, { summary, newestId }: OpenedBackup): Promise<LatestAccess> {
  if (newestId === undefined || summary.cluster === job.host.clusterId) return { objects: [], notes: [] };
  try {
    return { objects: await readAccess(job, newestId), notes: [] };
  } catch (error) {
    job.signal.throwIfAborted();
    if (!isFabricError(error)) throw error;
    const note = `hosts of Compose projects without a guard come back closed, because the later backup ${newestId} may have guards and cannot be read: ${error.message}. Open each with revoada compose up and --login, --allow or --public`;
    return { objects: [], isUncertain: true, notes: [note] };
  }
}

/** The saved objects of a namespace, as if they had been saved with the latest guards. */
export function withLatestAccess(
  namespace: string,
  saved: Objects,
  { objects: latest, isUncertain = false }: LaterAccess,
  newUid: () => string,
): Objects {
  if (latest.length === 0 && !isUncertain) return saved;
  const ids = new Set(saved.map(idOf));
  const parts = latest.filter((one) => isGuardPart(one) && one.metadata.namespace === namespace && !ids.has(idOf(one)));
  return [...withPresentAccess(namespace, { saved, present: latest, isUncertain, newUid }), ...parts];
}
