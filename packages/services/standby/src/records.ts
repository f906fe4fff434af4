/** Records as objects of the catalog. */
import type { CatalogObject, ObjectCatalog, ObjectValue, ResourceRef } from "@revoada/fabric";
import { isDefect, toPlain } from "@revoada/utils";
import { standbyKind } from "@revoada/workload/internal/objects";
import { parseRecord, type VolumeRecord } from "./core/record.ts";

const apiVersion = `${standbyKind.group}/v1`;
const parsed = new WeakMap<CatalogObject, VolumeRecord>();

export function recordRef(id: string): ResourceRef {
  return { ...standbyKind, name: id };
}

export function recordValue(record: VolumeRecord): ObjectValue {
  return { apiVersion, kind: standbyKind.kind, metadata: { name: record.id }, spec: toPlain(record) };
}

/** Undefined for an object that is no valid record. The controller then rebuilds it from the disks. */
export function recordOf(stored: CatalogObject | undefined): VolumeRecord | undefined {
  if (stored === undefined) return undefined;
  try {
    const record = parsed.get(stored) ?? parseRecord(stored.value["spec"], "spec");
    parsed.set(stored, record);
    return record.id === stored.ref.name ? record : undefined;
  } catch (error) {
    if (isDefect(error)) throw error;
    return undefined;
  }
}

export async function readRecord(objects: ObjectCatalog, id: string): Promise<VolumeRecord | undefined> {
  return recordOf(await objects.get(recordRef(id)));
}
