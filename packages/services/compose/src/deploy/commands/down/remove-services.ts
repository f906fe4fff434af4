/** `down SERVICE`: removes some services, and leaves the rest of the project running. */
import { publishedName } from "../../../names.ts";
import { apiOf, keyOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { withLease } from "../../cluster/lease/with-lease.ts";
import { stopServices } from "../../cluster/stop.ts";
import { belongsTo, dependsOn } from "../../cluster/workloads.ts";
import { prune } from "../../deployment/prune.ts";
import { publishedBy } from "../../deployment/untouched.ts";
import { withHistory } from "../../history/project-history.ts";
import { pointBeforeRemoval } from "../../history/removal-points.ts";
import { noteUnsavedChange } from "../../history/unsaved-change.ts";
import {
  closureOf,
  hasAny,
  type LifecycleOptions,
  readProject,
  refusePartOfPod,
  serviceNamesOf,
} from "../start-stop/selection.ts";
import type { DownOptions } from "./take-down.ts";

async function remove(
  api: ProjectApi,
  options: LifecycleOptions & Pick<DownOptions, "skipsSnapshot">,
): Promise<readonly string[]> {
  const project = await withHistory(api);
  const { services = [], graceSeconds, skipsSnapshot = false } = options;
  const all = await readProject(api, options);
  const named = all.filter((one) => hasAny(one, services));
  // The others in a pod depend on its first service.
  refusePartOfPod(
    named.filter((one) => !services.includes(serviceNamesOf(one)[0] ?? "")),
    services,
  );
  const chosen = closureOf(named, all, dependsOn);
  const names = chosen.flatMap(serviceNamesOf);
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
  options: LifecycleOptions & Pick<DownOptions, "skipsSnapshot">,
): Promise<readonly string[]> {
  return withLease(target, "compose down", (leased) => remove(apiOf(leased), options));
}
