import { withCondition } from "../../helpers/conditions.ts";
import { isSame } from "../../helpers/canonical.ts";
import { pluralOf } from "../../helpers/objects.ts";
import { timestamp } from "../../helpers/time.ts";
import type { ConfigMap, Namespace, ServiceAccount } from "../../types/core.ts";
import type { Condition, KubernetesObject } from "../../types/meta.ts";
import { type Moment, newIdentity, Plan } from "./plan.ts";

/** Keeps a namespace until it is empty. */
const contentFinalizer = "kubernetes";
export const rootCertificates = "kube-root-ca.crt";

function countsText(names: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  const parts = [...counts].map(([name, count]) => `${name} ${count} resource instances`);
  return parts.toSorted().join(", ");
}

/** `refusals`: the first of each kind. */
function contentFailure(refusals: readonly string[]): Condition {
  const type = "NamespaceDeletionContentFailure";
  if (refusals.length === 0) {
    const message = "All content successfully deleted, may be waiting on finalization";
    return { type, status: "False", reason: "ContentDeleted", message };
  }
  const message = `Failed to delete all resource types, ${refusals.length} remaining: ${refusals.toSorted().join(", ")}`;
  return { type, status: "True", reason: "ContentDeletionFailed", message };
}

/** The conditions of a terminating namespace. */
function remainingConditions(
  remaining: readonly KubernetesObject[],
  refusals: readonly string[],
): readonly Condition[] {
  const condition = (type: string, isTrue: boolean, reason: string, message: string): Condition => ({
    type,
    status: isTrue ? "True" : "False",
    reason,
    message,
  });
  const kinds = countsText(
    remaining.map(
      ({ kind, apiVersion }) => `${pluralOf(kind)}.${apiVersion.includes("/") ? apiVersion.split("/")[0] : ""} has`,
    ),
  );
  const finalizers = countsText(
    remaining.flatMap(({ metadata }) => (metadata.finalizers ?? []).map((one) => `${one} in`)),
  );
  return [
    condition(
      "NamespaceDeletionDiscoveryFailure",
      false,
      "ResourcesDiscovered",
      "All resources successfully discovered",
    ),
    condition(
      "NamespaceDeletionGroupVersionParsingFailure",
      false,
      "ParsedGroupVersions",
      "All legacy kube types successfully parsed",
    ),
    contentFailure(refusals),
    kinds === ""
      ? condition("NamespaceContentRemaining", false, "ContentRemoved", "All content successfully removed")
      : condition("NamespaceContentRemaining", true, "SomeResourcesRemain", `Some resources are remaining: ${kinds}`),
    finalizers === ""
      ? condition(
          "NamespaceFinalizersRemaining",
          false,
          "ContentHasNoFinalizers",
          "All content-preserving finalizers finished",
        )
      : condition(
          "NamespaceFinalizersRemaining",
          true,
          "SomeFinalizersRemain",
          `Some content in the namespace has finalizers remaining: ${finalizers}`,
        ),
  ];
}

/** Pods, and the objects from which the controllers would make new ones. */
function isWorkload({ apiVersion, kind }: KubernetesObject): boolean {
  if (apiVersion === "v1") return kind === "Pod" || kind === "ReplicationController";
  return /^(apps|batch|(.*\.)?revoada\.dev)\//.test(apiVersion);
}

/** Deletes the pods first, so that they keep their tokens, Services and configuration while they stop. */
function terminate({ namespace, content, isContentComplete }: NamespaceView, plan: Plan): void {
  const objects = [...content];
  const hasPods = objects.some(({ apiVersion, kind }) => apiVersion === "v1" && kind === "Pod");
  const remaining: KubernetesObject[] = [];
  const refusals = new Map<string, string>();
  let isUnderReview = false;
  for (const object of objects) {
    if (plan.isFull) return;
    const isDue = object.metadata.deletionTimestamp === undefined && (!hasPods || isWorkload(object));
    const obstacle = isDue ? plan.attempt(() => plan.remove(object)) : undefined;
    if (obstacle?.refusal === undefined) isUnderReview ||= obstacle !== undefined;
    else if (!refusals.has(object.kind)) refusals.set(object.kind, obstacle.refusal);
    if (!plan.drops(object)) remaining.push(object);
  }
  if (isUnderReview || (!isContentComplete && refusals.size === 0)) return;
  // No schema has checked this field.
  const finalizers = [namespace.spec?.finalizers ?? []]
    .flat()
    .filter((one) => one !== contentFinalizer || remaining.length > 0);
  const isHeld = finalizers.length > 0 || (namespace.metadata.finalizers ?? []).length > 0 || refusals.size > 0;
  if (!isHeld) return plan.drop(namespace);
  const now = timestamp(plan.moment.wallMs);
  let { conditions } = namespace.status ?? {};
  for (const condition of remainingConditions(remaining, [...refusals.values()]))
    conditions = withCondition(conditions, condition, now);
  const next: Namespace = {
    ...namespace,
    spec: { ...namespace.spec, finalizers },
    status: { ...namespace.status, phase: "Terminating", ...(conditions === undefined ? {} : { conditions }) },
  };
  if (!isSame(next, namespace)) plan.put(next);
}

/** Adds the finalizer that an API server gives every new namespace. */
export function withContentFinalizer(namespace: Namespace): Namespace {
  const finalizers = namespace.spec?.finalizers ?? [];
  // No schema has checked this field.
  if (!Array.isArray(finalizers)) return namespace;
  return {
    ...namespace,
    spec: { ...namespace.spec, finalizers: [...new Set<string>(finalizers).add(contentFinalizer)] },
  };
}

export interface NamespaceView {
  readonly namespace: Namespace;
  readonly content: Iterable<KubernetesObject>;
  /** An object of the core group in this namespace. */
  readonly find: (kind: string, name: string) => KubernetesObject | undefined;
  /** False while more objects may be in the catalog. */
  readonly isContentComplete: boolean;
  /** The certificate of the cluster's authority, as PEM; absent if there is none. */
  readonly certificateAuthority: string | undefined;
}

/** Gives a namespace its default service account and the cluster's root certificate, and empties one that is being deleted. */
export function reconcileNamespace(view: NamespaceView, moment: Moment): Plan {
  const { namespace, find, certificateAuthority } = view;
  const plan = new Plan(moment);
  if (namespace.metadata.deletionTimestamp !== undefined) {
    terminate(view, plan);
    return plan;
  }
  const metadata = newIdentity(moment, namespace.metadata.name);
  const account: ServiceAccount = {
    apiVersion: "v1",
    kind: "ServiceAccount",
    metadata: { ...metadata, name: "default" },
  };
  if (find(account.kind, account.metadata.name) === undefined) plan.attemptFor(namespace, () => plan.put(account));
  const stored: ConfigMap | undefined = find("ConfigMap", rootCertificates);
  if (certificateAuthority === undefined || stored?.data?.["ca.crt"] === certificateAuthority) return plan;
  const certificates: ConfigMap = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: stored?.metadata ?? { ...metadata, uid: moment.uid(), name: rootCertificates },
    data: { "ca.crt": certificateAuthority },
  };
  plan.attemptFor(namespace, () => plan.put(certificates));
  return plan;
}
