/** The types of authentication/v1 in Kubernetes 1.38; written by `tools/generate-tables.ts`, see NOTICE. */
export const authenticationV1: string = String.raw`
BoundObjectReference
 kind 1 string
 apiVersion 2 string
 name 3 string
 uid 4 string
SelfSubjectReview object
 metadata 1 meta.v1.ObjectMeta always
 status 2 SelfSubjectReviewStatus always
SelfSubjectReviewStatus
 userInfo 1 UserInfo always
TokenRequest object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 TokenRequestSpec always
 status 3 TokenRequestStatus always
TokenRequestSpec
 audiences 1 []string always atomic
 expirationSeconds 4 *int64 always
 boundObjectRef 3 *BoundObjectReference always
 attestations 5 {}items:[]string
TokenRequestStatus
 token 1 string always
 expirationTimestamp 2 Time always
TokenReview object
 metadata 1 meta.v1.ObjectMeta always
 spec 2 TokenReviewSpec required
 status 3 TokenReviewStatus always
TokenReviewSpec
 token 1 string
 audiences 2 []string atomic
TokenReviewStatus
 authenticated 1 bool
 user 2 UserInfo always
 audiences 4 []string atomic
 error 3 string
UserInfo
 username 1 string
 uid 2 string
 groups 3 []string atomic
 extra 4 {}items:[]string
`;
