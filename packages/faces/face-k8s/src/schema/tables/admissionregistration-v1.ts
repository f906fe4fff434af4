/** The types of admissionregistration/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const admissionregistrationV1: string = String.raw`
ApplyConfiguration
 expression 1 string
AuditAnnotation
 key 1 string required
 valueExpression 2 string required
ExpressionWarning
 fieldRef 2 string required
 warning 3 string required
FailurePolicyType = Fail|Ignore
JSONPatch
 expression 1 string
MatchCondition
 name 1 string required
 expression 2 string required
MatchPolicyType = Equivalent|Exact
MatchResources atomic
 namespaceSelector 1 *meta.v1.LabelSelector
 objectSelector 2 *meta.v1.LabelSelector
 resourceRules 3 []NamedRuleWithOperations atomic
 excludeResourceRules 4 []NamedRuleWithOperations atomic
 matchPolicy 7 *MatchPolicyType
MutatingAdmissionPolicy object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 MutatingAdmissionPolicySpec always
MutatingAdmissionPolicyBinding object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 MutatingAdmissionPolicyBindingSpec always
MutatingAdmissionPolicyBindingList object
 metadata 1 meta.v1.ListMeta always
 items 2 []MutatingAdmissionPolicyBinding required
MutatingAdmissionPolicyBindingSpec
 policyName 1 string
 paramRef 2 *ParamRef
 matchResources 3 *MatchResources
MutatingAdmissionPolicyList object
 metadata 1 meta.v1.ListMeta always
 items 2 []MutatingAdmissionPolicy required
MutatingAdmissionPolicySpec
 paramKind 1 *ParamKind
 matchConstraints 2 *MatchResources
 variables 3 []Variable atomic
 mutations 4 []Mutation atomic
 failurePolicy 5 *FailurePolicyType
 matchConditions 6 []MatchCondition map(name) merge(name)
 reinvocationPolicy 7 ReinvocationPolicyType
MutatingWebhook
 name 1 string required
 clientConfig 2 WebhookClientConfig required
 rules 3 []RuleWithOperations atomic
 failurePolicy 4 *FailurePolicyType
 matchPolicy 9 *MatchPolicyType
 namespaceSelector 5 *meta.v1.LabelSelector
 objectSelector 11 *meta.v1.LabelSelector
 sideEffects 6 *SideEffectClass required
 timeoutSeconds 7 *int32
 admissionReviewVersions 8 []string required atomic
 reinvocationPolicy 10 *ReinvocationPolicyType
 matchConditions 12 []MatchCondition map(name) merge(name)
MutatingWebhookConfiguration object
 metadata 1 meta.v1.ObjectMeta always
 webhooks 2 []MutatingWebhook map(name) merge(name)
MutatingWebhookConfigurationList object
 metadata 1 meta.v1.ListMeta always
 items 2 []MutatingWebhookConfiguration required
Mutation
 patchType 2 PatchType required
 applyConfiguration 3 *ApplyConfiguration
 jsonPatch 4 *JSONPatch
NamedRuleWithOperations atomic
 resourceNames 1 []string atomic
 ~ 2 RuleWithOperations
OperationType = *|CONNECT|CREATE|DELETE|UPDATE
ParamKind atomic
 apiVersion 1 string
 kind 2 string
ParamRef atomic
 name 1 string
 namespace 2 string
 selector 3 *meta.v1.LabelSelector
 parameterNotFoundAction 4 *string
PatchType = ApplyConfiguration|JSONPatch
ReinvocationPolicyType = IfNeeded|Never
Rule
 apiGroups 1 []string atomic
 apiVersions 2 []string atomic
 resources 3 []string atomic
 scope 4 *ScopeType
RuleWithOperations
 operations 1 []OperationType atomic
 ~ 2 Rule
ScopeType = *|Cluster|Namespaced
ServiceReference
 namespace 1 string required
 name 2 string required
 path 3 *string
 port 4 *int32
SideEffectClass = None|NoneOnDryRun|Some|Unknown
TypeChecking
 expressionWarnings 1 []ExpressionWarning atomic
ValidatingAdmissionPolicy object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ValidatingAdmissionPolicySpec always
 status 3 ValidatingAdmissionPolicyStatus always
ValidatingAdmissionPolicyBinding object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 ValidatingAdmissionPolicyBindingSpec always
ValidatingAdmissionPolicyBindingList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ValidatingAdmissionPolicyBinding required
ValidatingAdmissionPolicyBindingSpec
 policyName 1 string
 paramRef 2 *ParamRef
 matchResources 3 *MatchResources
 validationActions 4 []ValidationAction set
ValidatingAdmissionPolicyList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ValidatingAdmissionPolicy required
ValidatingAdmissionPolicySpec
 paramKind 1 *ParamKind
 matchConstraints 2 *MatchResources
 validations 3 []Validation atomic
 failurePolicy 4 *FailurePolicyType
 auditAnnotations 5 []AuditAnnotation atomic
 matchConditions 6 []MatchCondition map(name) merge(name)
 variables 7 []Variable map(name) merge(name)
ValidatingAdmissionPolicyStatus
 observedGeneration 1 int64
 typeChecking 2 *TypeChecking
 conditions 3 []meta.v1.Condition map(type)
ValidatingWebhook
 name 1 string required
 clientConfig 2 WebhookClientConfig required
 rules 3 []RuleWithOperations atomic
 failurePolicy 4 *FailurePolicyType
 matchPolicy 9 *MatchPolicyType
 namespaceSelector 5 *meta.v1.LabelSelector
 objectSelector 10 *meta.v1.LabelSelector
 sideEffects 6 *SideEffectClass required
 timeoutSeconds 7 *int32
 admissionReviewVersions 8 []string required atomic
 matchConditions 11 []MatchCondition map(name) merge(name)
ValidatingWebhookConfiguration object
 metadata 1 meta.v1.ObjectMeta always
 webhooks 2 []ValidatingWebhook map(name) merge(name)
ValidatingWebhookConfigurationList object
 metadata 1 meta.v1.ListMeta always
 items 2 []ValidatingWebhookConfiguration required
Validation
 expression 1 string required
 message 2 string
 reason 3 *string
 messageExpression 4 string
ValidationAction = Audit|Deny|Warn
Variable atomic
 name 1 string required
 expression 2 string required
WebhookClientConfig
 url 3 *string
 service 1 *ServiceReference
 caBundle 2 bytes
`;
