import type { OwnerReference } from "@revoada/workload/objects";
import { forbidden, invalid, tooLong, type FieldError } from "../api/field-error.ts";
import { equal, isMap, type KubeObject, type ObjectMeta } from "../api/object.ts";
import { checkQualifiedName, type NameCheck } from "../api/names.ts";
import { type FieldErrors, invalidEach, requiredName, unchanged, validLabels } from "./checks.ts";

const maxAnnotationBytes = 256 * 1024;
const standardFinalizers = new Set(["kubernetes", "orphan", "foregroundDeletion"]);

/** Validates annotation keys and their total size. */
export function annotationErrors(path: string, annotations: unknown): FieldErrors {
  const entries = Object.entries(isMap(annotations) ? annotations : {});
  const bytes = entries.reduce(
    (sum, [key, value]) => sum + Buffer.byteLength(key) + Buffer.byteLength(String(value)),
    0,
  );
  return [
    // Unlike label keys, annotation keys may have an upper-case prefix.
    ...entries.flatMap(([key]) => invalidEach(path, key, checkQualifiedName(key.toLowerCase()))),
    ...(bytes > maxAnnotationBytes ? [tooLong(path, maxAnnotationBytes)] : []),
  ];
}

function ownerErrors(owners: readonly OwnerReference[] = []): FieldErrors {
  const path = "metadata.ownerReferences";
  const errors: FieldError[] = owners.flatMap((owner) => {
    const missing = (["apiVersion", "kind", "name", "uid"] as const).filter((field) => (owner[field] ?? "") === "");
    return missing.map((field) =>
      field === "apiVersion"
        ? invalid(`${path}.apiVersion`, "", "version must not be empty")
        : invalid(`${path}.${field}`, "", "must not be empty"),
    );
  });
  for (const owner of owners)
    if (owner.apiVersion === "v1" && owner.kind === "Event")
      errors.push(invalid(path, owner, "/v1, Kind=Event is disallowed from being an owner"));
  const [first, second] = owners.filter(({ controller }) => controller === true);
  if (first !== undefined && second !== undefined) {
    const names = `${first.kind}/${first.name} and ${second.kind}/${second.name}`;
    const text = `Only one reference can have Controller set to true. Found "true" in references for ${names}`;
    errors.push(invalid(path, owners, text));
  }
  return errors;
}

function finalizerErrors(finalizers: readonly string[] = [], isCustom: boolean): FieldErrors {
  const errors = finalizers.flatMap((finalizer, index): FieldErrors => {
    const text = "name is neither a standard finalizer name nor is it fully qualified";
    const path = `metadata.finalizers${isCustom ? "" : `[${index}]`}`;
    const isKnown = finalizer.includes("/") || standardFinalizers.has(finalizer) || isCustom;
    return isKnown ? invalidEach(path, finalizer, checkQualifiedName(finalizer)) : [invalid(path, finalizer, text)];
  });
  if (finalizers.includes("orphan") && finalizers.includes("foregroundDeletion"))
    return [
      ...errors,
      invalid("metadata.finalizers", finalizers, "finalizer orphan and foregroundDeletion cannot be both set"),
    ];
  return errors;
}

/** Validates metadata on creation. */
export function metadataErrors(
  metadata: ObjectMeta,
  options: { readonly checkName: NameCheck; readonly isCustom: boolean },
): FieldErrors {
  const { name = "", generateName = "" } = metadata;
  return [
    ...(generateName === ""
      ? []
      : invalidEach("metadata.generateName", generateName, options.checkName(generateName, true))),
    ...requiredName("metadata.name", name, options.checkName, "name or generateName is required"),
    ...sharedErrors(metadata, options.isCustom),
  ];
}

function sharedErrors(metadata: ObjectMeta, isCustom: boolean): FieldErrors {
  return [
    ...validLabels("metadata.labels", metadata.labels),
    ...annotationErrors("metadata.annotations", metadata.annotations),
    ...ownerErrors(metadata.ownerReferences),
    ...finalizerErrors(metadata.finalizers, isCustom),
  ];
}

/** Validates metadata on update. */
export function metadataUpdateErrors(next: KubeObject, previous: KubeObject, isCustom: boolean): FieldErrors {
  const now = next.metadata;
  const before = previous.metadata;
  const errors: FieldError[] = [];
  if (before.deletionTimestamp !== undefined) {
    const known = new Set(before.finalizers);
    const added = (now.finalizers ?? []).filter((one) => !known.has(one)).toSorted();
    if (added.length > 0) {
      const names = added.map((one) => JSON.stringify(one)).join(", ");
      const text = `no new finalizers can be added if the object is being deleted, found new finalizers []string{${names}}`;
      errors.push(forbidden("metadata.finalizers", text));
    }
  }
  for (const field of ["name", "namespace", "uid"] as const)
    errors.push(...unchanged(`metadata.${field}`, now[field], before[field]));
  const isSame = (["labels", "annotations", "ownerReferences", "finalizers"] as const).every((field) =>
    equal(now[field], before[field]),
  );
  return isSame ? errors : [...errors, ...sharedErrors(now, isCustom)];
}
