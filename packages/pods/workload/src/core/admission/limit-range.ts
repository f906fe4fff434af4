import type { Container } from "../../types/container.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod, PodSpec } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { type Amounts, parseAmounts, podAmounts, type ResourceList } from "./amounts.ts";
import { writeQuantity } from "./exact-quantity.ts";

/** One entry of a LimitRange. */
export interface LimitRangeItem {
  readonly type: string;
  readonly min?: ResourceList;
  readonly max?: ResourceList;
  readonly default?: ResourceList;
  readonly defaultRequest?: ResourceList;
  readonly maxLimitRequestRatio?: ResourceList;
}

/** Defaults and bounds for the resources of containers, pods and claims in a namespace. */
export interface LimitRange extends KubernetesObject {
  readonly spec?: { readonly limits?: readonly LimitRangeItem[] };
}

function itemsOf(ranges: readonly LimitRange[], type: string): readonly LimitRangeItem[] {
  return ranges.flatMap(({ spec }) => spec?.limits ?? []).filter((item) => item.type === type);
}

/** Applies `change` to all containers and init containers. */
export function mapContainers(spec: PodSpec, change: (container: Container) => Container): PodSpec {
  const init = spec.initContainers === undefined ? {} : { initContainers: spec.initContainers.map(change) };
  return { ...spec, ...init, containers: spec.containers.map(change) };
}

/** Fills in the default requests and limits of containers. */
export function withDefaultResources(spec: PodSpec, ranges: readonly LimitRange[]): PodSpec {
  const fill = (container: Container, item: LimitRangeItem): Container => {
    const defaults = { ...item.max, ...item.default };
    const limits = { ...defaults, ...container.resources?.limits };
    const requests = { ...item.min, ...defaults, ...item.defaultRequest, ...container.resources?.requests };
    return { ...container, resources: { ...container.resources, limits, requests } };
  };
  return mapContainers(spec, (container) => itemsOf(ranges, "Container").reduce(fill, container));
}

function* violations(item: LimitRangeItem, requests: Amounts, limits: Amounts): Generator<string> {
  for (const [name, min] of parseAmounts(item.min)) {
    const rule = `minimum ${name} usage per ${item.type} is ${writeQuantity(min)}`;
    const request = requests.get(name);
    const limit = limits.get(name);
    if (request === undefined) yield `${rule}.  No request is specified`;
    else if (request.nano < min.nano) yield `${rule}, but request is ${writeQuantity(request)}`;
    else if (limit !== undefined && limit.nano < min.nano) yield `${rule}, but limit is ${writeQuantity(limit)}`;
  }
  for (const [name, max] of parseAmounts(item.max)) {
    const rule = `maximum ${name} usage per ${item.type} is ${writeQuantity(max)}`;
    const request = requests.get(name);
    const limit = limits.get(name);
    if (limit === undefined && item.type !== "PersistentVolumeClaim") yield `${rule}.  No limit is specified`;
    else if (limit !== undefined && limit.nano > max.nano) yield `${rule}, but limit is ${writeQuantity(limit)}`;
    else if (request !== undefined && request.nano > max.nano)
      yield `${rule}, but request is ${writeQuantity(request)}`;
  }
  for (const [name, ratio] of parseAmounts(item.maxLimitRequestRatio)) {
    const rule = `${name} max limit to request ratio per ${item.type} is ${writeQuantity(ratio)}`;
    const request = requests.get(name)?.nano ?? 0n;
    const limit = limits.get(name)?.nano ?? 0n;
    if (request === 0n) yield `${rule}, but no request is specified or request is 0`;
    else if (limit === 0n) yield `${rule}, but no limit is specified or limit is 0`;
    else if (limit * 10n ** 9n > ratio.nano * request)
      yield `${rule}, but provided ratio is ${(Number(limit) / Number(request)).toFixed(6)}`;
  }
}

/** Why the ranges refuse a Pod or a PersistentVolumeClaim, in Kubernetes' words; undefined if they allow it. */
export function limitRangeRefusal(object: KubernetesObject, ranges: readonly LimitRange[]): string | undefined {
  if (ranges.length === 0) return undefined;
  const found = new Set<string>();
  const check = (type: string, requests: Amounts, limits: Amounts): void => {
    for (const item of itemsOf(ranges, type)) for (const text of violations(item, requests, limits)) found.add(text);
  };
  if (object.kind === "Pod") {
    const { spec } = object as Pod;
    for (const { resources } of [...spec.containers, ...(spec.initContainers ?? [])])
      check("Container", parseAmounts(resources?.requests), parseAmounts(resources?.limits));
    check("Pod", podAmounts(spec, "requests"), podAmounts(spec, "limits"));
  } else check(object.kind, parseAmounts((object as PersistentVolumeClaim).spec?.resources?.requests), new Map());
  return found.size > 1 ? `[${[...found].join(", ")}]` : [...found][0];
}
