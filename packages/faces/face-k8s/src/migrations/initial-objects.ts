import { type KubeObject, listAt } from "../api/object.ts";
import { automanagedLabel } from "../controllers/local-api-services.ts";

/** A stored object with what earlier releases left out of it; undefined if it lacks nothing. No user could have set or removed these. */
export function upgraded(stored: KubeObject, wanted: KubeObject): KubeObject | undefined {
  if (wanted.kind === "ServiceCIDR" && listAt(stored, "status", "conditions").length === 0)
    return { ...stored, status: wanted["status"] };
  const { metadata } = stored;
  if (wanted.kind === "APIService" && metadata.labels?.[automanagedLabel] === undefined)
    return { ...stored, metadata: { ...metadata, labels: { ...metadata.labels, ...wanted.metadata.labels } } };
  return undefined;
}
