import { isSame } from "../../helpers/canonical.ts";
import { isPodFinished } from "../../helpers/pods.ts";
import { qosClassOf } from "../../helpers/qos-class.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import type { Service } from "../../types/service.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { add, type Amounts, parseAmounts, podAmounts, type ResourceList, sum, zero } from "./amounts.ts";
import { writeQuantity } from "./exact-quantity.ts";
import { hasAdmissionGate } from "./gate.ts";

/** Restricts a quota to some pods. */
export interface QuotaScope {
  readonly scopeName: string;
  readonly operator: string;
  readonly values?: readonly string[];
}

/** Bounds the total usage of a namespace. */
export interface ResourceQuota extends KubernetesObject {
  readonly spec?: {
    readonly hard?: ResourceList;
    readonly scopes?: readonly string[];
    readonly scopeSelector?: { readonly matchExpressions?: readonly QuotaScope[] };
  };
  readonly status?: { readonly hard?: ResourceList; readonly used?: ResourceList };
}

/** Why admission refuses an object. */
export interface Refusal {
  readonly refusal: string;
}

const countedByName = new Set([
  "configmaps",
  "persistentvolumeclaims",
  "pods",
  "replicationcontrollers",
  "resourcequotas",
  "secrets",
  "services",
]);
const storageClassInfix = ".storageclass.storage.k8s.io/";

/** The resource whose objects count against a quota entry: `pods` for `limits.cpu`, `jobs.batch` for `count/jobs.batch`. */
export function quotaResource(name: string): string {
  if (name.startsWith("count/")) return name.slice("count/".length);
  if (countedByName.has(name)) return name;
  if (name.startsWith("services.")) return "services";
  return name === "requests.storage" || name.includes(storageClassInfix) ? "persistentvolumeclaims" : "pods";
}

/** True if every object of a resource counts the same, so that {@link quotaStatus} needs only their number. */
export function isCountedOnly(resource: string): boolean {
  return resource !== "pods" && resource !== "services" && resource !== "persistentvolumeclaims";
}

function prefixed(prefix: string, amounts: Amounts): Amounts {
  return new Map([...amounts].map(([name, amount]) => [`${prefix}${name}`, amount]));
}

function specificUsage(resource: string, object: KubernetesObject): readonly Amounts[] {
  const named = parseAmounts(countedByName.has(resource) ? { [resource]: 1 } : {});
  switch (resource) {
    case "pods": {
      const pod = object as Pod;
      if (isPodFinished(pod)) return [];
      const requests = sum([podAmounts(pod.spec, "requests"), parseAmounts(pod.spec.overhead)]);
      return [named, requests, prefixed("requests.", requests), prefixed("limits.", podAmounts(pod.spec, "limits"))];
    }
    case "services": {
      const { type, ports = [] } = (object as Service).spec ?? {};
      const nodePorts = ports.filter(({ nodePort }) => nodePort !== undefined).length;
      return [
        named,
        parseAmounts({ "services.nodeports": nodePorts, "services.loadbalancers": Number(type === "LoadBalancer") }),
      ];
    }
    case "persistentvolumeclaims": {
      const { resources, storageClassName = "" } = (object as PersistentVolumeClaim).spec ?? {};
      const usage = sum([named, prefixed("requests.", parseAmounts(resources?.requests))]);
      return [usage, prefixed(`${storageClassName}${storageClassInfix}`, usage)];
    }
    default:
      return [named];
  }
}

function matchesScope(pod: Pod, { scopeName, operator, values = [] }: QuotaScope): boolean {
  const { activeDeadlineSeconds, priorityClassName = "", affinity } = pod.spec;
  switch (scopeName) {
    case "Terminating":
    case "NotTerminating":
      return (activeDeadlineSeconds !== undefined) === (scopeName === "Terminating");
    case "BestEffort":
    case "NotBestEffort":
      return (qosClassOf(pod) === "BestEffort") === (scopeName === "BestEffort");
    case "PriorityClass":
      if (operator === "In" || operator === "NotIn") return values.includes(priorityClassName) === (operator === "In");
      return (priorityClassName !== "") === (operator === "Exists");
    case "CrossNamespacePodAffinity":
      return [affinity?.podAffinity, affinity?.podAntiAffinity]
        .flatMap((rules) => [
          ...(rules?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
          ...(rules?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((term) => term.podAffinityTerm),
        ])
        .some(({ namespaces = [], namespaceSelector }) => namespaces.length > 0 || namespaceSelector !== undefined);
    default:
      return false;
  }
}

function scopesOf({ spec }: ResourceQuota): readonly QuotaScope[] {
  return [
    ...(spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: "Exists" })),
    ...(spec?.scopeSelector?.matchExpressions ?? []),
  ];
}

/** What one object counts against a quota; empty if it is out of the quota's scope. */
function usageOf(quota: ResourceQuota, resource: string, object: KubernetesObject): Amounts {
  if (!scopesOf(quota).every((scope) => resource === "pods" && matchesScope(object as Pod, scope))) return new Map();
  return sum([parseAmounts({ [`count/${resource}`]: 1 }), ...specificUsage(resource, object)]);
}

function usageOfCount(quota: ResourceQuota, resource: string, count: number): Amounts {
  if (scopesOf(quota).length > 0) return new Map();
  return parseAmounts({ [`count/${resource}`]: count, ...(countedByName.has(resource) && { [resource]: count }) });
}

function listOf(names: readonly string[], amounts: Amounts): Record<string, string> {
  return Object.fromEntries(names.map((name) => [name, writeQuantity(amounts.get(name) ?? zero)]));
}

/** Recomputes a quota's status from the objects of its namespace, by {@link quotaResource}. Where {@link isCountedOnly}, their number is enough. */
export function quotaStatus(
  quota: ResourceQuota,
  objects: ReadonlyMap<string, readonly KubernetesObject[] | number>,
): NonNullable<ResourceQuota["status"]> {
  const hard = quota.spec?.hard ?? {};
  const used = sum(
    [...objects].flatMap(([resource, items]) =>
      typeof items === "number"
        ? usageOfCount(quota, resource, items)
        : items.map((item) => usageOf(quota, resource, item)),
    ),
  );
  return { hard, used: listOf(Object.keys(hard), used) };
}

/**
 * Brings the status that was counted for `before` up to `latest`, by adding what was charged in between. Undefined if the quota changed in another way.
 */
export function withLaterCharges(
  counted: NonNullable<ResourceQuota["status"]>,
  before: ResourceQuota,
  latest: ResourceQuota,
): ResourceQuota | undefined {
  if (latest.metadata.uid !== before.metadata.uid || !isSame(latest.spec, before.spec)) return undefined;
  const from = parseAmounts(before.status?.used);
  const to = parseAmounts(latest.status?.used);
  const charges = difference(to, from);
  if (from.size !== to.size || charges.values().some(({ nano }) => nano < 0n)) return undefined;
  const used = listOf(Object.keys(counted.used ?? {}), sum([parseAmounts(counted.used), charges]));
  return { ...latest, status: { ...counted, used } };
}

function difference(to: Amounts, from: Amounts | undefined): Amounts {
  return new Map(
    [...to].map(([name, amount]) => [name, add(amount, { ...zero, nano: -(from?.get(name) ?? zero).nano })]),
  );
}

/** A quota on CPU or memory requires every container to declare it. */
function undeclaredResources({ spec }: Pod, names: readonly string[]): readonly string[] {
  return names.flatMap((name) => {
    const [, field, resource] = /^(?:(requests|limits)\.)?(cpu|memory)$/.exec(name) ?? [];
    if (resource === undefined) return [];
    const lacking = [...spec.containers, ...(spec.initContainers ?? [])].filter(
      ({ resources }) => resources?.[field === "limits" ? "limits" : "requests"]?.[resource] === undefined,
    );
    return lacking.length === 0
      ? []
      : [
          `${name} for: ${lacking
            .map((container) => container.name)
            .toSorted()
            .join(",")}`,
        ];
  });
}

/**
 * Charges a created or updated object to the quotas of its namespace. The caller writes the returned quotas in the object's transaction, so that concurrent
 * writers cannot both take the last share. Usage only grows here; the quota controller releases it.
 */
export function chargeQuotas(
  quotas: readonly ResourceQuota[],
  resource: string,
  object: KubernetesObject,
  previous?: KubernetesObject,
): { readonly quotas: readonly ResourceQuota[] } | Refusal {
  const charged: ResourceQuota[] = [];
  // A webhook may still add the resources of a gated pod.
  const mustDeclare =
    resource === "pods" &&
    !hasAdmissionGate(object as Pod) &&
    (previous === undefined || hasAdmissionGate(previous as Pod));
  for (const quota of quotas) {
    const usage = usageOf(quota, resource, object);
    if (usage.size === 0) continue;
    const quotaName = quota.metadata.name;
    const hard = parseAmounts(quota.spec?.hard);
    const used = parseAmounts(quota.status?.used);
    const names = [...hard.keys()].toSorted();
    const undeclared = mustDeclare ? undeclaredResources(object as Pod, names) : [];
    if (undeclared.length > 0) return { refusal: `failed quota: ${quotaName}: must specify ${undeclared.join("; ")}` };
    const requested = difference(usage, previous && usageOf(quota, resource, previous));
    const growing = names.filter((name) => (requested.get(name) ?? zero).nano > 0n);
    if (growing.length === 0) continue;
    if (growing.some((name) => !used.has(name)))
      return { refusal: `status unknown for quota: ${quotaName}, resources: ${growing.join(",")}` };
    const total = sum([used, requested]);
    const exceeded = growing.filter((name) => (total.get(name) ?? zero).nano > (hard.get(name) ?? zero).nano);
    const show = (amounts: Amounts): string =>
      Object.entries(listOf(exceeded, amounts))
        .map((pair) => pair.join("="))
        .join(",");
    if (exceeded.length > 0)
      return {
        refusal: `exceeded quota: ${quotaName}, requested: ${show(requested)}, used: ${show(used)}, limited: ${show(hard)}`,
      };
    charged.push({ ...quota, status: { ...quota.status, used: { ...quota.status?.used, ...listOf(growing, total) } } });
  }
  return { quotas: charged };
}
