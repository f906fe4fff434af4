/** Keeps what was created after a backup off its data. A later version could ruin it again. */
import { claimRefsOf } from "@revoada/workload/internal/controller";
import {
  controllerOf,
  isConditionTrue,
  isPodFinished,
  type Job,
  type StatefulSet,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { isDeletionJob, isMadeByCompose, undoableDeletions } from "./compose-project.ts";
import { kindOf, someOf } from "./kinds.ts";
import { podSpecOf, programKinds } from "./omitted.ts";

/** The key of a node selector that no node matches, and the name of a scheduling gate. */
const stopMark = "revoada.dev/stopped-by-restore";
/** On a stopped program: the command that starts it again. */
const resumeAnnotation = "revoada.dev/resume-with";

const podMakers = [...programKinds, "apps/ReplicaSet"];

interface Surroundings {
  /** The objects of the namespace that the backup lacks. */
  readonly later: readonly KubernetesObject[];
  /** Those of them that it has, but that cannot be read. */
  readonly unreadable?: readonly KubernetesObject[];
  /** The uids of the objects that are restored. */
  readonly restored: ReadonlySet<string>;
  /** The names of the claims whose data goes back. */
  readonly claims: readonly string[];
  /** The backup has a Compose project in this namespace. */
  readonly isProject: boolean;
}

export interface LaterPrograms {
  readonly removed: readonly KubernetesObject[];
  /** As they are written. A pod has yet to be ended. */
  readonly stopped: readonly KubernetesObject[];
  readonly notes: readonly string[];
}

interface Stop {
  readonly spec: object;
  /** The merge patch of the spec that undoes it. */
  readonly undo: object;
}

function hasFinished(object: KubernetesObject): boolean {
  if (kindOf(object) === "Pod") return isPodFinished(object as Pod);
  const { conditions } = (object as Job).status ?? {};
  return kindOf(object) === "batch/Job" && ["Complete", "Failed"].some((type) => isConditionTrue(conditions, type));
}

function usesClaim(program: KubernetesObject, claims: readonly string[]): boolean {
  const { metadata, spec } = program as StatefulSet;
  if (claimRefsOf({ metadata, spec: podSpecOf(program) } as Pod).some(({ name }) => claims.includes(name))) return true;
  const templates = kindOf(program) === "apps/StatefulSet" ? (spec.volumeClaimTemplates ?? []) : [];
  return templates.some((one) =>
    claims.some((name) => name.replace(/-\d+$/, "") === `${one.metadata.name}-${metadata.name}`),
  );
}

/** Undefined for a program that is stopped already. */
function stopOf(program: KubernetesObject): Stop | undefined {
  const kind = kindOf(program);
  if (kind === "Pod") {
    const { schedulingGates = [] } = (program as Pod).spec;
    if (schedulingGates.some(({ name }) => name === stopMark)) return undefined;
    const undo = { schedulingGates: schedulingGates.length === 0 ? null : schedulingGates };
    return { spec: { schedulingGates: [...schedulingGates, { name: stopMark }] }, undo };
  }
  if (kind.startsWith("batch/"))
    return (program as Job).spec.suspend === true ? undefined : { spec: { suspend: true }, undo: { suspend: false } };
  const { template, replicas = 1, persistentVolumeClaimRetentionPolicy: policy } = (program as StatefulSet).spec;
  if (kind === "apps/DaemonSet") {
    if (template.spec.nodeSelector?.[stopMark] !== undefined) return undefined;
    const nodeSelector = { ...template.spec.nodeSelector, [stopMark]: "true" };
    const undo = { template: { spec: { nodeSelector: { [stopMark]: null } } } };
    return { spec: { template: { ...template, spec: { ...template.spec, nodeSelector } } }, undo };
  }
  if (replicas === 0) return undefined;
  if (policy?.whenScaled !== "Delete") return { spec: { replicas: 0 }, undo: { replicas } };
  // Scaling it down would delete its claims.
  return {
    spec: { replicas: 0, persistentVolumeClaimRetentionPolicy: { ...policy, whenScaled: "Retain" } },
    undo: { replicas, persistentVolumeClaimRetentionPolicy: policy },
  };
}

const labelOf = ({ kind, metadata }: KubernetesObject): string => `${kind.toLowerCase()}/${metadata.name}`;

function stop(program: KubernetesObject, isScaledByOwner: boolean): readonly Omit<LaterPrograms, "removed">[] {
  const change = hasFinished(program) ? undefined : stopOf(program);
  if (change === undefined) return [];
  const { metadata, spec } = program as Pod;
  const stopped = { ...program, spec: { ...spec, ...change.spec } };
  if (isScaledByOwner) return [{ stopped: [stopped], notes: [] }];
  const patch = JSON.stringify({ spec: change.undo });
  const command = `kubectl -n ${metadata.namespace} patch ${labelOf(program)} --type merge -p '${patch}'`;
  const annotations = { ...metadata.annotations, [resumeAnnotation]: command };
  const note = `${labelOf(program)} was created after the backup and uses its data, so it is stopped. To start it again, run: ${command}`;
  return [{ stopped: [{ ...stopped, metadata: { ...metadata, annotations } }], notes: [note] }];
}

/** Removes the later services of a Compose project and the later runs of restored programs. Stops other programs that use the claims. */
export function laterPrograms({ later, unreadable = [], restored, claims, isProject }: Surroundings): LaterPrograms {
  const ofProject = later.filter((one) => isProject && isMadeByCompose(one) && !unreadable.includes(one));
  // A restored controller would run them for a while, with the later template. Without a finished Job, a CronJob would repeat its run.
  const ofRestored = later.filter((one) => {
    const isRun = ["apps/ReplicaSet", "batch/Job"].includes(kindOf(one)) && !hasFinished(one);
    return isRun && restored.has(controllerOf(one)?.uid ?? "");
  });
  const removed = new Set([...ofProject, ...ofRestored]);
  const users = later.filter((one) => {
    const isOwnedPod = kindOf(one) === "Pod" && controllerOf(one) !== undefined;
    const stays = !removed.has(one) && one.metadata.deletionTimestamp === undefined;
    return stays && podMakers.includes(kindOf(one)) && !isOwnedPod && usesClaim(one, claims);
  });
  const isScaledByOwner = (one: KubernetesObject): boolean =>
    controllerOf(one)?.kind === "Deployment" && users.some(({ metadata }) => metadata.uid === controllerOf(one)?.uid);
  const stops = users.flatMap((one) => stop(one, isScaledByOwner(one)));
  const services = ofProject
    .filter((one) => ["apps/Deployment", "batch/Job"].includes(kindOf(one)) && !isDeletionJob(one))
    .map(labelOf);
  return {
    removed: [...removed],
    stopped: stops.flatMap(({ stopped }) => stopped),
    notes: [
      ...(services.length === 0 ? [] : [`added to the project after the backup, and removed: ${someOf(services)}`]),
      ...undoableDeletions(ofProject).map(
        (what) => `deleted after the backup, and can no longer be had back with undelete after this restore: ${what}`,
      ),
      ...stops.flatMap(({ notes }) => notes),
    ],
  };
}
