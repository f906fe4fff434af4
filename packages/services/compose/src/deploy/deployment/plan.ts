/** Compares a translation with the cluster, and lets the API check every write in a dry run. */
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { isFabricError } from "@revoada/fabric";
import { restartAnnotation } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { unstableDependenciesOf, withoutNewTimings } from "../../migrations/pods.ts";
import { restartsWithAnnotation } from "../../names.ts";
import { asStored, isScheduled } from "../../pod/schedule.ts";
import type { Translation } from "../../types.ts";
import { warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { keyOf, type ProjectApi } from "../api/project-api.ts";
import { helperMetadata } from "../cluster/helper-pods.ts";
import { readPullRecord } from "../cluster/pull-record.ts";
import type { Step } from "../cluster/rollout.ts";
import { cannotPull, hasCompleted, needsStart, stateOfService } from "../cluster/service-state.ts";
import { isRecreated, recreated, startedAgain, withAdditionsOf } from "../cluster/template-additions.ts";
import {
  annotationOf,
  belongsTo,
  currentEndings,
  dependenciesOf,
  isJob,
  isWorkload,
  type LiveWorkload,
  replicasAnnotation,
  replicasOf,
  servicesAnnotation,
  type Workload,
} from "../cluster/workloads.ts";
import { withRecordedImages } from "./recorded-images.ts";

/** On a Job, which is immutable: the digest of its translated spec. */
const digestAnnotation = "compose.revoada.dev/digest";

function annotated(workload: Workload, { services }: Translation): Workload {
  const { metadata, spec } = workload;
  const definition = isScheduled(workload) ? asStored(workload) : spec;
  const members = services.filter(({ objectName }) => objectName === metadata.name);
  const annotations = {
    ...metadata.annotations,
    [servicesAnnotation]: JSON.stringify(Object.fromEntries(members.map(({ container, name }) => [container, name]))),
    ...(!isJob(workload) && { [replicasAnnotation]: String(replicasOf(workload)) }),
    ...(isJob(workload) && {
      [digestAnnotation]: createHash("sha256").update(JSON.stringify(definition)).digest("hex"),
    }),
  };
  return { ...workload, metadata: { ...metadata, annotations } };
}

function refusedBy(object: KubernetesObject): (error: unknown) => never {
  return (error) => {
    if (!isFabricError(error, "KUBERNETES_INVALID", "KUBERNETES_FORBIDDEN", "KUBERNETES_FAILED")) throw error;
    throw refusal(`the cluster refuses the ${keyOf(object)}: ${error.message}`);
  };
}

async function check<T extends KubernetesObject>(api: ProjectApi, object: T): Promise<T> {
  const live = await api.get(asStored(object).kind, object.metadata.name).catch(refusedBy(object));
  if (live !== undefined && !api.owns(live))
    throw refusal(`the ${keyOf(object)} exists, and is not of this project. Delete it, or choose another name with -p`);
  if (live?.metadata.deletionTimestamp !== undefined) throw refusal(`the ${keyOf(object)} is being deleted`);
  return api.dryRun(object, (text) => warn(api.caller, `${keyOf(object)}: ${text}`)).catch(refusedBy(object));
}

/** Pod Security, LimitRanges and quotas judge only pods, which a controller creates after the old ones have stopped. */
async function checkPod(api: ProjectApi, { workload, live }: Step): Promise<void> {
  const { metadata, spec } = workload.spec.template;
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name: helperMetadata("check").name }, spec };
  await api.dryRun(pod).catch((error: unknown) => {
    const countsOldPod = live !== undefined && isFabricError(error) && error.message.includes("exceeded quota");
    if (!countsOldPod) refusedBy(workload)(error);
  });
}

async function differs(api: ProjectApi, workload: Workload, live: Workload | undefined): Promise<boolean> {
  if (live === undefined || !isJob(live))
    return !isDeepStrictEqual((await check(api, workload)).spec.template, live?.spec.template);
  const { metadata } = workload;
  await api
    .dryRun({ ...workload, metadata: { ...metadata, name: helperMetadata("check").name } })
    .catch(refusedBy(workload));
  return metadata.annotations?.[digestAnnotation] !== live.metadata.annotations?.[digestAnnotation];
}

async function planService(
  api: ProjectApi,
  wanted: Workload,
  live: LiveWorkload | undefined,
  isForced: boolean,
): Promise<Step> {
  const workload = live === undefined ? wanted : withAdditionsOf(live.workload, wanted);
  const earlier = live && withoutNewTimings(live.workload, workload);
  const isEdited = await differs(api, earlier ?? workload, live?.workload);
  const policy = live?.workload.metadata.annotations?.[restartAnnotation];
  // The policy is not in the template. Projects of earlier releases get it without a restart.
  const hasNewPolicy = policy !== undefined && policy !== wanted.metadata.annotations?.[restartAnnotation];
  const isRenewed = isForced || hasNewPolicy;
  if (live !== undefined && !isEdited && !isRenewed && needsStart(live.workload)) {
    const hasEnded = currentEndings(live.workload).length > 0;
    return {
      workload: hasEnded ? startedAgain(workload) : (earlier ?? workload),
      live,
      isChanged: true,
      isStart: true,
    };
  }
  // A container that keeps failing would wait minutes for its next attempt, although its cause may just have been mended.
  const isFailing = live !== undefined && (stateOfService(live).phase === "crashed" || live.pods.some(cannotPull));
  const isChanged = isEdited || isFailing || isRenewed;
  if (!isChanged) return { workload: earlier ?? workload, live, isChanged, isEdited };
  const step = { workload: isEdited ? workload : recreated(workload), live, isChanged };
  await checkPod(api, step);
  return { ...step, isEdited: isEdited || hasNewPolicy };
}

/** The objects that belong to the project alone, except its workloads. */
export function supportingObjects({ objects }: Translation): readonly KubernetesObject[] {
  return objects.filter((object) => !isWorkload(object) && !["Namespace", "StorageClass"].includes(object.kind));
}

/** Changes nothing. Rejects with `COMPOSE_REFUSED`. */
export async function planSteps(
  api: ProjectApi,
  translation: Translation,
  running: readonly LiveWorkload[],
  forced: readonly string[],
): Promise<readonly Step[]> {
  for (const object of supportingObjects(translation)) await check(api, object);
  const services = await api.listOwn("Service");
  const steps: Step[] = [];
  for (const workload of translation.objects.filter(isWorkload)) {
    const live = running.find((one) => keyOf(one.workload) === keyOf(workload));
    const step = await planService(api, annotated(workload, translation), live, belongsTo(forced, workload));
    steps.push({ ...step, unstableDependencies: unstableDependenciesOf(live, services) });
  }
  return withRecordedImages(await readPullRecord(api, running), steps);
}

/** Restarts the services that restart with a dependency, also where the file has not changed. Dependencies come first. */
export function withFollowers(steps: readonly Step[]): readonly Step[] {
  const recreations = new Set<string>();
  const changed = new Set(
    steps
      .filter(({ live, isChanged }) => isChanged && !(live && hasCompleted(live.workload)))
      .map(({ workload }) => workload.metadata.name),
  );
  return steps.map((step) => {
    const { workload, live, isChanged, unstableDependencies = [] } = step;
    const follows =
      unstableDependencies.some((name) => changed.has(name) || recreations.has(name)) ||
      (annotationOf(workload, restartsWithAnnotation) !== undefined &&
        dependenciesOf(workload).some(({ name }) => recreations.has(name)));
    if (follows || (live !== undefined && isRecreated(live.workload, workload)))
      recreations.add(workload.metadata.name);
    return follows && !isChanged ? { live, workload: recreated(workload), isChanged: true } : step;
  });
}
