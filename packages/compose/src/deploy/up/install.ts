import { controllerOf, type Pod } from "@revoada/workload/objects";
import { importData } from "../data/import-data.ts";
import { withOrigin } from "../data/origin.ts";
import { withTransferNotes } from "../data/transfer-notes.ts";
import { markedAsImport } from "../data/unfinished-import.ts";
import { type FollowedUpdate, updateFollowed } from "../followed/update.ts";
import type { ProjectApi } from "../project-api.ts";
import { checkHosts, moveHosts } from "../reach/host-owners.ts";
import { awaitStopped, isRecordObject, stopServices } from "../removal.ts";
import { stateOfService } from "../service-state.ts";
import { isJob, type Running, serviceOf } from "../workloads.ts";
import { type Step, supportingObjects } from "./plan.ts";
import { obsoleteOf, type Survey } from "./survey.ts";

/** Everything that the new containers need. The record follows the imports, because it says that they are done. */
export async function install(api: ProjectApi, found: Survey, steps: readonly Step[]): Promise<FollowedUpdate> {
  const { project, translation, imports } = found;
  // Another project may have taken a host while the images were pulled.
  const moves = await checkHosts(api, translation);
  const objects = supportingObjects(translation);
  const workloads = steps.map(({ workload }) => workload);
  const hasImported = imports.some(({ isCopy }) => !isCopy);
  const update = await markedAsImport(api, project, imports, async () => {
    await importData(api, imports, workloads);
    const result = await updateFollowed(api, found.followed, workloads);
    for (const record of objects.filter(isRecordObject))
      await api
        .uninterrupted()
        .apply(withTransferNotes(withOrigin(record, project), found.record, workloads, hasImported));
    return result;
  });
  // A renamed service must not run twice on its data. A completed Job stays for now, because old pods need it to restart.
  const isCompleted = (one: Running): boolean => isJob(one.workload) && stateOfService(one).phase === "ready";
  await stopServices(
    api,
    obsoleteOf(found).filter((one) => !isCompleted(one)),
  );
  await awaitStopped(api, await ownerlessPods(api));
  for (const object of objects)
    if (object.kind !== "PersistentVolumeClaim" && !isRecordObject(object)) await api.apply(object);
  await moveHosts(api, moves);
  return update;
}

/** The pods whose workloads an interrupted command has deleted. */
async function ownerlessPods(api: ProjectApi): Promise<readonly Pod[]> {
  const services = new Set((await api.listOwn("Deployment", "Job")).map(serviceOf));
  return (await api.listOwn<Pod>("Pod")).filter((pod) => controllerOf(pod) && !services.has(serviceOf(pod)));
}
