import { type LabelSelector, matchesLabels } from "@revoada/workload/objects";
import { type Json, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { apiVersionOf, type Kind } from "../kinds/kind.ts";
import { scaled, scaleOf } from "../kinds/scale.ts";
import type { ExpressionCompiler, RequestAuthorizer } from "../schema/index.ts";
import type { AdmissionRequest } from "./admission.ts";

/** The cluster state that webhooks and policies depend on. */
export interface ClusterFacts {
  /** The other API versions that serve the same objects. */
  readonly equivalents: (kind: Kind) => readonly Kind[];
  readonly convert: (kind: Kind, object: KubeObject) => Promise<KubeObject>;
  /** Prunes and defaults a mutated object again. */
  readonly reshape: (kind: Kind, object: Json) => KubeObject;
  readonly newUid: () => string;
  readonly namespace: (name: string) => KubeObject | undefined;
  /** The CEL `authorizer` for the requesting user. */
  readonly authorizer: (target: AdmissionRequest["target"]) => RequestAuthorizer;
}

function hasAny(rule: unknown, field: string, wanted: string): boolean {
  return listAt(rule, field).some((one) => one === "*" || one === wanted);
}

function coversResource(rule: unknown, { plural }: Kind, subresource: string): boolean {
  return listAt(rule, "resources").some((one) => {
    const [resource = "", part = ""] = String(one).split("/");
    return (resource === "*" || resource === plural) && (part === "*" || part === subresource);
  });
}

function coversKind(rule: unknown, kind: Kind, { target, operation }: AdmissionRequest): boolean {
  const scope = textAt(rule, "scope");
  const names = listAt(rule, "resourceNames");
  return (
    hasAny(rule, "operations", operation) &&
    hasAny(rule, "apiGroups", kind.group) &&
    hasAny(rule, "apiVersions", kind.version) &&
    coversResource(rule, kind, target.subresource) &&
    (scope === "" || scope === "*" || (scope === "Namespaced") === kind.isNamespaced) &&
    (names.length === 0 || names.includes(target.name))
  );
}

function isInNamespaces(
  selector: unknown,
  { target, object, previous }: AdmissionRequest,
  facts: ClusterFacts,
): boolean {
  const { kind, namespace } = target;
  const own = kind.group === "" && kind.kind === "Namespace" ? (object ?? previous) : facts.namespace(namespace);
  if (own === undefined && !kind.isNamespaced) return true;
  return matchesLabels(selector as LabelSelector, own?.metadata.labels);
}

/**
 * The API version in which a request matches `rules` and the selectors in `criteria`; undefined if it does not match.
 */
export function matchedKind(
  rules: readonly unknown[],
  criteria: unknown,
  request: AdmissionRequest,
  facts: ClusterFacts,
): Kind | undefined {
  const { kind, subresource } = request.target;
  // These are admitted as creations. The update or deletion of the pod that follows is not a request.
  if ((subresource === "binding" || subresource === "eviction") && request.operation !== "CREATE") return undefined;
  const versions = textAt(criteria, "matchPolicy") === "Exact" ? [kind] : [kind, ...facts.equivalents(kind)];
  const found = versions.find((version) => rules.some((rule) => coversKind(rule, version, request)));
  if (found === undefined) return undefined;
  const selector = mapAt(criteria, "objectSelector") as LabelSelector;
  const isSelected = [request.object, request.previous].some(
    (object) => object !== undefined && matchesLabels(selector, object.metadata.labels),
  );
  return isSelected && isInNamespaces(mapAt(criteria, "namespaceSelector"), request, facts) ? found : undefined;
}

/** The request's objects in the version that a rule matched; null if absent. */
export async function matchedObjects(
  { target, object, previous }: AdmissionRequest,
  kind: Kind,
  facts: ClusterFacts,
): Promise<{ readonly object: KubeObject | null; readonly oldObject: KubeObject | null }> {
  const convert = async (given: KubeObject | undefined): Promise<KubeObject | null> => {
    if (given === undefined) return null;
    const converted = kind === target.kind ? given : await facts.convert(kind, given);
    return target.subresource === "scale" ? scaleOf(kind, converted) : converted;
  };
  return { object: await convert(object), oldObject: await convert(previous) };
}

/** Converts a mutated result of {@link matchedObjects} back to the request's object. */
export async function unmatchedObject(
  { target, object }: AdmissionRequest & { readonly object: KubeObject },
  mutated: KubeObject,
  facts: ClusterFacts,
): Promise<KubeObject> {
  if (target.subresource === "scale") return scaled(target.kind, object, mutated);
  return facts.reshape(target.kind, await facts.convert(target.kind, mutated));
}

function typeOf(served: Kind, subresource: string): object {
  const { group, version, kind } = served.subresources.find(({ name }) => name === subresource)?.type ?? served;
  return { group, version, kind };
}

const resourceOf = ({ group, version, plural }: Kind): object => ({ group, version, resource: plural });

/** Builds the `AdmissionRequest` of `admission.k8s.io`, without its objects. */
export function describeRequest(request: AdmissionRequest, kind: Kind, uid: string): Readonly<Record<string, unknown>> {
  const { target, operation, isDryRun } = request;
  const { user, subresource } = target;
  const namespace = kind.type === "core.v1.Namespace" ? target.name : target.namespace;
  const options = { CREATE: "CreateOptions", UPDATE: "UpdateOptions", DELETE: "DeleteOptions", CONNECT: "" }[operation];
  const part = subresource === "" ? {} : { subResource: subresource, requestSubResource: subresource };
  return {
    uid,
    kind: typeOf(kind, subresource),
    resource: resourceOf(kind),
    requestKind: typeOf(target.kind, subresource),
    requestResource: resourceOf(target.kind),
    ...part,
    name: target.name,
    ...(namespace === "" ? {} : { namespace }),
    operation,
    userInfo: {
      username: user.name,
      groups: user.groups,
      ...(user.uid === undefined ? {} : { uid: user.uid }),
      ...(user.extra === undefined ? {} : { extra: user.extra }),
    },
    dryRun: isDryRun,
    ...(options === ""
      ? {}
      : {
          options: {
            ...target.options,
            apiVersion: apiVersionOf({ group: "meta.k8s.io", version: "v1" }),
            kind: options,
          },
        }),
  };
}

/** True if all conditions hold. Throws if one cannot be evaluated and no other is false. */
export function meetsConditions(
  conditions: readonly unknown[],
  compiler: ExpressionCompiler,
  values: Readonly<Record<string, unknown>>,
): boolean {
  let failure: Error | undefined;
  for (const condition of conditions) {
    try {
      if (compiler.compile(textAt(condition, "expression")).evaluate(values) !== true) return false;
    } catch (error) {
      failure ??= error instanceof Error ? error : new Error(String(error));
    }
  }
  if (failure !== undefined) throw failure;
  return true;
}
