/** Judges an object as a creation through the API would, without a server. */
import { podSecurityViolation, userPodRefusals } from "@revoada/workload/internal/controller";
import { podOf } from "../admission/face-objects.ts";
import { copy, type KubeObject, typed } from "../api/object.ts";
import { invalidObject, StatusError } from "../api/status.ts";
import { behaviourOf } from "../kinds/behaviours.ts";
import { apiVersionOf, type Kind } from "../kinds/kind.ts";
import { isEmptyEnum } from "../validate/checks.ts";
import { maySetMaxLoss, maxLossWarnings } from "../validate/max-loss.ts";
import { objectErrors, warningsOf } from "../validate/rules.ts";
import { completed, schemaErrors, shapeObject } from "./kind-schemas.ts";
import { misspeltAnnotations } from "./misspelt-annotations.ts";

/** The outcome of a review. */
export interface Review {
  /** Why the API would refuse the object. */
  readonly error?: string;
  readonly warnings: readonly string[];
}

/** A Job's selector is made of its uid. */
const sampleUid = "00000000-0000-4000-8000-000000000000";

function podSecurityWarnings(kind: Kind, object: KubeObject, namespace: KubeObject | undefined): readonly string[] {
  const spec = podOf(kind, object)?.spec;
  if (spec === undefined || namespace === undefined) return [];
  const violation =
    podSecurityViolation(spec, typed(namespace), "enforce") ?? podSecurityViolation(spec, typed(namespace), "warn");
  return violation === undefined ? [] : [`would violate ${violation}`];
}

function check(kind: Kind, given: KubeObject, namespace: KubeObject | undefined): Review {
  const { object, unknown } = shapeObject(kind, { ...given, apiVersion: apiVersionOf(kind) });
  if (unknown.length > 0)
    return { error: unknown.map((path) => `unknown field ${JSON.stringify(path)}`).join(", "), warnings: [] };
  const misspelt = misspeltAnnotations(object);
  if (misspelt.length > 0) return { error: misspelt.join(" "), warnings: [] };
  // An object with a uid was exported from a cluster, and may be the pod of a face.
  const isNew = object.metadata.uid === undefined;
  const next = completed(kind, copy({ ...object, metadata: { uid: sampleUid, ...object.metadata } }));
  behaviourOf(kind).prepare?.(next);
  const strict = objectErrors(kind, next);
  // A review does not see the stored object, which may have the same empty enums.
  const emptyEnums = strict.filter(isEmptyEnum);
  const others = strict.filter((error) => !isEmptyEnum(error));
  const own = emptyEnums.length === 0 || others.length > 0 ? others : objectErrors(kind, next, next);
  const found = [...own, ...schemaErrors(kind, next, undefined)];
  // The catalog holds more data than Kubernetes' limit, and pods can read it.
  const tooLarge = found.filter(({ fault, path }) => fault === "too-long" && (path === "[]" || path === "data"));
  const errors = found.filter((error) => !tooLarge.includes(error));
  if (errors.length > 0) throw invalidObject(kind.group, kind.kind, next.metadata.name ?? "", errors);
  const pod = podOf(kind, next);
  const [error] = pod === undefined || !isNew ? [] : userPodRefusals(pod);
  const warnings = [
    ...(kind.warning === undefined ? [] : [kind.warning]),
    ...tooLarge.map(({ text }) => `the Kubernetes API would refuse the data: ${text}`),
    ...emptyEnums.map(({ path, text }) => `the Kubernetes API would refuse ${path}: ${text}`),
    ...warningsOf(kind, next),
    ...(maySetMaxLoss(kind, next) ? maxLossWarnings(next, undefined) : []),
    ...podSecurityWarnings(kind, next, namespace),
  ];
  return error === undefined ? { warnings } : { error, warnings };
}

export function review(kind: Kind, given: KubeObject, namespace: KubeObject | undefined): Review {
  try {
    return check(kind, given, namespace);
  } catch (error) {
    if (error instanceof StatusError) return { error: error.message, warnings: [] };
    throw error;
  }
}
