/** A copy is a project that was restored under another name, and cut off from everything else. */
import { copyLabel } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { refusal } from "../refusal.ts";

/** For any of its objects. */
export function isCopy(object: KubernetesObject | undefined): boolean {
  return object?.metadata.labels?.[copyLabel] !== undefined;
}

/** The files would give it back its hosts, its ports and the live project's network shares. */
export function refuseCopy(object: KubernetesObject | undefined): void {
  if (object === undefined || !isCopy(object)) return;
  const { name, namespace = name, labels } = object.metadata;
  throw refusal(
    `${namespace} is a copy of ${labels?.[copyLabel]}, and the files would open it to the network. To remove it, run: revoada compose -p ${namespace} down --volumes`,
  );
}
