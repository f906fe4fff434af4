import type { ResourceRef } from "@revoada/fabric";
import type { ControllerWrite, WriteStep } from "../../contract/controller-writes.ts";
import { groupOf } from "../../helpers/objects.ts";
import { type Labels, matchesLabels } from "../../helpers/selectors.ts";
import type { KubernetesObject, LabelSelector } from "../../types/meta.ts";

/** The API group of policies and webhooks. */
export const admissionGroup = "admissionregistration.k8s.io";

/** The kinds that {@link AdmissionRules} reads. */
export const admissionRuleKinds: readonly string[] = ["Mutating", "Validating"].flatMap((type) =>
  ["WebhookConfiguration", "AdmissionPolicy", "AdmissionPolicyBinding"].map((kind) => type + kind),
);

interface Rule {
  readonly operations?: readonly string[];
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
}

interface Selectors {
  readonly namespaceSelector?: LabelSelector;
  readonly objectSelector?: LabelSelector;
}

interface Configuration extends KubernetesObject {
  readonly webhooks?: readonly (Selectors & { readonly rules?: readonly Rule[] })[];
  readonly spec?: {
    readonly matchConstraints?: Selectors & { readonly resourceRules?: readonly Rule[] };
    readonly policyName?: string;
    readonly matchResources?: Selectors;
  };
}

/** A webhook, or a policy with one of its bindings. */
interface Hook {
  readonly rules: readonly Rule[];
  readonly selectors: readonly Selectors[];
}

function hooksOf(configurations: readonly Configuration[]): readonly Hook[] {
  const byName = new Map(configurations.map((one) => [`${one.kind}/${one.metadata.name}`, one]));
  return configurations.flatMap(({ kind, webhooks = [], spec }): readonly Hook[] => {
    if (!kind.endsWith("Binding")) return webhooks.map((one) => ({ rules: one.rules ?? [], selectors: [one] }));
    const constraints = byName.get(`${kind.replace(/Binding$/, "")}/${spec?.policyName}`)?.spec?.matchConstraints;
    if (constraints === undefined) return [];
    return [{ rules: constraints.resourceRules ?? [], selectors: [constraints, spec?.matchResources ?? {}] }];
  });
}

function hasAny(list: readonly string[] | undefined, wanted: string): boolean {
  return Array.isArray(list) && (list.includes("*") || list.includes(wanted));
}

/** The subresources of a resource that a rule names; the empty one is the object itself. */
function partsOf(rule: Rule, group: string, plural: string): readonly string[] {
  if (!hasAny(rule.apiGroups, group) || !Array.isArray(rule.resources)) return [];
  return rule.resources.flatMap((one) => {
    const [resource, part = ""] = String(one).split("/");
    return resource === "*" || resource === plural ? [part] : [];
  });
}

function isSelected({ namespaceSelector = {}, objectSelector = {} }: Selectors, subject: Subject): boolean {
  const { labels, namespaceLabels } = subject;
  try {
    return (
      labels.some((one) => matchesLabels(objectSelector, one)) &&
      (namespaceLabels === undefined || matchesLabels(namespaceSelector, namespaceLabels))
    );
  } catch {
    // `revoada apply` can store a malformed selector. The reviewer reports it.
    return true;
  }
}

interface Subject {
  /** Before and after the write. */
  readonly labels: readonly (Labels | undefined)[];
  /** Undefined for a cluster-scoped object. */
  readonly namespaceLabels: Labels | undefined;
}

/**
 * Tells which writes no policy or webhook can match, so that they need no review. Versions, scopes, names, exclusions and conditions are left to the
 * reviewer.
 */
export class AdmissionRules {
  readonly #hooks: readonly Hook[];
  readonly #byResource = new Map<string, readonly Hook[]>();

  /** `configurations`: the valid objects of {@link admissionRuleKinds}, without nulls. */
  constructor(configurations: readonly KubernetesObject[]) {
    this.#hooks = hooksOf(configurations);
  }

  get isEmpty(): boolean {
    return this.#hooks.length === 0;
  }

  /** False if no rule names the resource or a subresource of it. */
  names({ group = "" }: Pick<ResourceRef, "group">, plural: string): boolean {
    return this.#hooksFor(group, plural).length > 0;
  }

  /** `namespace` is that of the object, if it is known. */
  mayMatch(write: ControllerWrite, plural: string, namespace: KubernetesObject | undefined): boolean {
    const { object, previous, steps } = write;
    const group = groupOf(object.apiVersion) ?? "";
    const own = group === "" && object.kind === "Namespace" ? object : namespace;
    const subject: Subject = {
      labels: [object.metadata.labels, (previous?.object ?? object).metadata.labels],
      // The API server adds this label to a namespace that was stored without it.
      namespaceLabels: own && { "kubernetes.io/metadata.name": own.metadata.name, ...own.metadata.labels },
    };
    const covers = (rule: Rule, { operation, subresource }: WriteStep): boolean =>
      hasAny(rule.operations, operation) && hasAny(partsOf(rule, group, plural), subresource);
    // The object of these requests is not the stored one, and has no labels.
    const hasOwnBody = steps.some(({ subresource }) => subresource === "binding" || subresource === "scale");
    const judged = hasOwnBody ? { ...subject, labels: [...subject.labels, undefined] } : subject;
    return this.#hooksFor(group, plural).some(
      ({ rules, selectors }) =>
        rules.some((rule) => steps.some((step) => covers(rule, step))) &&
        selectors.every((one) => isSelected(one, judged)),
    );
  }

  #hooksFor(group: string, plural: string): readonly Hook[] {
    const key = `${group}/${plural}`;
    let hooks = this.#byResource.get(key);
    if (hooks === undefined) {
      // As in Kubernetes, so that a broken policy can always be removed.
      const all = group === admissionGroup ? [] : this.#hooks;
      hooks = all.filter(({ rules }) => rules.some((rule) => partsOf(rule, group, plural).length > 0));
      this.#byResource.set(key, hooks);
    }
    return hooks;
  }
}
