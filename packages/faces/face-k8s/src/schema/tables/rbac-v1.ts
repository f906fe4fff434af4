/** The types of rbac/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const rbacV1: string = String.raw`
AggregationRule
 clusterRoleSelectors 1 []meta.v1.LabelSelector atomic
ClusterRole object
 metadata 1 meta.v1.ObjectMeta always
 rules 2 []PolicyRule always atomic
 aggregationRule 3 *AggregationRule
ClusterRoleBinding object
 metadata 1 meta.v1.ObjectMeta always
 subjects 2 []Subject atomic
 roleRef 3 RoleRef required
ClusterRoleBindingList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ClusterRoleBinding required
ClusterRoleList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ClusterRole required
PolicyRule
 verbs 1 []string required atomic
 apiGroups 2 []string atomic
 resources 3 []string atomic
 resourceNames 4 []string atomic
 nonResourceURLs 5 []string atomic
Role object
 metadata 1 meta.v1.ObjectMeta always
 rules 2 []PolicyRule always atomic
RoleBinding object
 metadata 1 meta.v1.ObjectMeta always
 subjects 2 []Subject atomic
 roleRef 3 RoleRef required
RoleBindingList object
 metadata 1 meta.v1.ListMeta always
 items 2 []RoleBinding required
RoleList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Role required
RoleRef atomic
 apiGroup 1 string always
 kind 2 string required
 name 3 string required
Subject atomic
 kind 1 string required
 apiGroup 2 string
 name 3 string required
 namespace 4 string
`;
