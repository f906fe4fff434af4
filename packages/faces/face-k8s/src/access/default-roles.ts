import type { PolicyRule } from "@revoada/workload/internal/controller";
import type { KubeObject } from "../api/object.ts";

const rbac = "rbac.authorization.k8s.io";
const marks = {
  labels: { "kubernetes.io/bootstrapping": "rbac-defaults" },
  annotations: { "rbac.authorization.kubernetes.io/autoupdate": "true" },
};

const read = ["get", "list", "watch"];
const write = ["create", "delete", "deletecollection", "patch", "update"];

/** Rules as `verbs / groups / resources`, and optionally `/ names`; `core` is the core group. */
function rules(...lines: readonly string[]): readonly PolicyRule[] {
  return lines.map((line) => {
    const [verbs = "", groups = "", resources = "", names] = line.split(" / ");
    const named = verbs.split(",").flatMap((verb) => (verb === "read" ? read : verb === "write" ? write : verb));
    return {
      verbs: named,
      apiGroups: groups.split(",").map((group) => (group === "core" ? "" : group)),
      resources: resources.split(","),
      ...(names !== undefined && { resourceNames: names.split(",") }),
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
  "read / core / services,configmaps,secrets",
  "get / core / endpoints,persistentvolumeclaims,persistentvolumes,serviceaccounts",
  "get,patch,update / core / persistentvolumeclaims/status",
  "create,read / core / nodes",
  "patch,update / core / nodes,nodes/status",
  "create,patch,update / core / events",
  "create,delete,read / core / pods",
  "patch,update / core / pods/status",
  "create / core / pods/eviction,serviceaccounts/token",
  "create,get,list,watch / certificates.k8s.io / certificatesigningrequests",
  "create,delete,get,patch,update / coordination.k8s.io / leases",
  "read / node.k8s.io / runtimeclasses",
  "get / storage.k8s.io / volumeattachments",
  "read / storage.k8s.io / csidrivers",
  "create,delete,get,patch,update / storage.k8s.io / csinodes",
  "get / resource.k8s.io / resourceclaims",
  "deletecollection / resource.k8s.io / resourceslices",
);

/** The group `extensions` is gone, but old charts' Roles still name it, and users can grant only what they have. */
const extensionsViewRules = rules(
  "read / extensions / daemonsets,daemonsets/status,deployments,deployments/scale,deployments/status,ingresses,ingresses/status",
  "read / extensions / networkpolicies,replicasets,replicasets/scale,replicasets/status,replicationcontrollers/scale",
);
const extensionsEditRules = rules(
  "write / extensions / daemonsets,deployments,deployments/rollback,deployments/scale,ingresses,networkpolicies",
  "write / extensions / replicasets,replicasets/scale,replicationcontrollers/scale",
);

const historyViewRules = rules("read / history.revoada.dev / apphistories,historyrequests");
/** Only the cluster changes a request. */
const historyEditRules = rules("create,delete / history.revoada.dev / historyrequests");

const recordEvents = "create,patch,update / core,events.k8s.io / events";
const approver = (signer: string): string => `approve / certificates.k8s.io / signers / kubernetes.io/${signer}`;

/** The roles that add-ons bind to their own accounts, by their names after `system:`. */
const addOnRules: Readonly<Record<string, readonly string[]>> = {
  "certificates.k8s.io:certificatesigningrequests:nodeclient": [
    "create / certificates.k8s.io / certificatesigningrequests/nodeclient",
  ],
  "certificates.k8s.io:certificatesigningrequests:selfnodeclient": [
    "create / certificates.k8s.io / certificatesigningrequests/selfnodeclient",
  ],
  "certificates.k8s.io:kube-apiserver-client-approver": [approver("kube-apiserver-client")],
  "certificates.k8s.io:kube-apiserver-client-kubelet-approver": [approver("kube-apiserver-client-kubelet")],
  "certificates.k8s.io:kubelet-serving-approver": [approver("kubelet-serving")],
  "certificates.k8s.io:legacy-unknown-approver": [approver("legacy-unknown")],
  heapster: ["read / core / events,namespaces,nodes,pods", "read / extensions / deployments"],
  "kube-aggregator": ["read / core / endpoints,services"],
  "kube-dns": ["list,watch / core / endpoints,services"],
  "kube-scheduler": [
    recordEvents,
    "read / core / namespaces,nodes,persistentvolumeclaims,persistentvolumes,pods,replicationcontrollers,services",
    "delete / core / pods",
    "create / core / bindings,pods/binding",
    "patch,update / core / pods/status",
    "update / core / pods/finalizers",
    "read / apps,extensions / replicasets",
    "read / apps / statefulsets",
    "read / policy / poddisruptionbudgets",
    "read / storage.k8s.io / csidrivers,csinodes,csistoragecapacities,volumeattachments",
    "read / resource.k8s.io / deviceclasses,resourceslices",
    "read,patch,update / resource.k8s.io / resourceclaims,resourceclaims/status",
    "create / coordination.k8s.io / leases",
    "read,update / coordination.k8s.io / leases / kube-scheduler",
    "read,write / coordination.k8s.io / leasecandidates",
    "create / authentication.k8s.io / tokenreviews",
    "create / authorization.k8s.io / subjectaccessreviews",
  ],
  "kubelet-api-admin": [
    "read,proxy / core / nodes",
    "* / core / nodes/configz,nodes/healthz,nodes/log,nodes/metrics,nodes/pods,nodes/proxy,nodes/stats",
  ],
  "node-bootstrapper": ["create,read / certificates.k8s.io / certificatesigningrequests"],
  "node-problem-detector": [recordEvents, "get / core / nodes", "patch / core / nodes/status"],
  "node-proxier": [
    recordEvents,
    "read / core / nodes",
    "list,watch / core / endpoints,services",
    "list,watch / discovery.k8s.io / endpointslices",
    "list,watch / networking.k8s.io / servicecidrs",
  ],
  "persistent-volume-provisioner": [
    recordEvents,
    "watch / core / events",
    "create,delete,read / core / persistentvolumes",
    "read,update / core / persistentvolumeclaims",
    "read / storage.k8s.io / storageclasses",
  ],
  "volume-scheduler": [
    "read,patch,update / core / persistentvolumeclaims,persistentvolumes",
    "read / storage.k8s.io / storageclasses",
  ],
};

const authenticationReader = "extension-apiserver-authentication-reader";
const schedulerLocking = "system::leader-locking-kube-scheduler";

function systemRole(name: string, given: readonly PolicyRule[]): KubeObject {
  return {
    apiVersion: `${rbac}/v1`,
    kind: "Role",
    metadata: { ...marks, name, namespace: "kube-system" },
    rules: given,
  };
}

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
  ...Object.entries(addOnRules).map(([name, lines]) => role(`system:${name}`, rules(...lines))),
  systemRole(authenticationReader, rules("read / core / configmaps / extension-apiserver-authentication")),
  systemRole(
    schedulerLocking,
    rules(
      "watch / core / configmaps",
      "get,update / core / configmaps / kube-scheduler",
      "create,read,update / coordination.k8s.io / leases,leasecandidates",
    ),
  ),
  aggregated("admin", "admin"),
  aggregated("edit", "edit"),
  aggregated("view", "view"),
  role("system:aggregate-to-view", viewRules, { [aggregateTo("view")]: "true" }),
  role("system:aggregate-to-edit", editRules, { [aggregateTo("edit")]: "true" }),
  // Roles of their own, so that an upgraded cluster gets them without a change to one that its operator may have edited.
  role("system:aggregate-to-view:extensions", extensionsViewRules, { [aggregateTo("view")]: "true" }),
  role("system:aggregate-to-edit:extensions", extensionsEditRules, { [aggregateTo("edit")]: "true" }),
  role("system:aggregate-to-view:history", historyViewRules, { [aggregateTo("view")]: "true" }),
  role("system:aggregate-to-edit:history", historyEditRules, { [aggregateTo("edit")]: "true" }),
  role(
    "system:aggregate-to-admin",
    rules(
      "create / authorization.k8s.io / localsubjectaccessreviews",
      "read,write / rbac.authorization.k8s.io / rolebindings,roles",
    ),
    { [aggregateTo("admin")]: "true" },
  ),
];

const group = (name: string): object => ({ apiGroup: rbac, kind: "Group", name });
const user = (name: string): object => ({ apiGroup: rbac, kind: "User", name });
const systemAccount = (name: string): object => ({ kind: "ServiceAccount", name, namespace: "kube-system" });

function binding(name: string, ...subjects: readonly object[]): KubeObject {
  return {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name, annotations: { ...marks.annotations }, labels: { ...marks.labels } },
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name },
    subjects,
  };
}

function systemBinding(name: string, roleName: string, ...subjects: readonly object[]): KubeObject {
  return {
    apiVersion: `${rbac}/v1`,
    kind: "RoleBinding",
    metadata: { ...marks, name, namespace: "kube-system" },
    roleRef: { apiGroup: rbac, kind: "Role", name: roleName },
    subjects,
  };
}

const scheduler = user("system:kube-scheduler");

/** The standard bindings. */
export const defaultBindings: readonly KubeObject[] = [
  binding("cluster-admin", group("system:masters")),
  binding("system:discovery", group("system:authenticated")),
  binding("system:basic-user", group("system:authenticated")),
  binding("system:public-info-viewer", group("system:authenticated"), group("system:unauthenticated")),
  binding("system:monitoring", group("system:monitoring")),
  binding("system:service-account-issuer-discovery", group("system:serviceaccounts")),
  // As in Kubernetes, this binding has no subjects: the role can read every Secret.
  binding("system:node"),
  binding("system:kube-dns", systemAccount("kube-dns")),
  binding("system:node-proxier", user("system:kube-proxy")),
  binding("system:kube-scheduler", scheduler),
  binding("system:volume-scheduler", scheduler),
  systemBinding(schedulerLocking, schedulerLocking, scheduler, systemAccount("kube-scheduler")),
  systemBinding(
    `system::${authenticationReader}`,
    authenticationReader,
    user("system:kube-controller-manager"),
    scheduler,
  ),
];
