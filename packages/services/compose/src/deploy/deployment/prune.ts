/** Removes the objects that a project no longer needs. Its data and settings stay. */
import { controllerOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { importMarkName, pulledName } from "../../names.ts";
import { keyOf, type ProjectApi } from "../api/project-api.ts";
import { isRecordObject } from "../cluster/project-record.ts";
import type { Workload } from "../cluster/workloads.ts";
import { keepAnnotations } from "../network/access-objects.ts";

const replaceableKinds = ["Ingress", "Job", "Service", "Secret", "ConfigMap", "NetworkPolicy"];

/** Deletes what is neither among `wanted` nor spared. */
export async function prune(
  api: ProjectApi,
  wanted: readonly KubernetesObject[],
  isSpared: (object: KubernetesObject) => boolean = () => false,
): Promise<void> {
  const kept = new Set([...wanted.map(keyOf), `ConfigMap ${importMarkName}`, `ConfigMap ${pulledName}`]);
  const objects = await api.listOwn(...replaceableKinds);
  // An `up` has recorded them already.
  if (wanted.length === 0) await keepAnnotations(api, objects);
  // Another up may have written a workload meanwhile, which could not restart without its Secrets.
  const templates = (await api.listOwn<Workload>("Deployment")).map(({ spec }) => JSON.stringify(spec.template));
  const isUsed = ({ kind, metadata }: KubernetesObject): boolean =>
    kind === "Secret" && templates.some((template) => template.includes(`"${metadata.name}"`));
  for (const object of objects) {
    if (kept.has(keyOf(object)) || isRecordObject(object) || isUsed(object) || controllerOf(object)) continue;
    if (!isSpared(object)) await api.delete(object);
  }
}
