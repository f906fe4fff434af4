/** Turns the saved objects of a namespace into those of a copy, which runs beside the live app and cannot touch it. */
import {
  controllerOf,
  copyLabel,
  isPodFinished,
  type PersistentVolumeClaim,
  type Secret,
  timestamp,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { kindOf, nameOf, someOf } from "../kinds.ts";
import type { VolumeEntry } from "../manifest.ts";
import { isDerived } from "../namespace-plan.ts";
import { programKinds } from "../omitted.ts";
import { emptyClaim, filledClaim } from "./claims.ts";
import { inCopy, projectLabel, publishedName } from "./identity.ts";
import { copyPolicy, forwardCommands, privateService } from "./network.ts";
import { copiedProgram } from "./programs.ts";

/** Any other kind could give a right, a name or a way out, or make an operator act. */
const plainKinds = ["ConfigMap", "Secret", "ServiceAccount", "LimitRange", "ResourceQuota"];
const copiedPrograms = [...programKinds, "apps/ReplicaSet"];
/** Left out without a note: the cluster makes them anew, or the copy has its own. */
const quietKinds =
  /^(Pod|Endpoints|apps\/ControllerRevision|networking\.k8s\.io\/NetworkPolicy|history\.revoada\.dev\/.*)$/;

export interface CopyOrder {
  readonly from: string;
  readonly to: string;
  readonly wallMs: number;
  readonly newUid: () => string;
}

export interface Copy {
  /** With the namespace, and the volumes of its claims. */
  readonly objects: readonly KubernetesObject[];
  /** Those that get data. */
  readonly volumes: readonly VolumeEntry[];
  readonly notes: readonly string[];
  /** The commands that make its ports reachable for the user. */
  readonly forwards: readonly string[];
  readonly isProject: boolean;
}

/** With the key of a host, the copy would own that host. A token would be one of the live app. */
function isCredential({ kind, type, metadata }: Secret, programsText: string): boolean {
  if (kind !== "Secret") return false;
  if (type === "kubernetes.io/service-account-token") return true;
  return type === "kubernetes.io/tls" && !programsText.includes(`"${metadata.name}"`);
}

/** A pod that runs once is a command that somebody has typed. */
function isLasting(pod: Pod): boolean {
  const isEnding = isPodFinished(pod) || pod.metadata.deletionTimestamp !== undefined;
  return controllerOf(pod) === undefined && !isEnding && (pod.spec.restartPolicy ?? "Always") === "Always";
}

function isCopied(object: KubernetesObject, programsText: string): boolean {
  const kind = kindOf(object);
  if (kind === "Pod") return isLasting(object as Pod);
  // `compose ps` would show its ports as published.
  if (kind === "Service") return object.metadata.name !== publishedName;
  if (kind === "PersistentVolumeClaim" || copiedPrograms.includes(kind)) return true;
  return plainKinds.includes(kind) && !isCredential(object, programsText);
}

function copiedWorkload(saved: KubernetesObject, from: string): Pick<Copy, "objects" | "notes"> {
  const { object, isStopped, notes } = copiedProgram(saved, from);
  if (isStopped && object.kind === "Pod") return { objects: [], notes };
  const { spec } = object as { readonly spec?: { readonly volumeClaimTemplates?: readonly PersistentVolumeClaim[] } };
  const volumeClaimTemplates = spec?.volumeClaimTemplates?.map(emptyClaim);
  return { objects: [{ ...object, ...(volumeClaimTemplates && { spec: { ...spec, volumeClaimTemplates } }) }], notes };
}

/** A project's Secrets have its variables, which may name the live app too. */
function namesLiveApp(object: KubernetesObject, from: string): boolean {
  const { kind, data = {} } = object as Secret;
  const isBase64 = (value: string): boolean => value.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(value);
  const texts = kind === "Secret" ? Object.values(data).filter(isBase64).map(atob) : [];
  return [JSON.stringify({ ...object, metadata: {} }), ...texts].some((text) => text.includes(`.${from}.svc`));
}

function copiedNamespace(saved: KubernetesObject | undefined, { from, to, newUid }: CopyOrder): KubernetesObject {
  const labels = { ...saved?.metadata.labels, "kubernetes.io/metadata.name": to, [copyLabel]: from };
  const ofProject = projectLabel in labels && { [projectLabel]: to };
  const metadata = { name: to, uid: newUid(), labels: { ...labels, ...ofProject } };
  const rest = { spec: { finalizers: ["kubernetes"] }, status: { phase: "Active" } };
  return { apiVersion: "v1", kind: "Namespace", metadata, ...rest };
}

/** `volumes` are those of the backup. A claim without a copy among them starts empty. */
export function copyOf(saved: readonly KubernetesObject[], volumes: readonly VolumeEntry[], order: CopyOrder): Copy {
  const { from, to, newUid } = order;
  const inside = saved.filter((one) => one.metadata.namespace === from && !isDerived(one));
  const programsText = JSON.stringify(inside.filter((one) => programKinds.includes(kindOf(one))));
  const taken = inside.filter((one) => isCopied(one, programsText));
  // The restore gives a pod its new uid, and needs the old one to find its images.
  const uids = new Map(
    taken.flatMap(({ kind, metadata: { uid } }) => (uid && kind !== "Pod" ? [[uid, newUid()] as const] : [])),
  );
  const namespace = saved.find(({ kind, metadata }) => kind === "Namespace" && metadata.name === from);
  const objects = [copiedNamespace(namespace, order), copyPolicy(to, newUid())];
  const filled: VolumeEntry[] = [];
  const notes: string[] = [];
  for (const original of taken) {
    const object = inCopy(original, { from, to, uids });
    const volume = volumes.find(({ name, copy }) => name === nameOf(original) && copy !== undefined);
    if (copiedPrograms.includes(kindOf(object))) {
      const program = copiedWorkload(object, from);
      objects.push(...program.objects);
      notes.push(...program.notes);
    } else if (object.kind === "Service") objects.push(privateService(object));
    else if (object.kind !== "PersistentVolumeClaim") objects.push(object);
    else if (volume === undefined) {
      objects.push(emptyClaim(object));
      notes.push(`empty in the copy: claim ${object.metadata.name}, whose data was not saved or is skipped`);
    } else {
      const claim = filledClaim({ ...object, metadata: { uid: newUid(), ...object.metadata } }, volume, newUid());
      objects.push(...claim.objects);
      filled.push(claim.entry);
    }
  }
  const named = (some: readonly KubernetesObject[]): string =>
    someOf(some.map(({ kind, metadata }) => `${kind} ${metadata.name}`));
  const leftOut = inside.filter((one) => !taken.includes(one) && !quietKinds.test(kindOf(one)));
  if (leftOut.length > 0) notes.push(`not in the copy: ${named(leftOut)}`);
  const naming = taken.filter((one) => controllerOf(one) === undefined && namesLiveApp(one, from));
  if (naming.length > 0) notes.push(`warning: the copy cannot reach the names in .${from}.svc of ${named(naming)}`);
  const isProject = taken.some(({ metadata }) => metadata.labels?.[projectLabel] === from);
  const creationTimestamp = timestamp(order.wallMs);
  const created = objects.map((one) => ({ ...one, metadata: { ...one.metadata, creationTimestamp } }));
  return { objects: created, volumes: filled, notes, forwards: forwardCommands(objects), isProject };
}
