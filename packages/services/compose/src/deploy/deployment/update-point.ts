/** What an `up` is about to change, and so which point it takes. */
import { isDeepStrictEqual } from "node:util";
import { markedPoint, restoredDigestsOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { parseRecord } from "../../record.ts";
import { keyOf, type ProjectApi } from "../api/project-api.ts";
import { isRecordObject } from "../cluster/project-record.ts";
import type { Step } from "../cluster/rollout.ts";
import { stateOfService } from "../cluster/service-state.ts";
import { tagOf } from "../cluster/template-additions.ts";
import {
  belongsTo,
  containersIn,
  digestOf,
  isJob,
  isStopped,
  runningReplicasOf,
  serviceOf,
} from "../cluster/workloads.ts";
import { hasServices, type ProjectHistory } from "../history/project-history.ts";
import type { PointCause } from "../history/take-point.ts";
import { fingerprintOf, originOf } from "../local/origin.ts";
import { obsoleteOf, type Survey } from "./survey.ts";

/** The Secrets and ConfigMaps of a service are named after their content, so a change shows in its template. */
const networkKinds = ["Ingress", "Service", "NetworkPolicy"];

/** A pull also adds the digest that a service runs already. */
function hasNewImage({ workload, live }: Step): boolean {
  return containersIn(workload).some((container) => {
    const { name, image } = container;
    if (live === undefined || containersIn(live.workload).some((one) => one.name === name && one.image === image))
      return false;
    const digests = [restoredDigestsOf(live.workload).get(name), ...live.pods.map((pod) => digestOf(pod, name))];
    return !digests.some((digest) => tagOf(workload, container) + digest === image);
  });
}

function editOf(step: Step): string | undefined {
  const { workload, live, isEdited } = step;
  if (live === undefined) return "new";
  if (hasNewImage(step)) return "new image";
  if (isEdited) return "changed";
  return runningReplicasOf(workload) === runningReplicasOf(live.workload) ? undefined : "scaled";
}

function editsOfServices(found: Survey, steps: readonly Step[]): readonly string[] {
  const edited = steps.flatMap((step) => {
    const edit = editOf(step);
    return edit === undefined ? [] : `${serviceOf(step.workload)}: ${edit}`;
  });
  return [...edited, ...obsoleteOf(found).map(({ workload }) => `${serviceOf(workload)}: removed`)];
}

/** No service is left to compare with, so this goes by the record and the last point that has any. */
async function editsAfterDown(
  { given, record, translation, followed }: Survey,
  steps: readonly Step[],
  { points, lastRollback }: ProjectHistory,
): Promise<readonly string[]> {
  const next = translation.objects.find(isRecordObject);
  const earlier = Object.values(points.findLast(hasServices)?.images ?? {});
  const isKnown = ({ image = "" }: { readonly image?: string }): boolean => {
    const [, digest] = image.split("@");
    return digest === undefined || earlier.some((one) => one.endsWith(`@${digest}`));
  };
  const pulled = steps.filter(({ workload }) => !containersIn(workload).every(isKnown));
  // Nothing has the versions of followed directories any more, and a rollback keeps the fingerprint of the files that it has undone.
  const isComparable = followed.length === 0 && (lastRollback?.undo ?? 0) <= (markedPoint({ points })?.number ?? 0);
  const hasSameFiles =
    isComparable && record && next && originOf(record).fingerprint === (await fingerprintOf(given, next));
  return [...pulled.map(({ workload }) => `${serviceOf(workload)}: new image`), ...(hasSameFiles ? [] : ["new files"])];
}

function editsOfData({ record, translation, imports }: Survey): readonly string[] {
  const { flags } = parseRecord(translation.objects.find(isRecordObject));
  return [
    ...imports.flatMap(({ volume, isCopy }) => (isCopy ? [] : `${volume}: imported`)),
    ...(isDeepStrictEqual(flags, parseRecord(record).flags) ? [] : ["new settings"]),
  ];
}

function essenceOf(object: KubernetesObject & { readonly spec?: unknown }): unknown {
  return [object.spec, object.metadata.annotations];
}

async function changesNetwork(api: ProjectApi, { translation, untouched }: Survey): Promise<boolean> {
  const live = new Map((await api.listOwn(...networkKinds)).map((object) => [keyOf(object), object]));
  for (const object of translation.objects.filter(({ kind }) => networkKinds.includes(kind))) {
    const before = live.get(keyOf(object));
    if (before === undefined || !isDeepStrictEqual(essenceOf(await api.dryRun(object)), essenceOf(before))) return true;
    live.delete(keyOf(object));
  }
  return live.values().some((object) => !belongsTo(untouched, object));
}

/** The start of a stopped server changes nothing. A migration that runs again may. */
function runsAgain({ workload, live, isChanged, isStart }: Step): boolean {
  return isChanged && !(isStart && live !== undefined && isStopped(live.workload) && !isJob(workload));
}

/** Why the project's present state is not one to go back to, if there is a reason. */
function faultOf({ running }: Survey, { defaultPoint }: ProjectHistory, isUnfinished: boolean): string | undefined {
  if (isUnfinished) return "after an unfinished update";
  const failing = running.find((one) => ["crashed", "failed"].includes(stateOfService(one).phase));
  return failing && defaultPoint !== undefined ? `while ${serviceOf(failing.workload)} failed` : undefined;
}

/** Returns the reason and note of the point to take, or undefined if this `up` changes nothing. `steps` are those after the pulls. */
export async function pointCauseOf(
  api: ProjectApi,
  found: Survey,
  steps: readonly Step[],
  isUnfinished: boolean,
  history: ProjectHistory = { points: [] },
): Promise<PointCause | undefined> {
  const isDown = found.running.length === 0;
  const edits = [
    ...(isDown ? await editsAfterDown(found, steps, history) : editsOfServices(found, steps)),
    ...editsOfData(found),
  ];
  if (edits.length === 0 && !isDown && (await changesNetwork(api, found))) edits.push("new hosts or ports");
  const fault = faultOf(found, history, isUnfinished);
  if (edits.length > 0 && fault === undefined) return { reason: "update", note: edits.join(", ") };
  const again = steps.filter(runsAgain).map(({ workload }) => `${serviceOf(workload)}: started again`);
  const changes = (edits.length > 0 ? edits : again).join(", ");
  if (changes === "") return undefined;
  return { reason: "interim", note: fault === undefined ? changes : `${changes} (${fault})` };
}
