import { pinsAnnotation } from "@revoada/workload/internal/objects";
import { forbidden, invalid, required, type FieldError } from "../api/field-error.ts";
import {
  at,
  copy,
  equal,
  equalityKey,
  isMap,
  isNumeric,
  type Json,
  type KubeObject,
  listAt,
  mapAt,
  textAt,
} from "../api/object.ts";
import type { FieldErrors } from "./checks.ts";
import { tolerationErrors } from "./scheduling.ts";

const changeable =
  "pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)";

/** The immutable part of a pod spec. */
function fixedPart(spec: unknown, like: unknown): Json {
  const fixed = copy(isMap(spec) ? spec : {});
  for (const list of ["containers", "initContainers"])
    for (const [index, container] of listAt(fixed, list).entries())
      (container as Json)["image"] = textAt(like, list, index, "image");
  for (const field of ["activeDeadlineSeconds", "tolerations", "schedulingGates"]) delete fixed[field];
  if (!isGated(like)) return fixed;
  return { ...fixed, nodeSelector: undefined, affinity: { ...mapAt(fixed, "affinity"), nodeAffinity: undefined } };
}

function isGated(spec: unknown): boolean {
  return listAt(spec, "schedulingGates").length > 0;
}

/** While a pod is gated, its choice of nodes can be narrowed. */
function placementErrors(now: Json, before: Json): FieldErrors {
  const errors: FieldError[] = [];
  const selector = mapAt(now, "nodeSelector");
  if (Object.entries(mapAt(before, "nodeSelector")).some(([key, value]) => selector[key] !== value))
    errors.push(
      invalid(
        "spec.nodeSelector",
        selector,
        "only additions to spec.nodeSelector are allowed (no mutations or deletions)",
      ),
    );
  const path = ["affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms"];
  const terms = listAt(now, ...path);
  const oldTerms = listAt(before, ...path);
  const isExtended = (old: unknown, index: number): boolean =>
    ["matchExpressions", "matchFields"].every((list) =>
      listAt(old, list).every((requirement, place) => equal(requirement, at(terms, index, list, place))),
    );
  if (oldTerms.length > 0 && (terms.length !== oldTerms.length || !oldTerms.every(isExtended)))
    errors.push(invalid(`spec.${path.join(".")}`, terms, "only additions to the existing terms are allowed"));
  return errors;
}

/** `activeDeadlineSeconds` can be set or lowered. */
function deadlineErrors(now: unknown, before: unknown): FieldErrors {
  const path = "spec.activeDeadlineSeconds";
  if (!isNumeric(before)) return [];
  if (!isNumeric(now)) return [invalid(path, null, "must not update from a positive integer to nil value")];
  return now > before ? [invalid(path, now, "must be less than or equal to previous value")] : [];
}

function tolerationChangeErrors(now: readonly unknown[], before: readonly unknown[]): FieldErrors {
  const fixed = (one: unknown): Json => ({ ...mapAt(one), tolerationSeconds: undefined });
  const kept = new Set(now.map((one) => equalityKey(fixed(one))));
  const isKept = before.every((one) => kept.has(equalityKey(fixed(one))));
  const path = "spec.tolerations";
  return isKept
    ? tolerationErrors(path, now)
    : [forbidden(path, "existing toleration can not be modified except its tolerationSeconds")];
}

/** Scheduling gates can only be removed. */
function gateChangeErrors(now: readonly unknown[], before: readonly unknown[]): FieldErrors {
  const known = new Set(before.map((one) => textAt(one, "name")));
  return now.flatMap((gate, index) => {
    const name = textAt(gate, "name");
    if (known.has(name)) return [];
    const text = `only deletion is allowed, but found new scheduling gate '${name}'`;
    return [forbidden(`spec.schedulingGates[${index}].name`, text)];
  });
}

/** A pin selects bytes that admission has not seen, and spares a pod the registry's check under `Always`. */
export function pinChangeErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const pins = mapAt(next, "metadata", "annotations")[pinsAnnotation];
  return pins === undefined || pins === mapAt(previous, "metadata", "annotations")[pinsAnnotation]
    ? []
    : [forbidden(`metadata.annotations[${pinsAnnotation}]`, "is set by the cluster, and can only be removed")];
}

/** Refuses changes of a pod's immutable fields. */
export function podUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const now = mapAt(next, "spec");
  const before = mapAt(previous, "spec");
  const errors: FieldError[] = [];
  for (const list of ["containers", "initContainers"]) {
    const current = listAt(now, list);
    const old = listAt(before, list);
    if (current.length !== old.length)
      return [...errors, forbidden(`spec.${list}`, "pod updates may not add or remove containers")];
    for (const [index, container] of current.entries())
      if (textAt(container, "image") === "" && listAt(container, "command").length === 0)
        errors.push(required(`spec.${list}[${index}].image`));
  }
  errors.push(
    ...deadlineErrors(at(now, "activeDeadlineSeconds"), at(before, "activeDeadlineSeconds")),
    ...tolerationChangeErrors(listAt(now, "tolerations"), listAt(before, "tolerations")),
    ...gateChangeErrors(listAt(now, "schedulingGates"), listAt(before, "schedulingGates")),
    ...(isGated(before) ? placementErrors(now, before) : []),
  );
  if (!equal(fixedPart(now, before), fixedPart(before, before))) errors.push(forbidden("spec", changeable));
  return errors;
}
