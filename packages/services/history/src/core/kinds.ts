/** The kinds that a project consists of, and those that are read with them. */
import type { ResourceSelector } from "@revoada/fabric";
import { type Deployment, isConditionTrue, type Job } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";

export type Objects = readonly KubernetesObject[];
export type Workload = Deployment | Job;

const selectorsOf = (kinds: Readonly<Record<string, readonly string[]>>): readonly ResourceSelector[] =>
  Object.entries(kinds).flatMap(([group, names]) => names.map((kind) => ({ group, kind })));

/** A rollback writes no other kind. The role `edit` may write each of them, so a request gives nobody further rights. */
const ownKinds = selectorsOf({
  "": ["ConfigMap", "Secret", "Service"],
  apps: ["Deployment", "ReplicaSet"],
  batch: ["CronJob", "Job"],
  "networking.k8s.io": ["Ingress", "NetworkPolicy"],
});

/** All that a point or a plan depends on, within the project's namespace. */
export const namespaceKinds: readonly ResourceSelector[] = [
  ...ownKinds,
  ...selectorsOf({
    "": ["PersistentVolumeClaim", "Pod", "ReplicationController"],
    apps: ["DaemonSet", "StatefulSet"],
    "images.revoada.dev": ["ImageHandover"],
  }),
];

export function isOwnKind({ kind }: KubernetesObject): boolean {
  return ownKinds.some((one) => one.kind === kind);
}

export function isPod(object: KubernetesObject): object is Pod {
  return object.kind === "Pod";
}

export function isWorkload(object: KubernetesObject): object is Workload {
  return object.kind === "Deployment" || object.kind === "Job";
}

export function isProgram({ kind }: KubernetesObject): boolean {
  return /^(Pod|Replica(Set|tionController)|Deployment|(Daemon|Stateful)Set|(Cron)?Job)$/.test(kind);
}

/** Also true while a Job only waits for copies of its writes. */
export function isFinishedJob(object: KubernetesObject | undefined): boolean {
  const conditions = object?.kind === "Job" ? (object as Job).status?.conditions : undefined;
  return ["Complete", "Failed", "SuccessCriteriaMet"].some((type) => isConditionTrue(conditions, type));
}
