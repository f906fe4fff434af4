/** What `up` checks of the cluster before it writes. A check that the user has no rights for is left out. */
import { dockerOptionsHandler, type Node } from "@revoada/workload/internal/objects";
import { recordName, repositoryOf } from "../../names.ts";
import { hasMaxLoss } from "../../storage/claims.ts";
import type { Translation } from "../../types.ts";
import { warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { keyOf, type ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { isHelper } from "../cluster/helper-pods.ts";
import { refuseRestoredCopy } from "../cluster/project-record.ts";
import { containerNodes, containersIn, liveServicesOf, type LiveWorkload } from "../cluster/workloads.ts";

const deletionMs = 120_000;

/** Whether the namespace exists. One that an administrator has prepared will do, but not one in which other programs run. */
export async function checkNamespace(api: ProjectApi): Promise<boolean> {
  const { namespace } = api;
  const remedy = "Choose another name for the project with -p";
  if (namespace === "default" || namespace.startsWith("kube-"))
    throw refusal(`the namespace ${namespace} belongs to the cluster. ${remedy}`);
  const state = await api
    .waitFor(`the deletion of the namespace ${namespace}`, deletionMs, async () => {
      const live = await api.get("Namespace", namespace);
      if (live === undefined) return "absent";
      if (live.metadata.deletionTimestamp === undefined) refuseRestoredCopy(live);
      return live.metadata.deletionTimestamp === undefined && (api.owns(live) ? "own" : "other");
    })
    .catch(unlessForbidden);
  if (state === "absent") return false;
  const record = await api.get("ConfigMap", recordName);
  // A user of one namespace may not see that.
  refuseRestoredCopy(record);
  if (state === "own" || record !== undefined) return true;
  for (const kind of ["Deployment", "StatefulSet", "DaemonSet", "Job", "Pod"]) {
    const objects = await api.list(kind).catch(unlessForbidden);
    const foreign = objects?.find((object) => !api.owns(object) && !isHelper(object));
    if (foreign !== undefined)
      throw refusal(`the namespace ${namespace} is in use: it has the ${keyOf(foreign)}. ${remedy}`);
  }
  return true;
}

/** A file that has none of the running services is more likely a mistake than their replacement. */
export function checkSameApp({ name, services }: Translation, running: readonly LiveWorkload[]): void {
  const names = running.flatMap(liveServicesOf).map(({ service }) => service);
  const images = running.flatMap(({ workload }) => containersIn(workload)).map(({ image }) => repositoryOf(image));
  if (
    names.length === 0 ||
    services.some((one) => names.includes(one.name) || images.includes(repositoryOf(one.image)))
  )
    return;
  const remedy = "For another app, choose a name with -p. To replace them, add --remove-orphans";
  throw refusal(`the project ${name} runs only other services: ${names.join(", ")}. ${remedy}`);
}

export function checkNodes({ caller, client }: ProjectApi, translation: Translation, nodes: readonly Node[]): void {
  const usable = containerNodes(nodes);
  if (usable.length === 0)
    throw refusal(`no node at ${client.origin} runs containers for Revoada. To see why, run on one: revoada doctor`);
  const withoutContainerd = usable.filter(
    ({ status }) => !status?.runtimeHandlers?.some(({ name }) => name === dockerOptionsHandler),
  );
  if (withoutContainerd.length > 0)
    throw refusal(`these nodes need containerd: ${withoutContainerd.map(({ metadata }) => metadata.name).join(", ")}`);
  if (!translation.objects.some(hasMaxLoss)) return;
  if (usable.length === 1)
    warn(caller, "--max-loss: the data has no copy, as only one machine runs containers. Add one with: revoada join");
  // The third is needed only for its vote.
  else if (nodes.length < 3)
    warn(
      caller,
      "--max-loss: a failover needs three machines, and there are two. A small third will do: revoada join --vote-only",
    );
}
