import { isPodFinished } from "@revoada/workload/internal/objects";
import { publishedName, recordName } from "../../names.ts";
import { note } from "../caller.ts";
import { checkFleetingData } from "../data/image-volumes.ts";
import type { DownOptions } from "../down.ts";
import { pointBeforeRemoval } from "../history/before-removal.ts";
import { findHistory, withHistory } from "../history/project-history.ts";
import { noteUnsavedChange } from "../history/unsaved-change.ts";
import { operate } from "../lease/operate.ts";
import { apiOf, keyOf, type ProjectApi, type ProjectTarget } from "../project-api.ts";
import { refusal } from "../refusal.ts";
import { endInOrder, prune, stopServices } from "../removal.ts";
import { hasCompleted } from "../service-state.ts";
import { belongsTo, publishedBy } from "../up/untouched.ts";
import { dependsOn, isJob, membersOf, type Running } from "../workloads.ts";
import { closureOf, hasAny, isInFiles, type LifeOptions, notUp, readProject, readServices } from "./choice.ts";
import { checkDependants } from "./node-support.ts";
import { stopWorkload } from "./steps.ts";

const namesOf = (running: Running): readonly string[] => membersOf(running).map(({ service }) => service);

function refuseParts(chosen: readonly Running[], services: readonly string[]): void {
  const shared = chosen.map(namesOf).find((names) => names.some((name) => !services.includes(name)));
  if (shared !== undefined) throw refusal(`${shared.join(" and ")} share a pod through network_mode. Name all of them`);
}

/** A Job keeps its finished pods. */
function withPodsToEnd(running: Running): Running {
  return isJob(running.workload) ? { ...running, pods: running.pods.filter((pod) => !isPodFinished(pod)) } : running;
}

async function stop(api: ProjectApi, options: LifeOptions): Promise<void> {
  const { services = [], local, graceSeconds } = options;
  const all = await readServices(api, options);
  if (all.length === 0) {
    // As under Compose, so that a script can stop an app in any state. A misspelt project is still an error.
    if ((await api.get("ConfigMap", recordName)) === undefined) throw notUp(api);
    return note(api.caller, `the project ${api.namespace} is down`);
  }
  const isChosen = (one: Running): boolean =>
    services.length > 0 ? hasAny(one, services) : local === undefined || isInFiles(one, local);
  if (services.length > 0) refuseParts(all.filter(isChosen), services);
  // One that has completed stays so, with its log.
  const chosen = all.filter((one) => isChosen(one) && !hasCompleted(one.workload));
  await checkDependants(
    api,
    chosen,
    all.filter((one) => !isChosen(one)),
  );
  await checkFleetingData(api, chosen);
  if (chosen.length > 0) await noteUnsavedChange(api, (await findHistory(api)).history);
  await endInOrder(api, chosen.map(withPodsToEnd), { verb: "stopping", write: stopWorkload, graceSeconds });
}

/** Stops services, each before its dependencies. They keep their data, addresses and settings, and stay stopped until they are started. */
export function stopProject(target: ProjectTarget, options: LifeOptions = {}): Promise<void> {
  return operate(target, "compose stop", (leased) => stop(apiOf(leased), options));
}

async function remove(
  api: ProjectApi,
  options: LifeOptions & Pick<DownOptions, "skipsSnapshot">,
): Promise<readonly string[]> {
  const project = await withHistory(api);
  const { services = [], graceSeconds, skipsSnapshot = false } = options;
  const all = await readProject(api, options);
  const named = all.filter((one) => hasAny(one, services));
  // The others in a pod depend on its first service.
  refuseParts(
    named.filter((one) => !services.includes(namesOf(one)[0] ?? "")),
    services,
  );
  const chosen = closureOf(named, all, dependsOn);
  const names = chosen.flatMap(namesOf);
  if (skipsSnapshot) await noteUnsavedChange(api, project.history);
  else await pointBeforeRemoval(project, chosen, all);
  await stopServices(api, chosen, graceSeconds);
  const last = api.uninterrupted();
  const published = await publishedBy(
    last,
    all.filter((one) => !chosen.includes(one)).map(({ workload }) => workload),
  );
  if (published !== undefined) await last.apply(published);
  await prune(last, [], (object) =>
    keyOf(object) === `Service ${publishedName}` ? published !== undefined : !belongsTo(names, object),
  );
  return names;
}

/** Removes the named services and, as Compose does, those that depend on them. Their data stays. Resolves with their names. */
export function removeServices(
  target: ProjectTarget,
  options: LifeOptions & Pick<DownOptions, "skipsSnapshot">,
): Promise<readonly string[]> {
  return operate(target, "compose down", (leased) => remove(apiOf(leased), options));
}
