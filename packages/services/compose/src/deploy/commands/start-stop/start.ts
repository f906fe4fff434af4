import { guessFollows } from "../../../migrations/pods.ts";
import { followsAnnotation } from "../../../names.ts";
import { note } from "../../api/caller.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { withLease } from "../../cluster/lease/with-lease.ts";
import { restartStep, startStep } from "../../cluster/restart.ts";
import { rollOut, type Step } from "../../cluster/rollout.ts";
import { dependsOn, type LiveWorkload, serviceOf } from "../../cluster/workloads.ts";
import { checkEphemeralData } from "../../data/image-volumes.ts";
import { checkEditedFiles } from "./edited-files.ts";
import { closureOf, hasAny, isEnabled, type LifecycleOptions, notUp, readServices } from "./selection.ts";

/** Whether `depends_on` has `restart: true`. */
function follows(running: LiveWorkload, dependency: LiveWorkload): boolean {
  const { workload } = running;
  const json = workload.metadata.annotations?.[followsAnnotation];
  if (json === undefined) return guessFollows(running, dependency);
  return (JSON.parse(json) as readonly string[]).includes(dependency.workload.metadata.name);
}

async function run(
  api: ProjectApi,
  options: LifecycleOptions,
  isDrawn: (other: LiveWorkload, by: LiveWorkload) => boolean,
  stepOf: (live: LiveWorkload) => Step,
): Promise<void> {
  const { services = [], local, program, noDeps, timeoutMs } = options;
  const all = await readServices(api, options);
  if (all.length === 0) throw notUp(api);
  const asked = all.filter((one) => (services.length === 0 ? isEnabled(one, options) : hasAny(one, services)));
  const chosen = noDeps ? asked : closureOf(asked, all, isDrawn);
  if (services.length === 0 && local === undefined)
    for (const { workload } of all.filter((one) => !chosen.includes(one)))
      note(api.caller, `${serviceOf(workload)}: left alone, as it may belong to a profile. To start it, name it`);
  const steps = chosen.map(stepOf);
  const restarted = steps.filter(({ isChanged, isStart }) => isChanged && !isStart).flatMap(({ live }) => live ?? []);
  await checkEphemeralData(api, restarted);
  const starting = steps.flatMap(({ live, isChanged }) => (isChanged && live ? live : []));
  if (program !== undefined) await checkEditedFiles(api, program, starting);
  await rollOut(api, steps, { timeoutMs });
}

/**
 * Starts the services that are stopped or have ended, and their dependencies, in their order. It applies no edit of the files.
 * Resolves once they run or have succeeded. Rejects with `COMPOSE_REFUSED`, `COMPOSE_SERVICE_FAILED` or `COMPOSE_TIMEOUT`.
 */
export function startProject(target: ProjectTarget, options: LifecycleOptions = {}): Promise<void> {
  return withLease(target, "compose start", (leased) =>
    run(apiOf(leased), options, (other, by) => dependsOn(by, other), startStep),
  );
}

/** As {@link startProject}, but it also replaces running containers, and takes along the services that restart with these. */
export function restartProject(target: ProjectTarget, options: LifecycleOptions = {}): Promise<void> {
  const isDrawn = (other: LiveWorkload, by: LiveWorkload): boolean => follows(other, by) && isEnabled(other, options);
  const stepOf = (live: LiveWorkload): Step => restartStep(live, options.graceSeconds);
  return withLease(target, "compose restart", (leased) => run(apiOf(leased), options, isDrawn, stepOf));
}
