/** The phase of a deployment between the pulls and the rollout: imports data, and writes all objects but the workloads. */
import { FabricError } from "@revoada/fabric";
import { controllerOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { ProjectApi } from "../api/project-api.ts";
import { isRecordObject } from "../cluster/project-record.ts";
import type { Step } from "../cluster/rollout.ts";
import { stateOfService } from "../cluster/service-state.ts";
import { awaitStopped, stopServices } from "../cluster/stop.ts";
import { belongsTo, claimsOf, dependsOn, isJob, type LiveWorkload, serviceOf } from "../cluster/workloads.ts";
import { writeRecord } from "../data/identity/write-record.ts";
import { type ImageVolumes, withImageVolumes } from "../data/image-volumes.ts";
import { importData } from "../data/import/import-data.ts";
import { markedAsImport } from "../data/import/unfinished-import.ts";
import { servicesHandingOverData } from "../data/mounted-places.ts";
import { type ReadOnlyCopiesUpdate, updateReadOnlyCopies } from "../data/read-only-copies/update.ts";
import { withTransferNotes } from "../data/record-annotations.ts";
import { installAccess, pruneAccess } from "../network/access-objects.ts";
import { checkHosts, moveHosts } from "../network/host-owners.ts";
import { supportingObjects } from "./plan.ts";
import { obsoleteOf, type Survey } from "./survey.ts";

/** Everything that the new containers need. The record follows the imports, because it says that they are done. */
export async function install(
  api: ProjectApi,
  found: Survey,
  steps: readonly Step[],
  imageVolumes: ImageVolumes,
): Promise<ReadOnlyCopiesUpdate> {
  const { project, translation, imports } = found;
  // Another project may have taken a host while the images were pulled.
  const moves = await checkHosts(api, translation);
  const objects = supportingObjects(translation);
  const workloads = steps.map(({ workload }) => workload);
  const hasImported = imports.some(({ isCopy }) => !isCopy);
  const update = await markedAsImport(api, project, imports, async () => {
    const result = await importData(api, imports, workloads, () =>
      updateReadOnlyCopies(api, found.followed, workloads),
    );
    const imported = imports.map(({ volume }) => volume);
    for (const record of objects.filter(isRecordObject)) {
      const noted = withTransferNotes(withImageVolumes(record, imageVolumes), found.record, workloads, hasImported);
      await writeRecord(api.uninterrupted(), { project: found.given, stored: found.record }, noted, imported);
    }
    return result;
  });
  await installAccess(api, translation, found.access);
  // A renamed service must not run twice on its data. A completed Job stays for now if old pods need it to restart.
  const isNeeded = (one: LiveWorkload): boolean =>
    isJob(one.workload) && stateOfService(one).phase === "ready" && found.running.some((by) => dependsOn(by, one));
  const touched = found.running.filter(({ workload }) => !belongsTo(found.untouched, workload));
  await stopServices(
    api,
    [...obsoleteOf(found), ...servicesHandingOverData(touched, workloads)].filter((one) => !isNeeded(one)),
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
