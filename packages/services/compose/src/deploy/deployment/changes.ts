/** What a deployment will do, for people. */
import { formatBytes } from "@revoada/utils";
import { addressOfAnnotation, guardOf, type PersistentVolumeClaim, wishOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { publishedName } from "../../names.ts";
import { parseRecord } from "../../record.ts";
import { ofImage } from "../../storage/history.ts";
import type { Translation } from "../../types.ts";
import { keyOf, type ProjectApi } from "../api/project-api.ts";
import { isRecordObject } from "../cluster/project-record.ts";
import type { Step } from "../cluster/rollout.ts";
import { isWorkload, serviceOf } from "../cluster/workloads.ts";
import { describeWish } from "../data/claim-requests.ts";
import { requestOf } from "../data/claim-size.ts";
import { claimsIn } from "../data/claims.ts";
import type { PlannedConversion } from "./conversions.ts";
import { droppedCopies } from "../data/read-only-copies/update.ts";
import { describeReadOnlyCopy } from "../data/read-only-copies/versions.ts";
import { originOf } from "../local/origin.ts";
import { seesClients } from "../network/addresses.ts";
import { describeGuard } from "../network/guards.ts";
import { obsoleteOf, type Survey } from "./survey.ts";

/** One line of a plan. */
export interface Change {
  /** Such as `service web`, `claim data` or `volume ./data`. */
  readonly subject: string;
  /** What happens to it, for people: `create`, `recreate`, `start`, `keep`, `remove`, `import 2.0 MiB`. */
  readonly action: string;
}

function actionOf({ live, isChanged, isStart }: Step, conversions: readonly PlannedConversion[]): string {
  if (live === undefined) return "create";
  if (isStart) return "start";
  if (isChanged) return "recreate";
  return conversions.some(({ restarted, obstacle }) => obstacle === undefined && restarted.includes(live))
    ? "restart"
    : "keep";
}

/** Without `steps`, the namespace is new, and so is every service. */
export function changesOf(
  found: Survey,
  steps: readonly Step[] | undefined,
  conversions: readonly PlannedConversion[] = [],
): readonly Change[] {
  const { translation, imports } = found;
  const workloads = translation.objects.filter(isWorkload);
  const all = steps ?? workloads.map((workload) => ({ workload, live: undefined, isChanged: true }));
  const obsolete = obsoleteOf(found).map(({ workload }) => serviceOf(workload));
  const names = all.map(({ workload }) => serviceOf(workload));
  return [
    ...imports.flatMap(({ volume, bytes, isCopy, origin }) =>
      isCopy
        ? []
        : { subject: `volume ${volume}`, action: `import ${formatBytes(bytes)}${origin ? ` from ${origin}` : ""}` },
    ),
    ...found.followed.map((one) => ({ subject: `volume ${one.volume}`, action: describeReadOnlyCopy(one) })),
    ...droppedCopies(found.record, translation.objects.find(isRecordObject)).map(({ volume }) => ({
      subject: `volume ${volume}`,
      action: "delete its read-only copy",
    })),
    ...obsolete
      .filter((name) => !names.includes(name))
      .map((name) => ({ subject: `service ${name}`, action: "remove" })),
    ...all.map((step) => {
      const name = serviceOf(step.workload);
      // It has changed its kind, as from a Job of an earlier release.
      return { subject: `service ${name}`, action: obsolete.includes(name) ? "recreate" : actionOf(step, conversions) };
    }),
  ];
}

function actionOfConversion(claim: PersistentVolumeClaim, { state, obstacle }: PlannedConversion): string {
  if (obstacle !== undefined) return `keep; it ${state}: ${obstacle}`;
  return `convert to a standby volume with a copy, a history, ${describeWish(claim)}`;
}

export function* claimChangesOf(
  { translation, claims }: Survey,
  conversions: readonly PlannedConversion[],
): Generator<Change> {
  for (const claim of claimsIn(translation)) {
    const { name } = claim.metadata;
    const subject = `claim ${name}`;
    const live: PersistentVolumeClaim | undefined = claims.find(({ metadata }) => metadata.name === name);
    const conversion = conversions.find((one) => one.claim === name);
    if (live === undefined) continue;
    if (conversion !== undefined) yield { subject, action: actionOfConversion(claim, conversion) };
    else if (wishOf(live) !== wishOf(claim)) yield { subject, action: `give it ${describeWish(claim)}` };
    else if (requestOf(live) !== requestOf(claim)) yield { subject, action: `resize to ${requestOf(claim)}` };
  }
}

export function* dataChangesOf({ record: stored, project, translation }: Survey): Generator<Change> {
  const origin = stored && originOf(stored);
  if (origin?.isMarked !== true || origin.directory !== project.directory)
    yield { subject: `directory ${project.directory}`, action: "mark as the project's" };
  const before = [...parseRecord(stored).places].filter(([volume]) => !volume.endsWith(ofImage));
  const { places, retired } = parseRecord(translation.objects.find(isRecordObject));
  for (const [earlier, place] of before) {
    if (places.get(earlier) === place || !place.startsWith("claim ")) continue;
    const [volume] = [...places].find(([, other]) => other === place) ?? [];
    if (volume !== undefined) yield { subject: `volume ${volume}`, action: `keep the data of ${earlier}` };
    else if (retired.has(place)) yield { subject: `volume ${earlier}`, action: `leave its data in ${place}` };
  }
}

const named = (objects: readonly KubernetesObject[], name: string): KubernetesObject | undefined =>
  objects.find((object) => keyOf(object) === `Service ${name}`);

function guardChangesOf(objects: readonly KubernetesObject[], live: readonly KubernetesObject[]): readonly Change[] {
  const stepsOf = (service: KubernetesObject | undefined): string => JSON.stringify(service ? guardOf(service) : []);
  return objects
    .filter((one) => one.kind === "Service" && stepsOf(one) !== stepsOf(named(live, one.metadata.name)))
    .map((one) => ({ subject: `guard of ${serviceOf(one)}`, action: describeGuard(guardOf(one)) }));
}

export async function networkChangesOf(api: ProjectApi, { objects }: Translation): Promise<readonly Change[]> {
  const live = await api.listOwn("Service");
  const addressed = objects.filter(({ metadata }) => {
    const owner = metadata.annotations?.[addressOfAnnotation];
    return owner !== undefined && named(live, owner) !== undefined && named(live, metadata.name) === undefined;
  });
  const created = Array.from(new Set(addressed.map(serviceOf)), (name) => ({
    subject: `address of ${name}`,
    action: "create",
  }));
  const changes = [...guardChangesOf(objects, live), ...created];
  const before = named(live, publishedName);
  const after = named(objects, publishedName);
  if (before === undefined || after === undefined || seesClients(before) === seesClients(after)) return changes;
  return [...changes, { subject: "clients' addresses", action: seesClients(after) ? "show" : "hide" }];
}
