import { type Authorizer, type PolicyRule, rulesOf } from "@revoada/workload/internal/controller";
import { describeGrant, missingRules } from "../access/grants.ts";
import { equal, type KubeObject, textAt } from "../api/object.ts";
import { forbiddenStatus, notFound } from "../api/status.ts";
import { resourceName } from "../kinds/kind.ts";
import { metered } from "../write/metered.ts";
import type { AdmissionRequest, AdmissionPlugin } from "./admission.ts";

const rbac = "rbac.authorization.k8s.io";
const everything: readonly PolicyRule[] = [
  { verbs: ["*"], apiGroups: ["*"], resources: ["*"] },
  { verbs: ["*"], nonResourceURLs: ["*"] },
];

const isSame = (one: KubeObject, other: KubeObject | undefined, ...fields: readonly string[]): boolean =>
  other !== undefined && fields.every((field) => equal(one[field], other[field]));

/** Prevents privilege escalation: granting a permission requires holding it, or the verb `escalate` or `bind`. */
export function roleGrantRule(authorizer: Authorizer): AdmissionPlugin {
  const check = ({ target }: AdmissionRequest, wanted: readonly PolicyRule[]): void => {
    const { user, namespace, kind, name } = target;
    const own = [...authorizer.rules(user, namespace)];
    const missing = metered(target, () => missingRules(own, wanted));
    if (missing.length > 0) throw forbiddenStatus(resourceName(kind), name, describeGrant(user, missing));
  };
  const may = ({ target }: AdmissionRequest, verb: string, resource: string, name: string): boolean =>
    authorizer.isAllowed(target.user, {
      ...{ type: "resource", group: rbac, subresource: "", verb, resource, name },
      namespace: target.namespace,
    });
  return {
    validate(request) {
      const { target, object, previous } = request;
      const { kind } = target;
      if (kind.group !== rbac || object === undefined) return;
      if (kind.kind === "Role" || kind.kind === "ClusterRole") {
        if (isSame(object, previous, "rules", "aggregationRule")) return;
        if (may(request, "escalate", kind.plural, target.name)) return;
        // An aggregation rule can select any permission.
        check(request, object["aggregationRule"] === undefined ? rulesOf(object) : everything);
        return;
      }
      if (isSame(object, previous, "roleRef", "subjects")) return;
      const resource = textAt(object, "roleRef", "kind") === "Role" ? "roles" : "clusterroles";
      const roleName = textAt(object, "roleRef", "name");
      if (may(request, "bind", resource, roleName)) return;
      const role = authorizer.roleOfBinding(object, target.namespace);
      // A role that is created later could grant anything.
      if (role === undefined) throw notFound({ group: rbac, resource }, roleName);
      check(request, rulesOf(role));
    },
  };
}
