/** The phase of a deployment that can fail without harm to the running app: pulls, published ports and claims. */
import { isFabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { Translation } from "../../types.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { removeOldHelpers } from "../cluster/helper-pods.ts";
import { isRecordObject } from "../cluster/project-record.ts";
import { recordPulled, recordRestored } from "../cluster/pull-record.ts";
import type { Step } from "../cluster/rollout.ts";
import { belongsTo, containerNodes, type LiveWorkload } from "../cluster/workloads.ts";
import { applyClaims } from "../data/claims.ts";
import { changesTranslation, checkEphemeralData, type ImageVolumes, possiblyRenamed } from "../data/image-volumes.ts";
import { publish } from "../network/client-address.ts";
import { checkLargePaths } from "./large-paths.ts";
import type { DeployOptions } from "./options.ts";
import { planSteps, withFollowers } from "./plan.ts";
import { pullImages } from "./pull.ts";
import { obsoleteOf, type Survey } from "./survey.ts";

const accountMs = 10_000;

interface PrepareOptions extends DeployOptions {
  /** Lets other commands go on meanwhile. */
  readonly sparesHelpers?: boolean;
  /** Called after the pulls, before anything of the project is written. */
  readonly beforeChange?: (steps: readonly Step[]) => Promise<void>;
}

interface Prepared {
  readonly imageVolumes: ImageVolumes;
  /** Absent if the pulls have shown volumes that call for a new plan. */
  readonly steps?: readonly Step[];
}

function imageVolumesOf({ services }: Translation, steps: readonly Step[]): ImageVolumes {
  const found = new Map<string, readonly string[]>();
  for (const { name, objectName, container } of services) {
    const paths = steps.find(({ workload }) => workload.metadata.name === objectName)?.imageVolumes?.[container];
    if (paths !== undefined) found.set(name, paths);
  }
  return found;
}

/** The services whose pods will be replaced, also under another name. */
export function replacedBy(found: Survey, steps: readonly Step[]): readonly LiveWorkload[] {
  const created = steps.filter(({ live }) => live === undefined).map(({ workload }) => workload);
  return [
    ...steps.flatMap(({ live, isChanged }) => (isChanged && live ? live : [])),
    ...possiblyRenamed(obsoleteOf(found), created),
  ].filter(({ workload }) => !belongsTo(found.untouched, workload));
}

/** Creates the namespace for `work`, unless it exists. A new one is removed again if that fails. */
export async function withNamespace<T>(
  api: ProjectApi,
  { translation, hasNamespace }: Pick<Survey, "translation" | "hasNamespace">,
  work: () => Promise<T>,
): Promise<T> {
  const namespace = hasNamespace ? undefined : translation.objects.find(({ kind }) => kind === "Namespace");
  try {
    if (namespace !== undefined) {
      await api.apply(namespace);
      await api.poll(accountMs, () => api.get("ServiceAccount", "default"));
    }
    return await work();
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

/** The checks that need the namespace: dry runs, pulls, ports and volumes. */
export function prepare(
  api: ProjectApi,
  found: Survey,
  planned: readonly Step[] | undefined,
  { pull, flags = {}, sparesHelpers = false, beforeChange }: PrepareOptions,
): Promise<Prepared> {
  const { translation, running, nodes, classes } = found;
  return withNamespace(api, found, async () => {
    const steps = planned ?? (await planSteps(api, translation, running, found.forced));
    if (!sparesHelpers) await removeOldHelpers(api);
    const pulled = await pullImages(api, steps, running, pull === "always");
    const imageVolumes = imageVolumesOf(translation, pulled);
    if (changesTranslation(imageVolumes, found.record, translation.objects.find(isRecordObject)))
      return { imageVolumes };
    await checkEphemeralData(api, replacedBy(found, withFollowers(pulled)), flags);
    await checkLargePaths(api, pulled, found.record, translation.objects.find(isRecordObject));
    await beforeChange?.(withFollowers(pulled));
    const workloads = pulled.map(({ workload }) => workload);
    await (pull === "always" ? recordPulled(api, workloads, running) : recordRestored(api, running));
    await publish(api.uninterrupted(), translation, nodes);
    for (const storageClass of classes) await api.apply(storageClass);
    await applyClaims(api, translation, pulled, containerNodes(nodes));
    return { imageVolumes, steps: withFollowers(pulled) };
  });
}
