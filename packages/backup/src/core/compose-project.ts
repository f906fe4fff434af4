/** What a restore knows of the objects that `revoada compose` writes. */
import type { KubernetesObject } from "@revoada/workload/objects";
import { kindOf } from "./kinds.ts";

const projectLabel = "compose.revoada.dev/project";
/** Those of the project, of `compose run`, and of the pods that pull images and copy files. */
const ownLabels = [projectLabel, "compose.revoada.dev/run", "compose.revoada.dev/helper"];

/** True for the ConfigMap that has a project's settings and the places of its data. */
export function isProjectRecord(object: KubernetesObject): boolean {
  return kindOf(object) === "ConfigMap" && object.metadata.name === "revoada-compose";
}

/** True for what the next `up` can make again, which is all but the claims. */
export function isMadeByCompose(object: KubernetesObject): boolean {
  const { labels = {} } = object.metadata;
  return kindOf(object) !== "PersistentVolumeClaim" && ownLabels.some((label) => label in labels);
}
