import { isPodFinished } from "@revoada/workload/internal/objects";
import { recordName } from "../../../names.ts";
import { note } from "../../api/caller.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { withLease } from "../../cluster/lease/with-lease.ts";
import { stopWorkload } from "../../cluster/restart.ts";
import { hasCompleted } from "../../cluster/service-state.ts";
import { endInOrder } from "../../cluster/stop.ts";
import { isJob, type LiveWorkload } from "../../cluster/workloads.ts";
import { checkEphemeralData } from "../../data/image-volumes.ts";
import { findHistory } from "../../history/project-history.ts";
import { noteUnsavedChange } from "../../history/unsaved-change.ts";
import { hasAny, isInFiles, type LifecycleOptions, notUp, readServices, refusePartOfPod } from "./selection.ts";

/** A Job keeps its finished pods. */
function withPodsToEnd(running: LiveWorkload): LiveWorkload {
  return isJob(running.workload) ? { ...running, pods: running.pods.filter((pod) => !isPodFinished(pod)) } : running;
}

async function stop(api: ProjectApi, options: LifecycleOptions): Promise<void> {
  const { services = [], local, graceSeconds } = options;
  const all = await readServices(api, options);
  if (all.length === 0) {
    // As under Compose, so that a script can stop an app in any state. A misspelt project is still an error.
    if ((await api.get("ConfigMap", recordName)) === undefined) throw notUp(api);
    return note(api.caller, `the project ${api.namespace} is down`);
  }
  const isChosen = (one: LiveWorkload): boolean =>
    services.length > 0 ? hasAny(one, services) : local === undefined || isInFiles(one, local);
  if (services.length > 0) refusePartOfPod(all.filter(isChosen), services);
  // One that has completed stays so, with its log.
  const chosen = all.filter((one) => isChosen(one) && !hasCompleted(one.workload));
  await checkEphemeralData(api, chosen);
  if (chosen.length > 0) await noteUnsavedChange(api, (await findHistory(api)).history);
  await endInOrder(api, chosen.map(withPodsToEnd), { verb: "stopping", write: stopWorkload, graceSeconds });
}

/** Stops services, each before its dependencies. They keep their data, addresses and settings, and stay stopped until they are started. */
export function stopProject(target: ProjectTarget, options: LifecycleOptions = {}): Promise<void> {
  return withLease(target, "compose stop", (leased) => stop(apiOf(leased), options));
}
