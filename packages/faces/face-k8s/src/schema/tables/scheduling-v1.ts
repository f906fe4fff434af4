/** The types of scheduling/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const schedulingV1: string = String.raw`
PriorityClass object
 metadata 1 meta.v1.ObjectMeta always
 value 2 int32 always default=0
 globalDefault 3 bool
 description 4 string
 preemptionPolicy 5 *core.v1.PreemptionPolicy
PriorityClassList object
 metadata 1 meta.v1.ListMeta always
 items 2 []PriorityClass required
WorkloadCompositePodGroupAllDisruptionMode
WorkloadCompositePodGroupBasicSchedulingPolicy
WorkloadCompositePodGroupDisruptionMode
 single 1 *WorkloadCompositePodGroupSingleDisruptionMode
 all 2 *WorkloadCompositePodGroupAllDisruptionMode
WorkloadCompositePodGroupGangSchedulingPolicy
 minGroupCount 1 *int32
WorkloadCompositePodGroupSchedulingConstraints
 topology 1 []WorkloadTopologyConstraint atomic
WorkloadCompositePodGroupSchedulingPolicy
 basic 1 *WorkloadCompositePodGroupBasicSchedulingPolicy
 gang 2 *WorkloadCompositePodGroupGangSchedulingPolicy
WorkloadCompositePodGroupSingleDisruptionMode
WorkloadPodGroupAllDisruptionMode
WorkloadPodGroupBasicSchedulingPolicy
WorkloadPodGroupDisruptionMode
 single 1 *WorkloadPodGroupSingleDisruptionMode
 all 2 *WorkloadPodGroupAllDisruptionMode
WorkloadPodGroupGangSchedulingPolicy
 minCount 1 *int32
WorkloadPodGroupResourceClaim
 name 1 string required
 resourceClaimName 2 *string
 resourceClaimTemplateName 3 *string
WorkloadPodGroupSchedulingConstraints
 topology 1 []WorkloadTopologyConstraint atomic
WorkloadPodGroupSchedulingPolicy
 basic 1 *WorkloadPodGroupBasicSchedulingPolicy
 gang 2 *WorkloadPodGroupGangSchedulingPolicy
WorkloadPodGroupSingleDisruptionMode
WorkloadTopologyConstraint
 key 1 string required
`;
