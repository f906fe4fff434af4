/** The types of apps/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const appsV1: string = String.raw`
ControllerRevision object
 metadata 1 meta.v1.ObjectMeta always
 data 2 RawExtension required
 revision 3 int64 always
ControllerRevisionList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ControllerRevision required
DaemonSet object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 DaemonSetSpec always
 status 3 DaemonSetStatus always
DaemonSetCondition
 type 1 string always
 status 2 string always
 lastTransitionTime 3 Time always
 reason 4 string
 message 5 string
DaemonSetList object
 metadata 1 meta.v1.ListMeta always
 items 2 []DaemonSet required
DaemonSetSpec
 selector 1 *meta.v1.LabelSelector required
 template 2 core.v1.PodTemplateSpec required
 updateStrategy 3 DaemonSetUpdateStrategy always
 minReadySeconds 4 int32
 revisionHistoryLimit 6 *int32
DaemonSetStatus
 currentNumberScheduled 1 int32 required
 numberMisscheduled 2 int32 required
 desiredNumberScheduled 3 int32 required
 numberReady 4 int32 required
 observedGeneration 5 int64
 updatedNumberScheduled 6 int32
 numberAvailable 7 int32
 numberUnavailable 8 int32
 collisionCount 9 *int32
 conditions 10 []DaemonSetCondition map(type) merge(type)
DaemonSetUpdateStrategy
 type 1 DaemonSetUpdateStrategyType
 rollingUpdate 2 *RollingUpdateDaemonSet
DaemonSetUpdateStrategyType = OnDelete|RollingUpdate
Deployment object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 DeploymentSpec always
 status 3 DeploymentStatus always
DeploymentCondition
 type 1 string always
 status 2 string always
 lastUpdateTime 6 Time always
 lastTransitionTime 7 Time always
 reason 4 string
 message 5 string
DeploymentList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Deployment required
DeploymentSchedulingConfiguration
 schedulingPolicy 1 *scheduling.v1.WorkloadPodGroupSchedulingPolicy
 schedulingConstraints 2 *scheduling.v1.WorkloadPodGroupSchedulingConstraints
 disruptionMode 3 *scheduling.v1.WorkloadPodGroupDisruptionMode
 resourceClaims 4 []scheduling.v1.WorkloadPodGroupResourceClaim map(name) merge(name)
DeploymentSpec
 replicas 1 *int32
 selector 2 *meta.v1.LabelSelector required
 template 3 core.v1.PodTemplateSpec required
 strategy 4 DeploymentStrategy always retainKeys
 minReadySeconds 5 int32
 revisionHistoryLimit 6 *int32
 paused 7 bool
 progressDeadlineSeconds 9 *int32
 scheduling 10 *DeploymentSchedulingConfiguration
DeploymentStatus
 observedGeneration 1 int64
 replicas 2 int32
 updatedReplicas 3 int32
 readyReplicas 7 int32
 availableReplicas 4 int32
 unavailableReplicas 5 int32
 terminatingReplicas 9 *int32
 conditions 6 []DeploymentCondition map(type) merge(type)
 collisionCount 8 *int32
DeploymentStrategy
 type 1 DeploymentStrategyType
 rollingUpdate 2 *RollingUpdateDeployment
DeploymentStrategyType = Recreate|RollingUpdate
PodManagementPolicyType = OrderedReady|Parallel
ReplicaSet object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ReplicaSetSpec always
 status 3 ReplicaSetStatus always
ReplicaSetCondition
 type 1 string always
 status 2 string always
 lastTransitionTime 3 Time always
 reason 4 string
 message 5 string
ReplicaSetList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ReplicaSet required
ReplicaSetSpec
 replicas 1 *int32
 minReadySeconds 4 int32
 selector 2 *meta.v1.LabelSelector required
 template 3 core.v1.PodTemplateSpec always
ReplicaSetStatus
 replicas 1 int32 required
 fullyLabeledReplicas 2 int32
 readyReplicas 4 int32
 availableReplicas 5 int32
 terminatingReplicas 7 *int32
 observedGeneration 3 int64
 conditions 6 []ReplicaSetCondition map(type) merge(type)
RollingUpdateDaemonSet
 maxUnavailable 1 *IntOrString
 maxSurge 2 *IntOrString
RollingUpdateDeployment
 maxUnavailable 1 *IntOrString
 maxSurge 2 *IntOrString
RollingUpdateStatefulSetStrategy
 partition 1 *int32
 maxUnavailable 2 *IntOrString
StatefulSet object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 StatefulSetSpec always
 status 3 StatefulSetStatus always
StatefulSetCondition
 type 1 string always
 status 2 string always
 lastTransitionTime 3 Time always
 reason 4 string
 message 5 string
StatefulSetList object
 metadata 1 meta.v1.ListMeta always
 items 2 []StatefulSet required
StatefulSetOrdinals
 start 1 int32 always
StatefulSetPersistentVolumeClaimRetentionPolicy
 whenDeleted 1 string
 whenScaled 2 string
StatefulSetSpec
 replicas 1 *int32
 selector 2 *meta.v1.LabelSelector required
 template 3 core.v1.PodTemplateSpec required
 volumeClaimTemplates 4 []core.v1.PersistentVolumeClaim atomic
 serviceName 5 string always
 podManagementPolicy 6 PodManagementPolicyType
 updateStrategy 7 StatefulSetUpdateStrategy always
 revisionHistoryLimit 8 *int32
 minReadySeconds 9 int32
 persistentVolumeClaimRetentionPolicy 10 *StatefulSetPersistentVolumeClaimRetentionPolicy
 ordinals 11 *StatefulSetOrdinals
StatefulSetStatus
 observedGeneration 1 int64
 replicas 2 int32 required
 readyReplicas 3 int32
 currentReplicas 4 int32
 updatedReplicas 5 int32
 currentRevision 6 string
 updateRevision 7 string
 collisionCount 9 *int32
 conditions 10 []StatefulSetCondition map(type) merge(type)
 availableReplicas 11 int32 always
StatefulSetUpdateStrategy
 type 1 StatefulSetUpdateStrategyType
 rollingUpdate 2 *RollingUpdateStatefulSetStrategy
StatefulSetUpdateStrategyType = OnDelete|Recreate|RollingUpdate
`;
