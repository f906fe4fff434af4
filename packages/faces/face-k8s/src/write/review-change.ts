/**
 * Judges a manifest that is to overwrite a stored object without a server.
 *
 * The API's rules about immutable fields apply, except where the cluster follows the change: that was always possible, and misleads nobody.
 */
import { isFabricError, type ResourceReader, type ResourceRef } from "@revoada/fabric";
import { admissionGroup, withJobSelector } from "@revoada/workload/internal/controller";
import { nodeOfClaim, standbyProvisioner, storageClassRef } from "@revoada/workload/internal/objects";
import { at, copy, type Json, type KubeObject, listAt, mapAt, scalarText, textAt, typed } from "../api/object.ts";
import { invalidObject, StatusError } from "../api/status.ts";
import { behaviourOf } from "../kinds/behaviours.ts";
import type { Kind } from "../kinds/kind.ts";
import { compareQuantities } from "../schema/index.ts";
import { objectErrors, updateRuleOf } from "../validate/rules.ts";
import { schemaErrors, withDefaults } from "./kind-schemas.ts";
import type { Review } from "./review.ts";

/** Nothing keeps the former values of these kinds. */
const followedKinds = new Set([
  "ClusterRoleBinding",
  "CSIStorageCapacity",
  "EndpointSlice",
  "Event",
  "IngressClass",
  "ResourceQuota",
  "RoleBinding",
  "Service",
]);

/** By kind, the fields of `spec` that the cluster sets if a manifest leaves them out. */
export const assignedFields: Readonly<Record<string, readonly string[]>> = {
  Node: ["podCIDR", "podCIDRs", "providerID"],
  PersistentVolume: ["nodeAffinity"],
  PersistentVolumeClaim: ["storageClassName", "volumeName"],
  Pod: [
    "ephemeralContainers",
    "imagePullSecrets",
    "nodeName",
    "overhead",
    "priorityClassName",
    "runtimeClassName",
    "serviceAccount",
    "serviceAccountName",
  ],
};

const accepted: Review = { warnings: [] };

/** True if nothing rests on the stored values yet, or any more. */
function isFollowed(kind: string, next: KubeObject, stored: KubeObject): boolean {
  switch (kind) {
    case "PersistentVolumeClaim":
      return !["Bound", "Lost"].includes(textAt(stored, "status", "phase")) && nodeOfClaim(typed(stored)) === undefined;
    case "PersistentVolume":
      return textAt(stored, "status", "phase") !== "Bound";
    case "Pod": {
      const node = textAt(stored, "spec", "nodeName");
      const hasNeverRun = textAt(stored, "status", "phase") === "Failed" && !at(stored, "status", "startTime");
      return node === "" || hasNeverRun || (textAt(next, "spec", "nodeName") || node) !== node;
    }
    case "Secret":
      return stored["immutable"] !== true;
    default:
      return false;
  }
}

/** Removes what admission adds to a pod, and what its node or the controllers follow. */
function stripPod(spec: Json): void {
  const isOwn = (volume: unknown): boolean => !textAt(volume, "name").startsWith("kube-api-access-");
  spec["volumes"] = listAt(spec, "volumes").filter(isOwn);
  for (const field of [
    "activeDeadlineSeconds",
    "preemptionPolicy",
    "schedulingGates",
    "terminationGracePeriodSeconds",
    "tolerations",
  ])
    delete spec[field];
  for (const container of [...listAt(spec, "containers"), ...listAt(spec, "initContainers")] as Json[]) {
    container["volumeMounts"] = listAt(container, "volumeMounts").filter(isOwn);
    delete container["resources"];
  }
}

/** This withdraws a larger request for which there was no room. */
function asksForItsCapacity(claim: KubeObject): boolean {
  const request = scalarText(at(claim, "spec", "resources", "requests", "storage"), "0");
  return compareQuantities(request, scalarText(at(claim, "status", "capacity", "storage"), "0")) === 0;
}

/** Removes the differences that do not come from the manifest, or that take effect. Changes both objects. */
function align(kind: string, next: KubeObject, stored: KubeObject): void {
  const now = mapAt(next, "spec");
  const before = mapAt(stored, "spec");
  for (const field of assignedFields[kind] ?? []) if (before[field] !== undefined) now[field] ??= before[field];
  if (kind === "Pod") {
    // A RuntimeClass adds to the selector.
    if (before["nodeSelector"])
      now["nodeSelector"] = { ...mapAt(before, "nodeSelector"), ...mapAt(now, "nodeSelector") };
    stripPod(now);
    stripPod(before);
  }
  if (kind === "StatefulSet") before["podManagementPolicy"] = now["podManagementPolicy"];
  if (kind === "PersistentVolumeClaim" && asksForItsCapacity(next)) before["resources"] = now["resources"];
  if (kind === "Job")
    for (const job of [next, stored])
      job["spec"] = withJobSelector(typed({ ...job, metadata: { ...job.metadata, uid: "same" } })).spec;
}

/** Undefined also for an object that is invalid or cannot be decoded: applying it again is the way to repair it. */
async function readStored(
  kind: Kind,
  { name, ...selector }: ResourceRef,
  read: ResourceReader,
): Promise<KubeObject | undefined> {
  try {
    const [found] = await read(selector, name);
    if (found === undefined) return undefined;
    const stored = withDefaults(kind, found.value);
    // The catalog takes ConfigMaps and Secrets that are too large for the API.
    if (stored["immutable"] === true) return stored;
    const prepared = copy({ ...stored, metadata: { uid: "any", ...stored.metadata } });
    behaviourOf(kind).prepare?.(prepared);
    return objectErrors(kind, prepared, prepared).length === 0 ? stored : undefined;
  } catch (error) {
    if (error instanceof StatusError) return undefined;
    // The library reviews without the cluster's keys, and a Secret whose key is lost must be replaceable.
    if (isFabricError(error, "ACCESS_SECRET_UNREADABLE")) return undefined;
    if (isFabricError(error, "FACE_STORED_INVALID", "FORMAT_INVALID", "CLUSTER_NODE_RESTRICTED")) return undefined;
    throw error;
  }
}

/** A claim may take the class of its volume, which corrects a change that an earlier release has let through. */
async function whyClassStays(next: KubeObject, stored: KubeObject, read: ResourceReader): Promise<string | undefined> {
  const { name: wanted, ...classes } = storageClassRef(typed(next));
  const present = storageClassRef(typed(stored)).name;
  if (wanted === present) return undefined;
  const volumeName = textAt(stored, "spec", "volumeName");
  const [volume] = volumeName === "" ? [] : await read({ kind: "PersistentVolume" }, volumeName);
  if (at(volume?.value, "spec", "storageClassName") === wanted) return undefined;
  const [known] = wanted === "" ? [] : await read(classes, wanted);
  const mayBeStandby = wanted !== "" && (known === undefined || known.value["provisioner"] === standbyProvisioner);
  const { namespace = "default", name } = stored.metadata;
  const remedy = mayBeStandby
    ? `To give it a standby class, run: revoada volume convert ${namespace}/${name} --class ${wanted}`
    : "Name that class in the manifest. revoada volume convert leads only to standby classes; for another, back the claim up, create it again and restore it";
  return `spec.storageClassName is immutable: the data would stay in a volume of the class "${present}". ${remedy}`;
}

function remedyFor(kind: string, stored: KubeObject): string {
  if (kind === "PersistentVolumeClaim" || kind === "PersistentVolume" || kind === "CustomResourceDefinition")
    return "Keep the stored value: deleting the object can delete its data";
  if (textAt(stored, "spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted") === "Delete")
    return "To change it and keep its claims, delete it with kubectl delete --cascade=orphan and apply it again";
  const recreate = "To change it, delete the object and apply it again";
  if (kind === "StatefulSet")
    return `${recreate}. Its claims keep their size and class: raise their requests, or use revoada volume convert`;
  if (kind !== "StorageClass" || stored["provisioner"] !== standbyProvisioner) return recreate;
  return `${recreate}. Then, for each of its claims, run: revoada volume convert CLAIM --class ${stored.metadata.name}`;
}

async function hasMutatingAdmission(read: ResourceReader): Promise<boolean> {
  const kinds = ["MutatingWebhookConfiguration", "MutatingAdmissionPolicy"];
  return (await Promise.all(kinds.map((kind) => read({ group: admissionGroup, kind })))).flat().length > 0;
}

/** `given` must have passed the review of a new object. */
export async function reviewChange(
  kind: Kind,
  ref: ResourceRef,
  given: KubeObject,
  read: ResourceReader,
): Promise<Review> {
  const builtin = kind.custom === undefined ? kind.kind : "";
  const rule = updateRuleOf(kind);
  if (builtin !== "" && (rule === undefined || followedKinds.has(builtin))) return accepted;
  const stored = await readStored(kind, ref, read);
  if (stored === undefined) return accepted;
  const next = withDefaults(kind, given);
  if (isFollowed(builtin, next, stored)) return accepted;
  if (stored["status"] !== undefined) next["status"] = copy(stored["status"]);
  behaviourOf(kind).prepareUpdate?.(next, stored);
  align(builtin, next, stored);
  if (builtin === "PersistentVolumeClaim") {
    const error = await whyClassStays(next, stored, read);
    if (error !== undefined) return { error, warnings: [] };
    for (const claim of [next, stored]) mapAt(claim, "spec")["storageClassName"] = "";
  }
  const errors = rule?.(next, stored) ?? schemaErrors(kind, next, stored);
  if (errors.length === 0) return accepted;
  const error = `${invalidObject(kind.group, kind.kind, ref.name, errors).message}. ${remedyFor(builtin, stored)}`;
  if (builtin !== "Pod" || !(await hasMutatingAdmission(read))) return { error, warnings: [] };
  return { warnings: [`unless a webhook or policy has made the difference, it has no effect: ${error}`] };
}
