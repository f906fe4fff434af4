/** `up`: runs the phases of a deployment in their order. */
import type { ComposeProject } from "../../types.ts";
import { warn, warningOnce } from "../api/caller.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../api/project-api.ts";
import { withLease } from "../cluster/lease/with-lease.ts";
import { isRecordObject } from "../cluster/project-record.ts";
import { startStep, withoutStarts } from "../cluster/restart.ts";
import { defaultTimeoutMs, rollOut, type Step } from "../cluster/rollout.ts";
import { belongsTo } from "../cluster/workloads.ts";
import { awaitStandbys } from "../data/await-standbys.ts";
import { noteLoneData } from "../data/claims.ts";
import { awaitConversions, convertClaims, planConversions, type PlannedConversion } from "../deployment/conversions.ts";
import { checkEphemeralData, type ImageVolumes } from "../data/image-volumes.ts";
import { droppedCopies, pruneReadOnlyCopies, restartOutdated } from "../data/read-only-copies/update.ts";
import { type Change, changesOf, claimChangesOf, dataChangesOf, networkChangesOf } from "../deployment/changes.ts";
import { install } from "../deployment/install.ts";
import type { DeployOptions } from "../deployment/options.ts";
import { planSteps, withFollowers } from "../deployment/plan.ts";
import { prepare, replacedBy, withNamespace } from "../deployment/prepare.ts";
import { prune } from "../deployment/prune.ts";
import { type Survey, survey } from "../deployment/survey.ts";
import { UpdateHistory } from "../deployment/update-history.ts";
import { withHistory } from "../history/project-history.ts";
import type { ComposeProgram } from "../local/compose-program.ts";
import { asPublished } from "../network/client-address.ts";
import { gapsOfHosts, type HostGaps } from "../network/host-gaps.ts";
import { checkHosts } from "../network/host-owners.ts";
import { awaitOutcome, type DeployOutcome } from "../network/outcome.ts";

/** A checked project, and what it takes to run it. It goes stale when the cluster's project changes. */
export interface DeploymentPlan {
  /** Pulls can add restarts, for tags that have moved, and volumes that only the images declare. */
  readonly changes: readonly Change[];
  /** Calls {@link deployProject}, which compares again, since another operation may have changed the project. */
  deploy(): Promise<DeployOutcome>;
}

/** A deployment whose images have been pulled. */
interface Pulled {
  readonly found: Survey;
  readonly steps: readonly Step[];
  /** The steps of the rollout. */
  readonly completed: readonly Step[];
  readonly imageVolumes: ImageVolumes;
  readonly conversions: readonly PlannedConversion[];
  readonly gaps: HostGaps;
  readonly wayBack: UpdateHistory;
}

async function carryOut(api: ProjectApi, pulled: Pulled, options: DeployOptions): Promise<DeployOutcome> {
  const { found, steps, completed, imageVolumes, conversions, gaps, wayBack } = pulled;
  const { timeoutMs = defaultTimeoutMs, skipsHostCheck: skipsVisit = false, noStart = false } = options;
  const { translation, nodes } = found;
  const published = await asPublished(api, translation, nodes);
  await wayBack.beforeInstall(completed);
  const update = await install(api, { ...found, translation: published }, steps, imageVolumes);
  await wayBack.beforeRollout(completed);
  const failure = await convertClaims(api, conversions, completed);
  await restartOutdated(
    api,
    update,
    steps.flatMap(({ workload, isChanged }) => (isChanged ? [] : workload)),
  );
  await rollOut(api, completed, { timeoutMs: options.timeoutMs, failsIfUnhealthy: true });
  // An app may migrate its data at its own start.
  const hasRestarted = completed.some(({ isChanged }) => isChanged) || conversions.some(({ obstacle }) => !obstacle);
  if (!noStart && hasRestarted) await awaitStandbys(api, "up");
  await prune(api, translation.objects, (object) => belongsTo(found.untouched, object));
  const dropped = droppedCopies(found.record, translation.objects.find(isRecordObject));
  await pruneReadOnlyCopies(
    api,
    update,
    dropped,
    steps.map(({ workload }) => workload),
  );
  await noteLoneData(api);
  if (noStart) return { isUp: false, ports: [], urls: [], failure };
  const outcome = await awaitOutcome(api, translation, nodes, { gaps, timeoutMs, skipsVisit, urls: translation.urls });
  return { ...outcome, failure };
}

async function planWith(
  target: ProjectTarget,
  program: ComposeProgram,
  project: ComposeProject,
  options: DeployOptions,
  known: ImageVolumes,
): Promise<DeploymentPlan> {
  const api = apiOf(target);
  const history = await withHistory(api);
  const found = await survey(api, program, project, options, known);
  const wayBack = new UpdateHistory(history, found, options);
  const { translation, running } = found;
  const moves = await checkHosts(api, translation);
  const gaps = await gapsOfHosts(api, translation);
  for (const gap of Object.values(gaps)) warn(api.caller, gap);
  // The API checks an object only in a namespace that exists.
  const planned = found.hasNamespace ? await planSteps(api, translation, running, found.forced) : undefined;
  if (planned !== undefined)
    await checkEphemeralData(api, replacedBy(found, withFollowers(planned)), options.flags ?? {});
  const conversions = await planConversions(api, found, withFollowers(planned ?? []), options);
  const resumed = running.filter(({ workload }) => belongsTo(found.resumed, workload)).map((live) => startStep(live));
  const completed = (steps: readonly Step[]): readonly Step[] =>
    options.noStart ? withoutStarts(steps) : [...resumed, ...steps];
  return {
    changes: [
      ...(await networkChangesOf(api, translation)),
      ...moves.map(({ host, from }) => ({ subject: `host ${host}`, action: `move from the project ${from}` })),
      ...dataChangesOf(found),
      ...claimChangesOf(found, conversions),
      ...changesOf(found, planned && completed(withFollowers(planned)), conversions),
    ],
    deploy: () =>
      wayBack.around(async () => {
        const beforeChange = (steps: readonly Step[]): Promise<void> => wayBack.beforeChange(completed(steps));
        const { steps, imageVolumes } = await prepare(api, found, planned, { ...options, beforeChange });
        if (steps !== undefined)
          return carryOut(
            api,
            { found, steps, completed: completed(steps), imageVolumes, conversions, gaps, wayBack },
            options,
          );
        // The second plan takes a new namespace for one that was there before.
        return withNamespace(api, found, async () =>
          (await planWith(target, program, project, options, new Map([...known, ...imageVolumes]))).deploy(),
        );
      }),
  };
}

/**
 * Pulls the images, imports the data, starts the services in their order, and waits until the app answers. Rejects with a code
 * `COMPOSE_*`. It takes a point of the history first, and never goes back by itself. The next call goes on from where this one has stopped.
 */
export function deployProject(
  target: ProjectTarget,
  program: ComposeProgram,
  project: ComposeProject,
  options: DeployOptions = {},
): Promise<DeployOutcome> {
  return withLease({ ...target, caller: warningOnce(target.caller) }, "compose up", async (leased) => {
    await awaitConversions(apiOf(leased));
    return (await planWith(leased, program, project, options, new Map())).deploy();
  });
}

/** Compares `project`, which `program` has read, with the cluster. Changes nothing. Rejects with `COMPOSE_REFUSED`. */
export async function planDeployment(
  target: ProjectTarget,
  program: ComposeProgram,
  project: ComposeProject,
  options: DeployOptions = {},
): Promise<DeploymentPlan> {
  const own = { ...target, caller: warningOnce(target.caller) };
  const { changes } = await planWith(own, program, project, options, new Map());
  return { changes, deploy: () => deployProject(own, program, project, options) };
}
