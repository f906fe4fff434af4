import type { KubernetesObject } from "@revoada/workload/objects";
import { selectorOf } from "../src/core/kinds.ts";

/** `type` is such as `apps/Deployment`, and `path` such as `shop/web`. The name is also the uid. */
export function object(type: string, path: string, rest: object = {}, metadata: object = {}): KubernetesObject {
  const { group, kind } = selectorOf(type);
  const [name = "", namespace] = path.split("/").toReversed();
  const apiVersion = group === "" ? "v1" : `${group}/v1`;
  return { apiVersion, kind, metadata: { name, uid: name, ...(namespace && { namespace }), ...metadata }, ...rest };
}
