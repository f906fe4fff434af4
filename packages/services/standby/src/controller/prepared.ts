/** Looks after the pools that a restore has prepared, and that no PersistentVolume names yet. */
import { isFabricError } from "@revoada/fabric";
import { asStandbyVolume } from "@revoada/workload/internal/objects";
import { decide } from "../core/decide.ts";
import { asDeleted, type Preparation, type VolumeRecord } from "../core/record.ts";
import type { ControllerContext } from "./context.ts";
import type { Observer } from "./observer.ts";

/** No lease fences the commit of a whole cluster. Its master gives up well within this time after it has lost its lock. */
const lateCommitMs = 60_000;

async function isRunning({ catalog, signal }: ControllerContext, { lease }: Preparation): Promise<boolean> {
  try {
    await catalog.leases.timeToLive(lease, { signal });
    return true;
  } catch (error) {
    if (isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) return false;
    throw error;
  }
}

/**
 * The next record. A filled pool gets its standbys as any other does, and an abandoned one is deleted.
 *
 * The end of the restore is recorded first. A cache that shows that record also shows every commit from before it.
 */
export async function advancePreparation(
  context: ControllerContext,
  observer: Observer,
  record: VolumeRecord,
  preparation: Preparation,
): Promise<VolumeRecord> {
  const { id, primary } = record;
  const { abandonedMs, isFilled, className } = preparation;
  const wallMs = context.clock.wallMs();
  if (abandonedMs !== undefined) return Math.abs(wallMs - abandonedMs) < lateCommitMs ? record : asDeleted(record);
  if (!(await isRunning(context, preparation)))
    return { ...record, preparation: { ...preparation, abandonedMs: wallMs } };
  if (!isFilled) return record;
  const plain = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: id },
    spec: { storageClassName: className },
  };
  const situation = await observer.observe(record, asStandbyVolume(plain, { id, primary }));
  // The restore reports what goes wrong. No app depends on this pool yet.
  return { ...decide(record, situation).record, problems: [] };
}
