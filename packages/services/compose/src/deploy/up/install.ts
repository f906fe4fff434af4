import { FabricError } from "@revoada/fabric";
import { controllerOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { handingOver } from "../data/hand-over.ts";
import { type ImageVolumes, withImageVolumes } from "../data/image-volumes.ts";
import { importData } from "../data/import-data.ts";
import { withTransferNotes } from "../data/transfer-notes.ts";
import { markedAsImport } from "../data/unfinished-import.ts";
import { type FollowedUpdate, updateFollowed } from "../followed/update.ts";
import { writeRecord } from "../identity/leave-marks.ts";
import type { ProjectApi } from "../project-api.ts";
import { installAccess, pruneAccess } from "../reach/access-objects.ts";
import { checkHosts, moveHosts } from "../reach/host-owners.ts";
import { awaitStopped, isRecordObject, stopServices } from "../removal.ts";
import { stateOfService } from "../service-state.ts";
import { claimsOf, dependsOn, isJob, type Running, serviceOf } from "../workloads.ts";
import { type Step, supportingObjects } from "./plan.ts";
import { obsoleteOf, type Survey } from "./survey.ts";
import { belongsTo } from "./untouched.ts";

/** Everything that the new containers need. The record follows the imports, because it says that they are done. */
export async function install(
  api: ProjectApi,
  found: Survey,
  steps: readonly Step[],
  imageVolumes: ImageVolumes,
): Promise<FollowedUpdate> {
  const { project, translation, imports } = found;
  // Another project may have taken a host while the images were pulled.
  const moves = await checkHosts(api, translation);
  const objects = supportingObjects(translation);
  const workloads = steps.map(({ workload }) => workload);
  const hasImported = imports.some(({ isCopy }) => !isCopy);
  const update = await markedAsImport(api, project, imports, async () => {
    const result = await importData(api, imports, workloads, () => updateFollowed(api, found.followed, workloads));
    const imported = imports.map(({ volume }) => volume);
    for (const record of objects.filter(isRecordObject)) {
      const noted = withTransferNotes(withImageVolumes(record, imageVolumes), found.record, workloads, hasImported);
      await writeRecord(api.uninterrupted(), { project: found.given, stored: found.record }, noted, imported);
    }
    return result;
  });
  await installAccess(api, translation, found.access);
  // A renamed service must not run twice on its data. A completed Job stays for now if old pods need it to restart.
  const isNeeded = (one: Running): boolean =>
    isJob(one.workload) && stateOfService(one).phase === "ready" && found.running.some((by) => dependsOn(by, one));
  const touched = found.running.filter(({ workload }) => !belongsTo(found.untouched, workload));
  await stopServices(
    api,
    [...obsoleteOf(found), ...handingOver(touched, workloads)].filter((one) => !isNeeded(one)),
  );
  await awaitRemoved(api);
  for (const object of objects)
    if (object.kind !== "PersistentVolumeClaim" && !isRecordObject(object)) await api.apply(object);
  await pruneAccess(api, found.access);
  await moveHosts(api, moves);
  return update;
}

/** One on a lost node would share its data with its successor when that node returns. */
async function awaitRemoved(api: ProjectApi): Promise<void> {
  const pods = await ownerlessPods(api);
  await awaitStopped(api, pods);
  const left = pods.length === 0 ? undefined : (await ownerlessPods(api)).find(({ spec }) => claimsOf(spec).length > 0);
  if (left === undefined) return;
  const message = `${serviceOf(left)} may still use its data on node ${left.spec.nodeName}; see revoada status`;
  throw new FabricError("COMPOSE_SERVICE_FAILED", message);
}

/** The pods whose workloads an interrupted command has deleted. */
async function ownerlessPods(api: ProjectApi): Promise<readonly Pod[]> {
  const services = new Set((await api.listOwn("Deployment", "Job")).map(serviceOf));
  return (await api.listOwn<Pod>("Pod")).filter((pod) => controllerOf(pod) && !services.has(serviceOf(pod)));
}
