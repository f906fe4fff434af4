/** The types of batch/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const batchV1: string = String.raw`
CompletionMode = Indexed|NonIndexed
ConcurrencyPolicy = Allow|Forbid|Replace
CronJob object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 CronJobSpec always
 status 3 CronJobStatus always
CronJobList object
 metadata 1 meta.v1.ListMeta always
 items 2 []CronJob required
CronJobSpec
 schedule 1 string required
 timeZone 8 *string
 startingDeadlineSeconds 2 *int64
 concurrencyPolicy 3 ConcurrencyPolicy
 suspend 4 *bool
 jobTemplate 5 JobTemplateSpec required
 successfulJobsHistoryLimit 6 *int32
 failedJobsHistoryLimit 7 *int32
CronJobStatus
 active 1 []core.v1.ObjectReference atomic
 lastScheduleTime 4 *Time
 lastSuccessfulTime 5 *Time
Job object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 JobSpec always
 status 3 JobStatus always
JobCondition
 type 1 string always
 status 2 string always
 lastProbeTime 3 Time always
 lastTransitionTime 4 Time always
 reason 5 string
 message 6 string
JobList object
 metadata 1 meta.v1.ListMeta always
 items 2 []Job required
JobSchedulingConfiguration
 schedulingPolicy 1 *scheduling.v1.WorkloadPodGroupSchedulingPolicy
 schedulingConstraints 2 *scheduling.v1.WorkloadPodGroupSchedulingConstraints
 disruptionMode 3 *scheduling.v1.WorkloadPodGroupDisruptionMode
 resourceClaims 4 []scheduling.v1.WorkloadPodGroupResourceClaim map(name) merge(name)
JobSpec
 parallelism 1 *int32
 completions 2 *int32
 activeDeadlineSeconds 3 *int64
 podFailurePolicy 11 *PodFailurePolicy
 successPolicy 16 *SuccessPolicy
 backoffLimit 7 *int32
 backoffLimitPerIndex 12 *int32
 maxFailedIndexes 13 *int32
 selector 4 *meta.v1.LabelSelector
 manualSelector 5 *bool
 template 6 core.v1.PodTemplateSpec required
 ttlSecondsAfterFinished 8 *int32
 completionMode 9 *CompletionMode
 suspend 10 *bool
 podReplacementPolicy 14 *PodReplacementPolicy
 managedBy 15 *string
 scheduling 17 *JobSchedulingConfiguration
JobStatus
 conditions 1 []JobCondition atomic merge(type)
 startTime 2 *Time
 completionTime 3 *Time
 active 4 int32
 succeeded 5 int32
 failed 6 int32
 terminating 11 *int32
 completedIndexes 7 string
 failedIndexes 10 *string
 uncountedTerminatedPods 8 *UncountedTerminatedPods
 ready 9 *int32
JobTemplateSpec
 metadata 1 meta.v1.ObjectMeta always
 spec 2 JobSpec always
PodFailurePolicy
 rules 1 []PodFailurePolicyRule required atomic
PodFailurePolicyAction = Count|FailIndex|FailJob|Ignore
PodFailurePolicyOnExitCodesOperator = In|NotIn
PodFailurePolicyOnExitCodesRequirement
 containerName 1 *string
 operator 2 PodFailurePolicyOnExitCodesOperator required
 values 3 []int32 required set
PodFailurePolicyOnPodConditionsPattern
 type 1 string required
 status 2 string always
PodFailurePolicyRule
 action 1 PodFailurePolicyAction required
 onExitCodes 2 *PodFailurePolicyOnExitCodesRequirement
 onPodConditions 3 []PodFailurePolicyOnPodConditionsPattern atomic
 name 4 *string
PodReplacementPolicy = Failed|TerminatingOrFailed
SuccessPolicy
 rules 1 []SuccessPolicyRule required atomic
SuccessPolicyRule
 succeededIndexes 1 *string
 succeededCount 2 *int32
UncountedTerminatedPods
 succeeded 1 []string set
 failed 2 []string set
`;
