/** What a rollback writes. */
import { idOf, inPlaceOf, laterPrograms, presentAccess, reowned, restoredService } from "@revoada/backup/internal";
import { claimRefsOf, withJobSelector } from "@revoada/workload/internal/controller";
import { withRestoredImages } from "@revoada/workload/internal/images";
import {
  controllerOf,
  type CronJob,
  isHeldWithProject,
  isPodFinished,
  isSame,
  isViewer,
  type Job,
  type Service,
  timestamp,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { type Capture, essenceOf, isPart, observedAnnotations } from "./capture.ts";
import { type Ingress, takenHosts, withoutHosts } from "./hosts.ts";
import { isFinishedJob, isPod, isProgram, isWorkload, type Objects } from "./kinds.ts";
import { isRecord, keyOf, serviceOf } from "./names.ts";
import { refuse } from "./refusal.ts";
import { restoredRecord } from "./settings.ts";

export interface Situation {
  readonly saved: Capture;
  /** The objects of the namespace. */
  readonly present: Objects;
  /** The Services, Ingresses, access records and Service range of the whole cluster. */
  readonly cluster: Objects;
  /** The claim whose files go back. */
  readonly claim: string | undefined;
  /** The namespace for which automatic HTTPS has reserved a host. */
  readonly ownerOfHost: (host: string) => string | undefined;
  readonly newUid: () => string;
  readonly wallMs: number;
}

export interface Plan {
  /** The project's objects afterwards. */
  readonly project: Objects;
  /** Those of them that change, and the other programs that are stopped. */
  readonly written: Objects;
  readonly deleted: Objects;
  readonly warnings: readonly string[];
}

type ById = ReadonlyMap<string, KubernetesObject>;

function check(saved: KubernetesObject, present: ById): void {
  const now = present.get(idOf(saved));
  if (now !== undefined && !isPart(now))
    refuse(`the ${keyOf(now)} exists, and is not of this project. Delete it first`);
  if (now?.metadata.deletionTimestamp !== undefined)
    refuse(`the ${keyOf(now)} is being deleted. Try again once it is gone`);
  if (!isWorkload(saved)) return;
  for (const ref of claimRefsOf({ metadata: saved.metadata, spec: saved.spec.template.spec } as Pod)) {
    const claim = [...present.values()].find((one) => keyOf(one) === `${ref.kind} ${ref.name}`);
    if (claim === undefined || claim.metadata.deletionTimestamp !== undefined)
      refuse(`${serviceOf(saved)} used the claim ${ref.name}, which is gone. Create it again, or choose a later point`);
  }
}

/** A new uid disowns the pods, and their handovers of later images. */
function renewed(object: KubernetesObject, { newUid }: Situation): KubernetesObject {
  return { ...object, metadata: { ...object.metadata, uid: newUid() } };
}

function withPresentAddress(saved: Service, now: Service | undefined): Service {
  if (saved.spec?.type !== "LoadBalancer" || now?.spec?.type !== "LoadBalancer") return saved;
  const { loadBalancerIP: _, ...spec } = saved.spec;
  const { loadBalancerIP } = now.spec;
  return { ...saved, spec: { ...spec, ...(loadBalancerIP && { loadBalancerIP }) } };
}

/** An Ingress keeps its address and the state of its certificates. */
function withPresentState(saved: Ingress, now: Ingress | undefined): Ingress {
  const observed = Object.entries(now?.metadata.annotations ?? {}).filter(([key]) => observedAnnotations.includes(key));
  const annotations = { ...saved.metadata.annotations, ...Object.fromEntries(observed) };
  return { ...saved, metadata: { ...saved.metadata, annotations }, ...(now?.status && { status: now.status }) };
}

/** The saved objects, each as it is to be stored. */
function restoredObjects(situation: Situation, present: ById, warnings: string[]): Objects {
  const { saved, cluster, ownerOfHost } = situation;
  const ingresses = (objects: Objects): readonly Ingress[] => objects.filter(({ kind }) => kind === "Ingress");
  const taken = takenHosts(ingresses(saved.objects), ingresses(cluster), ownerOfHost);
  for (const [host, namespace] of taken)
    warnings.push(`${host} now belongs to the namespace ${namespace}, and stays there`);
  const restored = (object: KubernetesObject): Objects => {
    const now = present.get(idOf(object));
    if (object.kind === "ReplicaSet") return [renewed(object, situation)];
    if (object.kind === "Job") {
      // The same run keeps its pod, for the log.
      if (isFinishedJob(object) && now !== undefined && isSame(essenceOf(now), object)) return [now];
      return [withJobSelector(renewed(withRestoredImages(object, saved.images), situation) as Job)];
    }
    let objects: Objects = [withRestoredImages(object, saved.images)];
    if (object.kind === "CronJob") {
      // Without the time of its last run, it would run at once for a time that has passed.
      const status = now ? (now as CronJob).status : { lastScheduleTime: timestamp(situation.wallMs) };
      objects = objects.map((one) => ({ ...one, ...(status && { status }) }));
    }
    if (isRecord(object)) objects = [restoredRecord(object, now)];
    if (object.kind === "Ingress") objects = [withoutHosts(withPresentState(object, now), taken) ?? []].flat();
    if (object.kind === "Service") {
      const result = restoredService(withPresentAddress(object, now), { present: cluster });
      warnings.push(...result.notes);
      ({ objects } = result);
    }
    return objects.map((one) => inPlaceOf(one, now));
  };
  const objects = saved.objects.flatMap(restored);
  const all = new Map([...present, ...objects.map((one) => [idOf(one), one] as const)]);
  return objects.map((one) => reowned(one, all));
}

function isUnchanged(next: KubernetesObject, now: KubernetesObject | undefined): boolean {
  // `down` and `up` create the Secrets of shipped files again, and those would not fit into one commit.
  const plain = (one: KubernetesObject): object => {
    const metadata = { ...one.metadata, generation: 0, creationTimestamp: "", managedFields: [] };
    return essenceOf({ ...one, metadata });
  };
  // A Deployment loses its ReplicaSets, so its status is void.
  return now !== undefined && next.kind !== "Deployment" && isSame(plain(next), plain(now));
}

/** Programs of the namespace that are not the project's, and did not exist at the point, stay off its files. */
function stoppedOthers({ saved, present, claim }: Situation): { stopped: Objects; notes: readonly string[] } {
  const isHelper = (one: KubernetesObject): boolean => isPod(one) && (isHeldWithProject(one) || isViewer(one));
  const owners = present.filter(
    (one) =>
      isProgram(one) && !isPart(one) && !isHelper(one) && !controllerOf(one) && !saved.others.includes(keyOf(one)),
  );
  const owned = present.filter((one) => owners.some(({ metadata }) => metadata.uid === controllerOf(one)?.uid));
  const claims = claim === undefined ? [] : [claim];
  const { stopped, notes } = laterPrograms({
    later: [...owners, ...owned],
    restored: new Set(),
    claims,
    isProject: false,
  });
  return { stopped, notes: notes.map((note) => note.replace("after the backup", "after that point")) };
}

/** Throws `HISTORY_REFUSED`. The project's pods must have stopped before it is written. */
export function planRollback(situation: Situation): Plan {
  const present: ById = new Map(situation.present.map((one) => [idOf(one), one]));
  for (const object of situation.saved.objects) check(object, present);
  const warnings: string[] = [];
  const { saved, newUid } = situation;
  const namespace = situation.present[0]?.metadata.namespace ?? "";
  const access = presentAccess(namespace, {
    saved: saved.objects,
    present: [...situation.present, ...situation.cluster],
    newUid,
  });
  const objects = saved.objects.flatMap((one) => access.change(one) ?? []);
  const project = restoredObjects({ ...situation, saved: { ...saved, objects } }, present, warnings);
  const ids = new Set(project.map(idOf));
  const uids = new Set(project.map(({ metadata }) => metadata.uid));
  const { stopped, notes } = stoppedOthers(situation);
  const replaced = situation.present.filter((one) => isPart(one) && !uids.has(one.metadata.uid));
  const formerOwners = new Set([...replaced, ...stopped].map(({ metadata }) => metadata.uid));
  // The garbage collector would delete them too, but the scheduler may be faster.
  const pods = situation.present.filter(isPod).filter((pod) => {
    const isWaiting = !pod.spec.nodeName;
    if (formerOwners.has(controllerOf(pod)?.uid ?? "")) return isWaiting || isPodFinished(pod);
    return isWaiting && isHeldWithProject(pod);
  });
  return {
    project,
    written: [
      ...[...project, ...(access.record ? [access.record] : [])].filter(
        (one) => !isUnchanged(one, present.get(idOf(one))),
      ),
      ...stopped,
    ],
    deleted: [...replaced.filter((one) => !ids.has(idOf(one))), ...pods],
    warnings: [...warnings, ...notes],
  };
}
