import { endedAnnotation, restartAnnotation } from "../../../contract/endings.ts";
import { canonicalText, nameHash } from "../../../helpers/canonical.ts";
import { controllerReference, createdMs } from "../../../helpers/objects.ts";
import { withTemplateDefaults } from "../../../defaults/pod.ts";
import type { Deployment, ReplicaSet } from "../../../types/apps.ts";
import type { PodTemplateSpec } from "../../../types/pod.ts";
import { type Moment, newIdentity } from "../plan.ts";
import { updateLimitsOf, templateHashLabel } from "./state.ts";

/** Annotations that `kubectl rollout` reads. */
export const revisionAnnotation = "deployment.kubernetes.io/revision";
const historyAnnotation = "deployment.kubernetes.io/revision-history";
export const desiredAnnotation = "deployment.kubernetes.io/desired-replicas";
const maxAnnotation = "deployment.kubernetes.io/max-replicas";

/** Annotations that are not copied from a Deployment to its ReplicaSets. */
const ownAnnotations = new Set([
  "kubectl.kubernetes.io/last-applied-configuration",
  revisionAnnotation,
  historyAnnotation,
  desiredAnnotation,
  maxAnnotation,
  endedAnnotation,
  "deprecated.deployment.rollback.to",
]);

type Annotations = Readonly<Record<string, string>>;

const plainTemplates = new WeakMap<object, object>();

/** Normalizes a template for comparison: with defaults and without the hash label. */
function plainTemplate(template: PodTemplateSpec): object {
  const known = plainTemplates.get(template);
  if (known !== undefined) return known;
  const { [templateHashLabel]: _, ...labels } = template.metadata?.labels ?? {};
  const { annotations = {} } = template.metadata ?? {};
  const plain = { metadata: { labels, annotations }, spec: withTemplateDefaults(template).spec };
  plainTemplates.set(template, plain);
  return plain;
}

/** The ReplicaSet that has the Deployment's template; the oldest, where there are several. */
export function currentReplicaSet(deployment: Deployment, replicaSets: readonly ReplicaSet[]): ReplicaSet | undefined {
  const wanted = canonicalText(plainTemplate(deployment.spec.template));
  return replicaSets
    .filter(({ spec }) => spec.template !== undefined && canonicalText(plainTemplate(spec.template)) === wanted)
    .toSorted(
      (one, other) => createdMs(one) - createdMs(other) || (one.metadata.name < other.metadata.name ? -1 : 1),
    )[0];
}

/** The number that `kubectl rollout history` shows: a 64-bit integer. */
export function revisionOf({ metadata }: ReplicaSet | Deployment): bigint {
  const text = metadata.annotations?.[revisionAnnotation] ?? "";
  return /^\+?\d{1,19}$/.test(text) ? BigInt(text) : 0n;
}

/** The desired and maximum replicas, for proportional scaling. */
export function scaleAnnotations(deployment: Deployment): Annotations {
  const { replicas = 1 } = deployment.spec;
  return {
    [desiredAnnotation]: String(replicas),
    [maxAnnotation]: String(replicas + updateLimitsOf(deployment).maxSurge),
  };
}

/** The annotations of the current ReplicaSet, with the highest revision and its revision history. */
export function currentAnnotations(
  deployment: Deployment,
  current: ReplicaSet | undefined,
  others: readonly ReplicaSet[],
): Annotations {
  const copied = Object.entries(deployment.metadata.annotations ?? {}).filter(([key]) => !ownAnnotations.has(key));
  // Unlike other annotations, the restart policy must also go when the Deployment loses it.
  const { [restartAnnotation]: _, ...before } = current?.metadata.annotations ?? {};
  const number = current === undefined ? 0n : revisionOf(current);
  const newest = others.map(revisionOf).reduce((one, other) => (one > other ? one : other), 0n) + 1n;
  const history = [before[historyAnnotation], number > 0 && number < newest ? String(number) : undefined]
    .filter((part) => part !== undefined && part !== "")
    .join(",");
  return {
    ...before,
    ...Object.fromEntries(copied),
    [revisionAnnotation]: String(number > newest ? number : newest),
    ...(history === "" ? {} : { [historyAnnotation]: history }),
  };
}

/** A ReplicaSet for the Deployment's template, without pods yet. */
export function newReplicaSet(
  deployment: Deployment,
  others: readonly ReplicaSet[],
  isTaken: (name: string) => boolean,
  moment: Moment,
): ReplicaSet {
  const { metadata, spec } = deployment;
  const text = canonicalText(plainTemplate(spec.template));
  let hash = nameHash(text);
  for (let attempt = 1; isTaken(`${metadata.name}-${hash}`); attempt += 1) hash = nameHash(`${text}${attempt}`);
  const label = { [templateHashLabel]: hash };
  const labels = { ...spec.template.metadata?.labels, ...label };
  return {
    apiVersion: "apps/v1",
    kind: "ReplicaSet",
    metadata: {
      name: `${metadata.name}-${hash}`,
      ...newIdentity(moment, metadata.namespace),
      generation: 1,
      labels,
      annotations: { ...currentAnnotations(deployment, undefined, others), ...scaleAnnotations(deployment) },
      ownerReferences: [controllerReference(deployment)],
    },
    spec: {
      replicas: 0,
      ...(spec.minReadySeconds === undefined ? {} : { minReadySeconds: spec.minReadySeconds }),
      selector: { ...spec.selector, matchLabels: { ...spec.selector.matchLabels, ...label } },
      template: { ...spec.template, metadata: { ...spec.template.metadata, labels } },
    },
    status: { replicas: 0 },
  };
}
