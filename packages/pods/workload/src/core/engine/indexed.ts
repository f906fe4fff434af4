import type { CatalogObject } from "@revoada/fabric";
import { isDormant } from "../../contract/dormant.ts";
import { objectOf } from "../../helpers/objects.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import { faultOf } from "./check-object.ts";
import type { Indexed } from "./object-index.ts";
import { isPassiveKind } from "./passive.ts";
import { withoutNulls } from "./shape.ts";

/**
 * Decodes and validates a catalog object for the index. `mayBeDormant` is false in a cluster founded with workload
 * support.
 */
export function readObject(
  source: CatalogObject,
  mayBeDormant = true,
): { readonly item: Indexed; readonly fault?: string } {
  const { ref, revision } = source;
  try {
    const fault = faultOf(ref, source.value);
    const object = objectOf<KubernetesObject>(source);
    if (fault !== undefined) return { item: { ref, revision, object, ignored: "invalid" }, fault };
    if (mayBeDormant && isDormant(object)) return { item: { ref, revision, object, ignored: "dormant" } };
    // Null can be data in a custom resource.
    const usable = isPassiveKind(ref) ? { ...object, metadata: withoutNulls(object.metadata) } : withoutNulls(object);
    const isOverwrite = usable.metadata.uid === undefined && source.createRevision < revision;
    return { item: { ref, revision, object: usable, ...(isOverwrite && { isOverwrite }) } };
  } catch (error) {
    // An undecodable object is indexed by name only.
    const object = objectOf<KubernetesObject>({ ref, value: {} });
    return { item: { ref, revision, object, ignored: "invalid" }, fault: String(error) };
  }
}
