/** The types of authorization/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const authorizationV1: string = String.raw`
AuthorizationOptions
 handledDecisionTypes 1 []string required set
Condition
 id 1 string required
 condition 2 string
 type 3 string
 description 4 string
ConditionsAwareDecision
 type 1 string required
 deny 2 *UnconditionalDecision
 noOpinion 3 *UnconditionalDecision
 allow 4 *UnconditionalDecision
 conditionsMap 5 *ConditionsMap
 union 6 []NamedConditionsAwareDecision map(authorizerName)
ConditionsMap
 denyConditions 1 []Condition map(id)
 noOpinionConditions 2 []Condition map(id)
 allowConditions 3 []Condition map(id)
FieldSelectorAttributes
 rawSelector 1 string
 requirements 2 []meta.v1.FieldSelectorRequirement atomic
LabelSelectorAttributes
 rawSelector 1 string
 requirements 2 []meta.v1.LabelSelectorRequirement atomic
LocalSubjectAccessReview object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 SubjectAccessReviewSpec required
 status 3 SubjectAccessReviewStatus always
NamedConditionsAwareDecision
 authorizerName 1 string required
 decision 2 ConditionsAwareDecision required
NonResourceAttributes
 path 1 string
 verb 2 string
NonResourceRule
 verbs 1 []string required atomic
 nonResourceURLs 2 []string atomic
ResourceAttributes
 namespace 1 string
 verb 2 string
 group 3 string
 version 4 string
 resource 5 string
 subresource 6 string
 name 7 string
 fieldSelector 8 *FieldSelectorAttributes
 labelSelector 9 *LabelSelectorAttributes
ResourceRule
 verbs 1 []string required atomic
 apiGroups 2 []string atomic
 resources 3 []string atomic
 resourceNames 4 []string atomic
SelfSubjectAccessReview object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 SelfSubjectAccessReviewSpec required
 status 3 SubjectAccessReviewStatus always
SelfSubjectAccessReviewSpec
 resourceAttributes 1 *ResourceAttributes
 nonResourceAttributes 2 *NonResourceAttributes
 authorizationOptions 3 *AuthorizationOptions
SelfSubjectRulesReview object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 SelfSubjectRulesReviewSpec required
 status 3 SubjectRulesReviewStatus always
SelfSubjectRulesReviewSpec
 namespace 1 string
SubjectAccessReview object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 SubjectAccessReviewSpec required
 status 3 SubjectAccessReviewStatus always
SubjectAccessReviewSpec
 resourceAttributes 1 *ResourceAttributes
 nonResourceAttributes 2 *NonResourceAttributes
 user 3 string
 groups 4 []string atomic
 extra 5 {}items:[]string
 uid 6 string
 authorizationOptions 7 *AuthorizationOptions
SubjectAccessReviewStatus
 allowed 1 bool always
 denied 4 bool
 reason 2 string
 evaluationError 3 string
 conditionalDecision 5 *ConditionsAwareDecision
SubjectRulesReviewStatus
 resourceRules 1 []ResourceRule required atomic
 nonResourceRules 2 []NonResourceRule required atomic
 incomplete 3 bool always
 evaluationError 4 string
UnconditionalDecision
 reason 1 string
 evaluationError 2 string
`;
