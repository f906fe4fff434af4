import { isFabricError } from "@revoada/fabric";
import { ignore } from "@revoada/fabric/unstable/failures";
import type { KubernetesObject } from "@revoada/workload/objects";
import { applyClaims, claimsIn } from "../data/claims.ts";
import { removeOldHelpers } from "../helper-pods.ts";
import type { ProjectApi } from "../project-api.ts";
import { publish } from "../reach/client-address.ts";
import type { DeployOptions } from "./options.ts";
import { plan, type Step, withFollowers } from "./plan.ts";
import { pullImages } from "./pull.ts";
import type { Survey } from "./survey.ts";

const accountMs = 10_000;

/** The checks that need the namespace: dry runs, pulls, ports and volumes. A new namespace is removed again if one fails. */
export async function prepare(
  api: ProjectApi,
  { translation, hasNamespace, running, nodes, classes }: Survey,
  planned: readonly Step[] | undefined,
  { pull, recreate }: DeployOptions,
): Promise<readonly Step[]> {
  const namespace = hasNamespace ? undefined : translation.objects.find(({ kind }) => kind === "Namespace");
  try {
    if (namespace !== undefined) {
      await api.apply(namespace);
      await api.poll(accountMs, () => api.get("ServiceAccount", "default"));
    }
    const steps = planned ?? (await plan(api, translation, running, recreate === "always"));
    await removeOldHelpers(api);
    const pulled = await pullImages(api, steps, running, pull === "always");
    const workloads = pulled.map(({ workload }) => workload);
    await publish(api.uninterrupted(), translation, nodes);
    for (const storageClass of classes) await api.apply(storageClass);
    await applyClaims(api, claimsIn(translation), workloads);
    return withFollowers(pulled);
  } catch (error) {
    // After a conflict, another up is using it.
    if (namespace !== undefined && !isFabricError(error, "FACE_CONFLICT"))
      await removeIfUnused(api.uninterrupted(), namespace).catch(ignore("an empty namespace does no harm"));
    throw error;
  }
}

async function removeIfUnused(api: ProjectApi, namespace: KubernetesObject): Promise<void> {
  if ((await api.listOwn("ConfigMap", "PersistentVolumeClaim")).length === 0) await api.delete(namespace);
}
