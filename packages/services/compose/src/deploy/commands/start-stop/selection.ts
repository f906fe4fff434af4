/** Which services `stop`, `start`, `restart` and `down SERVICE` work on. */
import { FabricError } from "@revoada/fabric";
import { restartAnnotation } from "@revoada/workload/internal/objects";
import { profilesAnnotation } from "../../../names.ts";
import { isScheduled } from "../../../pod/schedule.ts";
import type { ComposeProject } from "../../../types.ts";
import { refusal } from "../../api/errors.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { selectServices } from "../../cluster/live-services.ts";
import {
  canEnd,
  isJob,
  liveServicesOf,
  type LiveWorkload,
  readLiveWorkloads,
  serviceOf,
} from "../../cluster/workloads.ts";
import type { ComposeProgram } from "../../local/compose-program.ts";
import { configOf } from "../../local/config.ts";

/** What to stop, start, restart or remove. */
export interface LifecycleOptions {
  /** By default, those of the enabled profiles. */
  readonly services?: readonly string[] | undefined;
  /** The project whose files gave the name. It says which services are enabled. See `checkDirectory`. */
  readonly local?: ComposeProject | undefined;
  /** The reader of those files. With it, a service whose mounted files have been edited is not started with the old ones. */
  readonly program?: ComposeProgram | undefined;
  /** The enabled profiles, without `local`. */
  readonly profiles?: readonly string[] | undefined;
  /** `start` leaves out dependencies, and `restart` the services that restart with these. */
  readonly noDeps?: boolean | undefined;
  /** Instead of each service's `stop_grace_period`. */
  readonly graceSeconds?: number | undefined;
  /** How long the services may take to start. Default: 10 minutes, and the time that their health checks allow. */
  readonly timeoutMs?: number | undefined;
}

export function hasAny(running: LiveWorkload, names: readonly string[]): boolean {
  return liveServicesOf(running).some(({ service }) => names.includes(service));
}

/** All workloads of the project. Rejects with `FACE_RESOURCE_NOT_FOUND` for an unknown name. */
export async function readProject(
  api: ProjectApi,
  { services = [] }: LifecycleOptions,
): Promise<readonly LiveWorkload[]> {
  if (services.length > 0) await selectServices(api, services);
  return readLiveWorkloads(api);
}

/** As {@link readProject}, but without the scheduled jobs, which Docker neither stops nor starts. */
export async function readServices(api: ProjectApi, options: LifecycleOptions): Promise<readonly LiveWorkload[]> {
  const all = await readProject(api, options);
  const job = all.find((one) => isScheduled(one.workload) && hasAny(one, options.services ?? []));
  if (job !== undefined)
    throw refusal(
      `${serviceOf(job.workload)} is a job. Start it with revoada compose run, or end its schedule with down`,
    );
  return all.filter(({ workload }) => !isScheduled(workload));
}

export function notUp({ namespace, client }: ProjectApi): FabricError {
  const message = `the project ${namespace} is not up at ${client.origin}. Run in its directory: revoada compose up`;
  return new FabricError("FACE_RESOURCE_NOT_FOUND", message);
}

export function isInFiles(running: LiveWorkload, local: ComposeProject): boolean {
  return hasAny(running, Object.keys(configOf(local).services ?? {}));
}

/**
 * Whether a command may start a service that it does not name. Without the files, Docker would start all. We leave out those of
 * other profiles that can end, because such a service may be the restore of a backup.
 */
export function isEnabled(running: LiveWorkload, { local, profiles = [] }: LifecycleOptions): boolean {
  if (local !== undefined) return isInFiles(running, local);
  const { workload } = running;
  const { annotations = {} } = workload.metadata;
  if (!isJob(workload) && !canEnd(annotations[restartAnnotation])) return true;
  // Earlier releases have not recorded the profiles.
  if (annotations[profilesAnnotation] === undefined) return false;
  const own = JSON.parse(annotations[profilesAnnotation]) as readonly string[];
  return own.length === 0 || profiles.includes("*") || own.some((profile) => profiles.includes(profile));
}

/** `chosen`, and all that `isDrawn` adds to one of those, directly or not. */
export function closureOf(
  chosen: readonly LiveWorkload[],
  all: readonly LiveWorkload[],
  isDrawn: (other: LiveWorkload, by: LiveWorkload) => boolean,
): readonly LiveWorkload[] {
  const found = new Set(chosen);
  for (const one of found) for (const other of all) if (isDrawn(other, one)) found.add(other);
  return [...found];
}

export const serviceNamesOf = (running: LiveWorkload): readonly string[] =>
  liveServicesOf(running).map(({ service }) => service);

export function refusePartOfPod(chosen: readonly LiveWorkload[], services: readonly string[]): void {
  const shared = chosen.map(serviceNamesOf).find((names) => names.some((name) => !services.includes(name)));
  if (shared !== undefined) throw refusal(`${shared.join(" and ")} share a pod through network_mode. Name all of them`);
}
