import type { ResourceRef } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { singletonGroupAnnotation } from "../../contract/pod-marks.ts";
import { controllerOf, refOf, refTo } from "../../helpers/objects.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { faceOfPrefix } from "../admission/face-objects.ts";
import type { ClusterView } from "../engine/cluster-view.ts";

/** Owner references can form a cycle. */
const maxOwnerDepth = 32;

/** The top-level owner, such as the Deployment of a pod's ReplicaSet. A deleted owner is identified by name. */
function rootOf(view: ClusterView, object: KubernetesObject, depth = 0): ResourceRef {
  const controller = controllerOf(object);
  if (controller === undefined || depth === maxOwnerDepth) return refOf(object);
  const named = refTo(controller, controller.name, object.metadata.namespace);
  const owner = view.index.withUid(controller.uid)?.object;
  if (owner === undefined) return named;
  // Anybody can write an owner reference. It must not lead into the group of another namespace or of a face.
  const { namespace = object.metadata.namespace } = owner.metadata;
  const isFaces = faceOfPrefix(owner.apiVersion) !== undefined;
  const isOwn = !isFaces || (depth === 0 && owner.apiVersion === controller.apiVersion);
  return isOwn && namespace === object.metadata.namespace ? rootOf(view, owner, depth + 1) : named;
}

/**
 * The group within which claims may not outnumber wanted pods. Bare, StatefulSet and DaemonSet pods form a group by
 * name, all others by top-level owner.
 */
export function groupOfPod(view: ClusterView, pod: Pod): string {
  const group = pod.metadata.annotations?.[singletonGroupAnnotation];
  if (group !== undefined) return `group ${pod.metadata.namespace}/${group}`;
  const kind = controllerOf(pod)?.kind;
  const isNamed = kind === undefined || kind === "StatefulSet" || kind === "DaemonSet";
  return formatResourceRef(isNamed ? refOf(pod) : rootOf(view, pod));
}
