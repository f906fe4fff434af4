/**
 * A cluster's keys: its certificate authority, tokens, their rotation and revocation, encryption at rest, and what restricted nodes may do.
 *
 * @packageDocumentation
 */
export { ClusterKeys } from "./cluster-access.ts";
export type { CredentialLine, KeyReport, RevocationOrder, RevocationReport } from "./credentials.ts";
export { Encryption, type EncryptionReport } from "./encryption.ts";
export { createKubeconfig } from "./kubeconfig.ts";
export { nodePolicy, type PolicySources } from "./node-policy.ts";
export { podTokenIssuer } from "./pod-tokens.ts";
