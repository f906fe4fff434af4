import { type ApiResource, apiResources, type ApiSubresource } from "../schema/api-resources.ts";
import type { Kind, Subresource } from "./kind.ts";

/** Events are stored once and served by two groups. */
const storageGroups: Readonly<Record<string, string>> = { "events.k8s.io": "" };

/** Deprecation warnings. */
const warnings: Readonly<Record<string, string>> = {
  "core.v1.ComponentStatus": "v1 ComponentStatus is deprecated in v1.19+",
  "core.v1.Endpoints": "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice",
};

function warningOf({ type }: ApiResource): Pick<Kind, "warning"> {
  const warning = warnings[type];
  return warning === undefined ? {} : { warning };
}

function subresourceOf({ group, version, kind, name, verbs }: ApiSubresource, owner: ApiResource): Subresource {
  const isOwn = kind === owner.kind && group === owner.group;
  return { name, verbs, ...(isOwn ? {} : { type: { group, version, kind } }) };
}

/** The metrics kinds, which are computed on request. */
const metricsKinds: readonly Kind[] = (["NodeMetrics", "PodMetrics"] as const).map((kind) => ({
  ...{ group: "metrics.k8s.io", version: "v1beta1", kind, type: `metrics.v1beta1.${kind}` },
  ...{ plural: kind === "NodeMetrics" ? "nodes" : "pods", singular: "", listKind: `${kind}List` },
  ...{ isNamespaced: kind === "PodMetrics", shortNames: [], categories: [], verbs: ["get", "list"], subresources: [] },
  storageGroup: "metrics.k8s.io",
}));

const resourceKinds: readonly Kind[] = apiResources.map((resource) => ({
  ...resource,
  listKind: `${resource.kind}List`,
  subresources: resource.subresources.map((one) => subresourceOf(one, resource)),
  storageGroup: storageGroups[resource.group] ?? resource.group,
  ...warningOf(resource),
}));

/** All built-in kinds, in discovery order. */
export const builtinKinds: readonly Kind[] = [...resourceKinds, ...metricsKinds];

/** The first served version of a built-in kind. */
export function builtinKind(group: string, name: string): Kind {
  const found = builtinKinds.find((kind) => kind.kind === name && kind.group === group);
  if (found === undefined) throw new TypeError(`${name} is not a built-in kind`);
  return found;
}
