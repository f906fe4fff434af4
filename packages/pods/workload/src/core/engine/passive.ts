import type { CatalogObject, ResourceRef } from "@revoada/fabric";
import { isActiveKind } from "../../contract/active-kinds.ts";
import { volumeHoldKind } from "../../contract/volume-hold.ts";
import type { ObjectMeta } from "../../types/meta.ts";
import { rootCertificates } from "../controllers/namespace.ts";

/** True for kinds that no controller reads, such as ConfigMaps and custom resources. */
export function isPassiveKind(ref: ResourceRef): boolean {
  return !isActiveKind(ref) && !(ref.group === undefined && ref.kind === "ConfigMap" && ref.name === rootCertificates);
}

/** True if not even the garbage collector needs the object. Such objects stay out of the index, so that its memory does not grow with plain data. */
export function isPassive(object: CatalogObject): boolean {
  // A hold from a snapshot has no lease, and would never end.
  if (object.ref.group === volumeHoldKind.group && object.lease === undefined) return true;
  if (!isPassiveKind(object.ref)) return false;
  if (object.mayHaveField?.("ownerReferences") === false && !object.mayHaveField("deletionTimestamp")) return true;
  try {
    const metadata = object.value["metadata"] as Partial<ObjectMeta> | undefined;
    return metadata?.ownerReferences === undefined && metadata?.deletionTimestamp === undefined;
  } catch {
    return true;
  }
}
