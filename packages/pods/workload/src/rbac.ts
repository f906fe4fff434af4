/**
 * Kubernetes' users and RBAC, for any face or service that takes the cluster's credentials.
 *
 * @packageDocumentation
 */
export {
  apiAudience,
  Authenticator,
  type BoundObjectLookup,
  type OutsideIssuer,
  tokenIssuer,
  withoutToken,
} from "./rbac/authenticator.ts";
export {
  type Attributes,
  Authorizer,
  describeDenial,
  type Policy,
  type PolicyRule,
  type ResourceAttributes,
  rulesOf,
} from "./rbac/authorizer.ts";
export { openRbac, type Rbac } from "./rbac/open-rbac.ts";
export {
  anonymous,
  authenticatedGroup,
  mastersGroup,
  serviceAccountOf,
  serviceAccountUser,
  unauthenticatedGroup,
  type User,
} from "./rbac/user.ts";
