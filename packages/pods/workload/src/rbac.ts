/**
 * Kubernetes' users and RBAC, for any face or service that takes the cluster's credentials.
 *
 * @packageDocumentation
 */
export { openRbac, type Rbac } from "./rbac/open-rbac.ts";
