import { canonicalText, nameHash } from "../../helpers/canonical.ts";
import { counterOf } from "../../helpers/int64.ts";
import { controllerReference } from "../../helpers/objects.ts";
import type { ControllerRevision, DaemonSet, StatefulSet } from "../../types/apps.ts";
import type { PodTemplateSpec } from "../../types/pod.ts";
import { withTemplateDefaults } from "../../defaults/pod.ts";
import { newIdentity, type Plan } from "./plan.ts";

/** The label that says which template a pod was made from. */
export const revisionLabel = "controller-revision-hash";

/** A revision's data as `kubectl rollout undo` applies it: a patch that replaces the template. */
interface RevisionData {
  readonly spec: { readonly template: PodTemplateSpec & { readonly $patch: "replace" } };
}

/** The former and current templates of a set. */
export interface RevisionHistory {
  /** The revision of the current template. */
  readonly current: ControllerRevision;
  /** All revisions, including the current one. */
  readonly all: readonly ControllerRevision[];
}

/** The template that a revision keeps. */
export function templateOf(revision: ControllerRevision): PodTemplateSpec {
  const { $patch: _, ...template } = (revision.data as RevisionData).spec.template;
  return template;
}

/** The value of {@link revisionLabel} for pods of a revision: as in Kubernetes, its name in a StatefulSet and only its hash in a DaemonSet. */
export function markOf({ kind }: StatefulSet | DaemonSet, { metadata }: ControllerRevision): string {
  return kind === "StatefulSet" ? metadata.name : (metadata.labels?.[revisionLabel] ?? metadata.name);
}

/** Finds or creates the revision of a set's template. It gets the highest number, also after a rollback. */
export function revisionHistory(
  owner: StatefulSet | DaemonSet,
  revisions: readonly ControllerRevision[],
  plan: Plan,
  namePrefix: string = owner.metadata.name,
): RevisionHistory {
  const { metadata, spec } = owner;
  const template = withTemplateDefaults(spec.template);
  const text = canonicalText(template);
  const newest = Math.max(0, ...revisions.map(({ revision }) => counterOf(revision)));
  const found = revisions.find((one) => canonicalText(withTemplateDefaults(templateOf(one))) === text);
  if (found !== undefined) {
    if (counterOf(found.revision) === newest) return { current: found, all: revisions };
    const current = { ...found, revision: newest + 1 };
    plan.put(current);
    return { current, all: revisions.map((one) => (one === found ? current : one)) };
  }
  const hash = nameHash(text);
  const data: RevisionData = { spec: { template: { ...template, $patch: "replace" } } };
  const current: ControllerRevision = {
    apiVersion: "apps/v1",
    kind: "ControllerRevision",
    metadata: {
      name: `${namePrefix}-${hash}`,
      ...newIdentity(plan.moment, metadata.namespace),
      labels: {
        ...template.metadata?.labels,
        [revisionLabel]: hash,
        ...(owner.kind === "StatefulSet" && { "controller.kubernetes.io/hash": hash }),
      },
      ownerReferences: [controllerReference(owner)],
    },
    data,
    revision: newest + 1,
  };
  // The garbage collector would delete the revision of a terminating set again, without end.
  if (metadata.deletionTimestamp === undefined) plan.put(current);
  return { current, all: [...revisions, current] };
}

/** Deletes the oldest unused revisions beyond the history limit. `used`: the revision labels of existing pods. */
export function trimHistory(
  owner: StatefulSet | DaemonSet,
  { current, all }: RevisionHistory,
  used: ReadonlySet<string>,
  plan: Plan,
): void {
  const idle = all.filter((one) => one !== current && !used.has(markOf(owner, one)));
  const surplus = idle.length - (owner.spec.revisionHistoryLimit ?? 10);
  const oldestFirst = idle.toSorted((one, other) => counterOf(one.revision) - counterOf(other.revision));
  for (const revision of oldestFirst.slice(0, Math.max(0, surplus))) plan.tryRemove(revision, owner);
}
