import type { PolicyRule } from "@revoada/workload/rbac";
import type { KubeObject } from "../api/object.ts";

const rbac = "rbac.authorization.k8s.io";
const marks = {
  labels: { "kubernetes.io/bootstrapping": "rbac-defaults" },
  annotations: { "rbac.authorization.kubernetes.io/autoupdate": "true" },
};

const read = ["get", "list", "watch"];
const write = ["create", "delete", "deletecollection", "patch", "update"];

/** Rules as `verbs / groups / resources`; `core` is the core group. */
function rules(...lines: readonly string[]): readonly PolicyRule[] {
  return lines.map((line) => {
    const [verbs = "", groups = "", resources = ""] = line.split(" / ");
    const named = verbs.split(",").flatMap((verb) => (verb === "read" ? read : verb === "write" ? write : verb));
    return {
      verbs: named,
      apiGroups: groups.split(",").map((group) => (group === "core" ? "" : group)),
      resources: resources.split(","),
    };
  });
}

const paths = (...nonResourceURLs: readonly string[]): readonly PolicyRule[] => [{ verbs: ["get"], nonResourceURLs }];

function role(name: string, given: readonly PolicyRule[], labels: Readonly<Record<string, string>> = {}): KubeObject {
  return {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRole",
    metadata: { name, annotations: { ...marks.annotations }, labels: { ...marks.labels, ...labels } },
    rules: given,
  };
}

const aggregateTo = (name: string): string => `${rbac}/aggregate-to-${name}`;

/** A ClusterRole that aggregates all roles with its label. */
function aggregated(name: string, part: string): KubeObject {
  const partOf =
    name === "view" ? { [aggregateTo("edit")]: "true" } : name === "edit" ? { [aggregateTo("admin")]: "true" } : {};
  return {
    ...role(name, [], partOf),
    aggregationRule: { clusterRoleSelectors: [{ matchLabels: { [aggregateTo(part)]: "true" } }] },
  };
}

const workloads =
  "daemonsets,daemonsets/status,deployments,deployments/scale,deployments/status,replicasets,replicasets/scale,replicasets/status,statefulsets,statefulsets/scale,statefulsets/status";
const changedWorkloads =
  "daemonsets,deployments,deployments/rollback,deployments/scale,replicasets,replicasets/scale,statefulsets,statefulsets/scale";

const viewRules = rules(
  "read / core / configmaps,endpoints,persistentvolumeclaims,persistentvolumeclaims/status,pods,replicationcontrollers,replicationcontrollers/scale,serviceaccounts,services,services/status",
  "read / core / bindings,events,limitranges,namespaces/status,pods/log,pods/status,replicationcontrollers/status,resourcequotas,resourcequotas/status",
  "read / core / namespaces",
  "read / discovery.k8s.io / endpointslices",
  `read / apps / controllerrevisions,${workloads}`,
  "read / autoscaling / horizontalpodautoscalers,horizontalpodautoscalers/status",
  "read / batch / cronjobs,cronjobs/status,jobs,jobs/status",
  "read / policy / poddisruptionbudgets,poddisruptionbudgets/status",
  "read / networking.k8s.io / ingresses,ingresses/status,networkpolicies",
  "read / resource.k8s.io / resourceclaims,resourceclaims/status,resourceclaimtemplates",
  "read / metrics.k8s.io / nodes,pods",
  "read / revoada.dev / formations,roleshifts",
);

const editRules = rules(
  "read / core / pods/attach,pods/exec,pods/portforward,pods/proxy,secrets,services/proxy",
  "impersonate / core / serviceaccounts",
  "write / core / pods,pods/attach,pods/exec,pods/portforward,pods/proxy",
  "create / core / pods/eviction",
  "write / core / configmaps,events,persistentvolumeclaims,replicationcontrollers,replicationcontrollers/scale,secrets,serviceaccounts,services,services/proxy",
  "create / core / serviceaccounts/token",
  `write / apps / ${changedWorkloads}`,
  "write / autoscaling / horizontalpodautoscalers",
  "write / batch / cronjobs,jobs",
  "write / policy / poddisruptionbudgets",
  "write / networking.k8s.io / ingresses,networkpolicies",
  "read,write / coordination.k8s.io / leases",
  "write / resource.k8s.io / resourceclaims,resourceclaimtemplates",
);

const nodeRules = rules(
  "create / authentication.k8s.io / tokenreviews",
  "create / authorization.k8s.io / localsubjectaccessreviews,subjectaccessreviews",
  "read / core / services,configmaps,secrets,persistentvolumeclaims,persistentvolumes,endpoints",
  "create,read / core / nodes",
  "patch,update / core / nodes,nodes/status",
  "create,patch,update / core / events",
  "create,delete,read / core / pods",
  "patch,update / core / pods/status",
  "create / core / pods/eviction,serviceaccounts/token",
  "create,get,list,watch / certificates.k8s.io / certificatesigningrequests",
  "create,delete,get,patch,update / coordination.k8s.io / leases",
  "read / node.k8s.io / runtimeclasses",
);

/** The standard roles. */
export const defaultRoles: readonly KubeObject[] = [
  role("cluster-admin", [
    { verbs: ["*"], apiGroups: ["*"], resources: ["*"] },
    { verbs: ["*"], nonResourceURLs: ["*"] },
  ]),
  role(
    "system:discovery",
    paths(
      "/api",
      "/api/*",
      "/apis",
      "/apis/*",
      "/healthz",
      "/livez",
      "/openapi",
      "/openapi/*",
      "/readyz",
      "/version",
      "/version/",
    ),
  ),
  role("system:public-info-viewer", paths("/healthz", "/livez", "/readyz", "/version", "/version/")),
  role("system:monitoring", [
    ...paths("/healthz", "/healthz/*", "/livez", "/livez/*", "/metrics", "/metrics/slis", "/readyz", "/readyz/*"),
    ...rules("get / core / nodes/metrics"),
  ]),
  role(
    "system:basic-user",
    rules(
      "create / authorization.k8s.io / selfsubjectaccessreviews,selfsubjectrulesreviews",
      "create / authentication.k8s.io / selfsubjectreviews",
    ),
  ),
  role(
    "system:service-account-issuer-discovery",
    paths(
      "/.well-known/openid-configuration",
      "/.well-known/openid-configuration/",
      "/openid/v1/jwks",
      "/openid/v1/jwks/",
    ),
  ),
  role(
    "system:auth-delegator",
    rules("create / authentication.k8s.io / tokenreviews", "create / authorization.k8s.io / subjectaccessreviews"),
  ),
  role("system:node", nodeRules),
  {
    apiVersion: `${rbac}/v1`,
    kind: "Role",
    metadata: { ...marks, name: "extension-apiserver-authentication-reader", namespace: "kube-system" },
    rules: [
      {
        verbs: read,
        apiGroups: [""],
        resources: ["configmaps"],
        resourceNames: ["extension-apiserver-authentication"],
      },
    ],
  },
  aggregated("admin", "admin"),
  aggregated("edit", "edit"),
  aggregated("view", "view"),
  role("system:aggregate-to-view", viewRules, { [aggregateTo("view")]: "true" }),
  role("system:aggregate-to-edit", editRules, { [aggregateTo("edit")]: "true" }),
  role(
    "system:aggregate-to-admin",
    rules(
      "create / authorization.k8s.io / localsubjectaccessreviews",
      "read,write / rbac.authorization.k8s.io / rolebindings,roles",
    ),
    { [aggregateTo("admin")]: "true" },
  ),
];

function binding(name: string, ...groups: readonly string[]): KubeObject {
  return {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name, annotations: { ...marks.annotations }, labels: { ...marks.labels } },
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name },
    subjects: groups.map((group) => ({ apiGroup: rbac, kind: "Group", name: group })),
  };
}

/** The standard bindings. */
export const defaultBindings: readonly KubeObject[] = [
  binding("cluster-admin", "system:masters"),
  binding("system:discovery", "system:authenticated"),
  binding("system:basic-user", "system:authenticated"),
  binding("system:public-info-viewer", "system:authenticated", "system:unauthenticated"),
  binding("system:monitoring", "system:monitoring"),
  binding("system:service-account-issuer-discovery", "system:serviceaccounts"),
  // As in Kubernetes, this binding has no subjects: the role can read every Secret.
  binding("system:node"),
];
