/** The types of flowcontrol/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const flowcontrolV1: string = String.raw`
ExemptPriorityLevelConfiguration
 nominalConcurrencyShares 1 *int32
 lendablePercent 2 *int32
FlowDistinguisherMethod
 type 1 string required
FlowSchema object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 FlowSchemaSpec always
 status 3 FlowSchemaStatus always
FlowSchemaCondition
 type 1 string
 status 2 string
 lastTransitionTime 3 Time always
 reason 4 string
 message 5 string
FlowSchemaList object
 metadata 1 meta.v1.ListMeta always
 items 2 []FlowSchema required
FlowSchemaSpec
 priorityLevelConfiguration 1 PriorityLevelConfigurationReference required
 matchingPrecedence 2 int32 always
 distinguisherMethod 3 *FlowDistinguisherMethod
 rules 4 []PolicyRulesWithSubjects atomic
FlowSchemaStatus
 conditions 1 []FlowSchemaCondition map(type) merge(type)
GroupSubject
 name 1 string required
LimitResponse
 type 1 string required
 queuing 2 *QueuingConfiguration
LimitedPriorityLevelConfiguration
 nominalConcurrencyShares 1 *int32 always
 limitResponse 2 LimitResponse always
 lendablePercent 3 *int32
 borrowingLimitPercent 4 *int32
NonResourcePolicyRule
 verbs 1 []string required set
 nonResourceURLs 6 []string required set
PolicyRulesWithSubjects
 subjects 1 []Subject required atomic
 resourceRules 2 []ResourcePolicyRule atomic
 nonResourceRules 3 []NonResourcePolicyRule atomic
PriorityLevelConfiguration object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 PriorityLevelConfigurationSpec always
 status 3 PriorityLevelConfigurationStatus always
PriorityLevelConfigurationCondition
 type 1 string
 status 2 string
 lastTransitionTime 3 Time always
 reason 4 string
 message 5 string
PriorityLevelConfigurationList object
 metadata 1 meta.v1.ListMeta always
 items 2 []PriorityLevelConfiguration required
PriorityLevelConfigurationReference
 name 1 string required
PriorityLevelConfigurationSpec
 type 1 string required
 limited 2 *LimitedPriorityLevelConfiguration
 exempt 3 *ExemptPriorityLevelConfiguration
PriorityLevelConfigurationStatus
 conditions 1 []PriorityLevelConfigurationCondition map(type) merge(type)
QueuingConfiguration
 queues 1 int32 always
 handSize 2 int32 always
 queueLengthLimit 3 int32 always
ResourcePolicyRule
 verbs 1 []string required set
 apiGroups 2 []string required set
 resources 3 []string required set
 clusterScope 4 bool
 namespaces 5 []string always set
ServiceAccountSubject
 namespace 1 string required
 name 2 string required
Subject
 kind 1 string required
 user 2 *UserSubject
 group 3 *GroupSubject
 serviceAccount 4 *ServiceAccountSubject
UserSubject
 name 1 string required
`;
