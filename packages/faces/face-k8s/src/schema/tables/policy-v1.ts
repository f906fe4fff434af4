/** The types of policy/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const policyV1: string = String.raw`
Eviction object
 metadata 1 meta.v1.ObjectMeta always
 deleteOptions 2 *meta.v1.DeleteOptions
PodDisruptionBudget object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 PodDisruptionBudgetSpec always
 status 3 PodDisruptionBudgetStatus always
PodDisruptionBudgetList object
 metadata 1 meta.v1.ListMeta always
 items 2 []PodDisruptionBudget required
PodDisruptionBudgetSpec
 minAvailable 1 *IntOrString
 selector 2 *meta.v1.LabelSelector
 maxUnavailable 3 *IntOrString
 unhealthyPodEvictionPolicy 4 *UnhealthyPodEvictionPolicyType
PodDisruptionBudgetStatus
 observedGeneration 1 int64
 disruptedPods 2 {}Time
 disruptionsAllowed 3 int32 always
 currentHealthy 4 int32 always
 desiredHealthy 5 int32 always
 expectedPods 6 int32 always
 conditions 7 []meta.v1.Condition map(type) merge(type)
UnhealthyPodEvictionPolicyType = AlwaysAllow|IfHealthyBudget
`;
