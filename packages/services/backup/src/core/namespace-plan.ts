/** What the restore of one namespace writes. Objects that were created after the backup stay, unless they would touch its data. */
import type { ResourceRef } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import {
  controllerOf,
  historyGroup,
  isProjectLease,
  localClass,
  refOf,
  refTo,
  storageClassRef,
  volumeHoldKind,
  workerAnnotation,
} from "@revoada/workload/internal/objects";
import { counterOf, type KubernetesObject, type OwnerReference, type Pod } from "@revoada/workload/objects";
import { BackupError } from "../errors.ts";
import { isComposeClass, isProjectRecord, withClaimSettings } from "./compose-project.ts";
import { isLaterRun, mustEnd, removedPod, restartedPod } from "./ending-pods.ts";
import { handoversFor } from "./images.ts";
import { kindOf, nameOf, selectorOf, someOf } from "./kinds.ts";
import { type LaterPrograms, laterPrograms } from "./later-programs.ts";
import { describesMachines } from "./machines.ts";
import { guardedClaim, type NamespaceView, type Restored, restoredClaim } from "./namespace-claims.ts";
import { restoredService } from "./namespace-services.ts";
import { podSpecOf, programKinds } from "./omitted.ts";
import { withPresentAccess } from "./present-access.ts";
import { relocated } from "./relocation.ts";

const definitionKind = "apiextensions.k8s.io/CustomResourceDefinition";
const rbac = "rbac.authorization.k8s.io";

/** The cluster-wide kinds that are read from the backup. */
export const relatedKinds: readonly string[] = [
  "Namespace",
  "PersistentVolume",
  "storage.k8s.io/StorageClass",
  definitionKind,
  `${rbac}/ClusterRoleBinding`,
  "nomad.revoada.dev/NomadJob",
];

export interface NamespacePlan {
  /** In the order in which they are written. The objects of a group go into one transaction. */
  readonly groups: readonly (readonly KubernetesObject[])[];
  /** Later programs that are stopped, and pods that end. Each is written only if it has not changed since it was read. */
  readonly stopped: readonly KubernetesObject[];
  readonly deleted: readonly ResourceRef[];
  /** False if it overwrites only what every new namespace has. */
  readonly replaces: boolean;
  readonly notes: readonly string[];
}

export const idOf = (object: KubernetesObject): string => formatResourceRef(refOf(object));

/** The cluster makes these anew. */
export function isDerived(object: KubernetesObject): boolean {
  const kind = kindOf(object);
  const { name, annotations } = object.metadata;
  if (describesMachines(object) || isProjectLease(object) || controllerOf(object)?.kind === "Pod") return true;
  // A restored request would be carried out again.
  if ([historyGroup, volumeHoldKind.group].includes(selectorOf(kind).group)) return true;
  if (kind === "discovery.k8s.io/EndpointSlice") return controllerOf(object) !== undefined;
  if (kind === "Pod") return annotations?.[workerAnnotation] !== undefined;
  if (kind === "ConfigMap")
    return name === "kube-root-ca.crt" || nameOf(object) === "kube-system/extension-apiserver-authentication";
  return kind === "Event" || (kind === "Service" && nameOf(object) === "default/kubernetes");
}

/** A deletion that was under way is not repeated. */
function undeleted(object: KubernetesObject): KubernetesObject {
  const { deletionTimestamp, deletionGracePeriodSeconds: _, ...metadata } = object.metadata;
  if (deletionTimestamp === undefined || kindOf(object) === "Pod") return object;
  return { ...object, metadata, ...(kindOf(object) === "Namespace" && { status: { phase: "Active" } }) };
}

/** Each comes before what would start on it, or create it empty. Custom resources may do both. */
function rankOf(object: KubernetesObject): number {
  const kind = kindOf(object);
  if (kind === "Namespace") return 0;
  if (kind === "PersistentVolumeClaim") return 2;
  if (["Pod", "apps/ControllerRevision", "apps/ReplicaSet", "batch/Job"].includes(kind)) return 3;
  if (programKinds.includes(kind)) return 4;
  return /^[^/]+$|\.k8s\.io\//.test(kind) ? 1 : 5;
}

/** The cluster-wide objects without which the namespace may not work. */
export function needsOf(namespace: string, saved: readonly KubernetesObject[]): readonly ResourceRef[] {
  const inside = saved.filter(({ metadata }) => metadata.namespace === namespace);
  const kinds = new Set(inside.map(kindOf));
  const named = (kind: string, name: unknown): readonly ResourceRef[] =>
    typeof name === "string" && name !== "" ? [{ ...selectorOf(kind), name }] : [];
  const used = inside.flatMap((object) => {
    const kind = kindOf(object);
    const { roleRef } = object as { roleRef?: { kind?: string; name?: string } };
    if (roleRef?.kind === "ClusterRole") return named(`${rbac}/ClusterRole`, roleRef.name);
    if (kind === "PersistentVolumeClaim")
      return [storageClassRef(object)].filter(({ name }) => name && name !== localClass);
    return programKinds.includes(kind)
      ? named("scheduling.k8s.io/PriorityClass", podSpecOf(object).priorityClassName)
      : [];
  });
  const serving = saved.filter((object) => {
    const { spec, subjects, record } = object as {
      spec?: { group?: string; names?: { kind?: string } };
      subjects?: unknown;
      record?: { Namespace?: string };
    };
    if (object.metadata.namespace !== undefined) return false;
    if (kindOf(object) === definitionKind) return kinds.has(`${spec?.group}/${spec?.names?.kind}`);
    const isBound =
      Array.isArray(subjects) && subjects.some((one: { namespace?: string } | null) => one?.namespace === namespace);
    return isBound || record?.Namespace === namespace;
  });
  return [...used, ...serving.map(refOf)];
}

/** An object that exists keeps its uid: the garbage collector would otherwise delete what it has come to own. */
export function inPlaceOf(object: KubernetesObject, now: KubernetesObject | undefined): KubernetesObject {
  if (now === undefined || kindOf(object) === "Pod") return object;
  const { uid, generation, deletionTimestamp } = now.metadata;
  if (deletionTimestamp !== undefined)
    throw new BackupError("BACKUP_REFUSED", `${idOf(now)} is being deleted; try again once it is gone`);
  // A Job that was replaced is another run, whose pods must go.
  if (kindOf(object) === "batch/Job" && uid !== object.metadata.uid) return object;
  return {
    ...object,
    metadata: { ...object.metadata, ...(uid && { uid }), ...(generation && { generation: counterOf(generation) + 1 }) },
  };
}

export function withOwners(object: KubernetesObject, ownerReferences: readonly OwnerReference[]): KubernetesObject {
  const { ownerReferences: _, ...metadata } = object.metadata;
  return { ...object, metadata: { ...metadata, ...(ownerReferences.length > 0 && { ownerReferences }) } };
}

/** Refers to the owners by the uids that they will have, and not to missing ones. */
export function reowned(object: KubernetesObject, all: ReadonlyMap<string, KubernetesObject>): KubernetesObject {
  const { namespace, ownerReferences = [] } = object.metadata;
  const owners = ownerReferences.flatMap((reference) => {
    const find = (scope: string | undefined) => all.get(formatResourceRef(refTo(reference, reference.name, scope)));
    const uid = (find(namespace) ?? find(undefined))?.metadata.uid;
    return uid === undefined ? [] : { ...reference, uid };
  });
  return withOwners(object, owners);
}

function restored(object: KubernetesObject, view: NamespaceView): Restored {
  if (kindOf(object) === "PersistentVolumeClaim") return restoredClaim(object, view);
  if (kindOf(object) === "Service") return restoredService(object, view);
  const moved = relocated(object, view);
  return { objects: moved === undefined ? [] : [moved], notes: [] };
}

const isInitial = ({ kind, metadata }: KubernetesObject): boolean =>
  kind === "Namespace" || kind === "PersistentVolume" || (kind === "ServiceAccount" && metadata.name === "default");

/** The names of the claims whose data goes back. */
export function restoredClaims(
  namespace: string,
  { claims, places }: Pick<NamespaceView, "claims" | "places">,
): readonly string[] {
  const own = [...places.keys()].filter((name) => name.startsWith(`${namespace}/`));
  return claims ?? own.map((name) => name.slice(namespace.length + 1));
}

/** The writes that end the later programs and the present pods. They are in the commit, so its outcome does not depend on the command. */
function endings(
  namespace: string,
  view: NamespaceView,
  { removed, stopped }: LaterPrograms,
  { written, replaces }: { readonly written: readonly KubernetesObject[]; readonly replaces: boolean },
): Pick<NamespacePlan, "stopped" | "deleted"> {
  const isPod = (one: KubernetesObject): one is Pod => kindOf(one) === "Pod";
  const claims = restoredClaims(namespace, view);
  const writtenIds = new Set(written.map(idOf));
  const removedUids = new Set(removed.flatMap(({ metadata }) => metadata.uid ?? []));
  const gated = new Map(stopped.filter(isPod).map((pod) => [idOf(pod), pod]));
  const pods = view.present
    .filter(isPod)
    .filter((pod) => pod.metadata.namespace === namespace && !writtenIds.has(idOf(pod)));
  const ends = pods.flatMap((pod) => {
    const isRemoved =
      removed.includes(pod) || removedUids.has(controllerOf(pod)?.uid ?? "") || isLaterRun(pod, written);
    if (isRemoved) return { pod, next: removedPod(pod, view.wallMs) };
    return mustEnd(pod, claims, replaces) ? { pod, next: restartedPod(gated.get(idOf(pod)) ?? pod, view.wallMs) } : [];
  });
  const gone = [...removed.filter((one) => !isPod(one)), ...ends.flatMap(({ pod, next }) => (next ? [] : pod))];
  return {
    stopped: [...stopped.filter((one) => !isPod(one)), ...ends.flatMap(({ next }) => next ?? [])],
    deleted: gone.map(refOf),
  };
}

/** Throws `BACKUP_REFUSED`. */
export function planNamespace(namespace: string, given: NamespaceView): NamespacePlan {
  const view = { ...given, saved: withPresentAccess(namespace, given).map(undeleted) };
  const belongs = (one: KubernetesObject): boolean =>
    (kindOf(one) === "Namespace" ? one.metadata.name : one.metadata.namespace) === namespace && !isDerived(one);
  const present = new Map(view.present.map((one) => [idOf(one), one]));
  // If one transaction cannot take all, the first ones only add objects.
  const orderOf = (one: KubernetesObject): number =>
    2 * rankOf(one) + Number(rankOf(one) === 1 && present.has(idOf(one)));
  const saved = view.saved.filter(belongs).toSorted((one, other) => orderOf(one) - orderOf(other));
  const savedIds = new Set(saved.map(idOf));
  const later = view.present.filter((one) => belongs(one) && !savedIds.has(idOf(one)));
  const laterClaims = later.filter((one) => kindOf(one) === "PersistentVolumeClaim");
  const results = [...laterClaims.map((one) => guardedClaim(one, view)), ...saved.map((one) => restored(one, view))];
  const after = [...view.present, ...results.flatMap(({ objects }) => objects)];
  const fitted = (one: KubernetesObject): KubernetesObject =>
    inPlaceOf(isProjectRecord(one) ? withClaimSettings(one, saved, after) : one, present.get(idOf(one)));
  const groups = results.map(({ objects }) => objects.map(fitted));
  const written = groups.flat();
  const all = new Map([...present, ...written.map((one) => [idOf(one), one] as const)]);
  const programs = laterPrograms({
    later,
    unreadable: later.filter((one) => view.unreadable?.includes(idOf(one))),
    restored: new Set(written.flatMap(({ metadata }) => metadata.uid ?? [])),
    claims: restoredClaims(namespace, view),
    isProject: saved.some(isProjectRecord),
  });
  const touched = new Set([...programs.removed, ...programs.stopped].map(idOf));
  const replaces = touched.size > 0 || written.some((one) => present.has(idOf(one)) && !isInitial(one));
  const staying = later.filter((one) => !controllerOf(one) && !isInitial(one) && !touched.has(idOf(one))).map(idOf);
  const handovers = handoversFor(view.saved, written, view);
  const lacking = [...new Set(needsOf(namespace, view.saved).map(formatResourceRef))].filter((id) => !present.has(id));
  // A project has brought its class, and no administrator would create it.
  const classes = view.saved.filter((one) => isComposeClass(one) && lacking.includes(idOf(one)));
  return {
    groups: [
      ...classes.map((one) => [one]),
      ...groups.map((group) => group.map((one) => reowned(one, all))),
      ...handovers.map((one) => [one]),
    ],
    ...endings(namespace, view, programs, { written, replaces }),
    replaces,
    notes: [
      ...results.flatMap(({ notes }) => notes),
      ...programs.notes,
      ...lacking
        .filter((id) => !classes.some((one) => idOf(one) === id))
        .map((id) => `not restored: ${id}, which belongs to the whole cluster`),
      ...(staying.length === 0 ? [] : [`created after the backup, and left in place: ${someOf(staying)}`]),
    ],
  };
}
