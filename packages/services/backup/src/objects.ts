import type { CatalogObject, ObjectListOptions } from "@revoada/fabric";
import type { BackupVolumes, RestoredPools } from "@revoada/pod-host/internal/keys";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import { standbyKind } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { VolumeEntry } from "./core/manifest.ts";
import { volumeEntries } from "./core/volumes.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";

/** The valid objects of a kind. Read in small pages, because Raft shares this thread. */
export async function listObjects<T extends KubernetesObject>(
  { objects }: Pick<BackupHost, "objects">,
  kind: string,
  group = "",
  isWanted: (item: CatalogObject) => boolean = () => true,
): Promise<T[]> {
  const all: T[] = [];
  for (let from: ObjectListOptions = {}; ;) {
    const { items, next, revision } = await objects.list({ group, kind }, { limit: 100, count: false, ...from });
    for (const item of items) if (isWanted(item) && storedFault(item) === undefined) all.push(usableObject<T>(item));
    if (next === undefined) return all;
    from = { after: next, revision };
  }
}

export function volumesOf({ volumes, nodeName }: BackupHost): BackupVolumes {
  if (volumes !== undefined) return volumes;
  throw new BackupError("BACKUP_REFUSED", `node ${nodeName} runs no workloads`);
}

/** The node's access to pools. Undefined in a cluster that has none, which does not load their code. */
export async function poolsInUse({ objects, volumes }: BackupHost): Promise<RestoredPools | undefined> {
  const { items } = await objects.list(standbyKind, { limit: 1, count: false });
  return items.length === 0 ? undefined : volumes?.pools?.();
}

export async function listVolumes(host: Pick<BackupHost, "objects">): Promise<readonly VolumeEntry[]> {
  return volumeEntries(await listObjects(host, "PersistentVolume"), await listObjects(host, "PersistentVolumeClaim"));
}
