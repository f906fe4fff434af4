import type { CatalogObject } from "@revoada/fabric";
import { isDormant } from "../../contract/dormant.ts";
import { objectOf } from "../../helpers/objects.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import { faultOf } from "./check-object.ts";
import type { Indexed } from "./object-index.ts";
import { isPassiveKind } from "./passive.ts";
import { withoutNulls } from "./shape.ts";

/**
 * An object of the catalog as the index takes it, and what is wrong with it where controllers have to leave it alone. `mayBeDormant`: false in a cluster that has
 * run programs since it was founded.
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
    return { item: { ref, revision, object: usable } };
  } catch (error) {
    // What cannot be decoded at all has nothing but its name.
    const object = objectOf<KubernetesObject>({ ref, value: {} });
    return { item: { ref, revision, object, ignored: "invalid" }, fault: String(error) };
  }
}
