import { listAt, mapAt, textAt } from "./fields.ts";
import { mastersGroup, serviceAccountOf, type User } from "./user.ts";

/** The attributes by which a resource request is authorized. */
export interface ResourceAttributes {
  readonly type: "resource";
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  /** Empty for requests across namespaces and for kinds without one. */
  readonly namespace: string;
  readonly name: string;
}

/** What a request wants: a resource, or a path such as `/metrics`. */
export type Attributes = ResourceAttributes | { readonly type: "path"; readonly verb: string; readonly path: string };

/** One rule of a role. */
export interface PolicyRule {
  readonly verbs: readonly string[];
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
}

/** The current roles and bindings. */
export interface Policy {
  role(kind: "Role" | "ClusterRole", namespace: string, name: string): object | undefined;
  clusterBindings(): Iterable<object>;
  bindings(namespace: string): Iterable<object>;
}

const all = "*";

/** A role's rules, ignoring malformed entries. */
export function rulesOf(role: object | undefined): readonly PolicyRule[] {
  const texts = (rule: unknown, field: string): readonly string[] =>
    listAt(rule, field).filter((one): one is string => typeof one === "string");
  return listAt(role, "rules").map((rule) => ({
    verbs: texts(rule, "verbs"),
    apiGroups: texts(rule, "apiGroups"),
    resources: texts(rule, "resources"),
    resourceNames: texts(rule, "resourceNames"),
    nonResourceURLs: texts(rule, "nonResourceURLs"),
  }));
}

function allowsResource(rule: PolicyRule, resource: string, subresource: string): boolean {
  const wanted = subresource === "" ? resource : `${resource}/${subresource}`;
  return (rule.resources ?? []).some(
    (one) => one === all || one === wanted || (subresource !== "" && one === `*/${subresource}`),
  );
}

function allowsPath(rule: PolicyRule, path: string): boolean {
  return (rule.nonResourceURLs ?? []).some(
    (one) => one === all || one === path || (one.endsWith(all) && path.startsWith(one.slice(0, -1))),
  );
}

/** True if one rule allows all of a request. */
function ruleAllows(rule: PolicyRule, wanted: Attributes): boolean {
  if (!rule.verbs.includes(all) && !rule.verbs.includes(wanted.verb)) return false;
  if (wanted.type === "path") return allowsPath(rule, wanted.path);
  const groups = rule.apiGroups ?? [];
  const names = rule.resourceNames ?? [];
  return (
    (groups.includes(all) || groups.includes(wanted.group)) &&
    allowsResource(rule, wanted.resource, wanted.subresource) &&
    (names.length === 0 || names.includes(wanted.name))
  );
}

function isSubject(subject: unknown, user: User, bindingNamespace: string): boolean {
  const name = textAt(subject, "name");
  switch (textAt(subject, "kind")) {
    case "User":
      return name === user.name;
    case "Group":
      return user.groups.includes(name);
    case "ServiceAccount": {
      const account = serviceAccountOf(user.name);
      const namespace = textAt(subject, "namespace") || bindingNamespace;
      return account !== undefined && account.name === name && account.namespace === namespace;
    }
    default:
      return false;
  }
}

/** The RBAC authorizer. */
export class Authorizer {
  readonly #policy: Policy;
  readonly #spend: (steps: number) => void;

  /** `spend` is told of the work done, and may throw to bound it. */
  constructor(policy: Policy, spend: (steps: number) => void = () => undefined) {
    this.#spend = spend;
    this.#policy = policy;
  }

  isAllowed(user: User, wanted: Attributes): boolean {
    if (user.groups.includes(mastersGroup)) return true;
    const namespace = wanted.type === "resource" ? wanted.namespace : "";
    for (const rule of this.rules(user, namespace)) if (ruleAllows(rule, wanted)) return true;
    return false;
  }

  /** The user's cluster-wide rules and those in one namespace. */
  *rules(user: User, namespace: string): Generator<PolicyRule, void, undefined> {
    if (user.groups.includes(mastersGroup)) {
      yield { verbs: [all], apiGroups: [all], resources: [all] };
      yield { verbs: [all], nonResourceURLs: [all] };
    }
    yield* this.#bound(this.#policy.clusterBindings(), user, "");
    if (namespace !== "") yield* this.#bound(this.#policy.bindings(namespace), user, namespace);
  }

  /** The role that a binding refers to, if it exists. */
  roleOfBinding(binding: object, namespace: string): object | undefined {
    const reference = mapAt(binding, "roleRef");
    const kind = textAt(reference, "kind") === "Role" ? "Role" : "ClusterRole";
    return this.#policy.role(kind, namespace, textAt(reference, "name"));
  }

  *#bound(bindings: Iterable<object>, user: User, namespace: string): Generator<PolicyRule, void, undefined> {
    for (const binding of bindings) {
      const subjects = listAt(binding, "subjects");
      this.#spend(1 + 2 * subjects.length);
      if (!subjects.some((subject) => isSubject(subject, user, namespace))) continue;
      const rules = rulesOf(this.roleOfBinding(binding, namespace));
      this.#spend(4 + 5 * rules.length);
      yield* rules;
    }
  }
}

/** Kubernetes' message for a denied request. */
export function describeDenial(user: User, wanted: Attributes): string {
  const who = `User ${JSON.stringify(user.name)} cannot ${wanted.verb}`;
  if (wanted.type === "path") return `${who} path ${JSON.stringify(wanted.path)}`;
  const { resource, subresource, group, namespace } = wanted;
  const what = subresource === "" ? resource : `${resource}/${subresource}`;
  const where = namespace === "" ? "at the cluster scope" : `in the namespace ${JSON.stringify(namespace)}`;
  return `${who} resource ${JSON.stringify(what)} in API group ${JSON.stringify(group)} ${where}`;
}
