/**
 * A cluster's keys: its certificate authority, tokens, their rotation and revocation, and encryption at rest.
 *
 * @packageDocumentation
 */
export type { BoundPods } from "./bound-pods.ts";
export { ClusterKeys } from "./cluster-access.ts";
export type { CredentialLine, KeyReport, RevocationOrder, RevocationReport } from "./credentials.ts";
export { Encryption, type EncryptionReport } from "./encryption.ts";
export { createKubeconfig } from "./kubeconfig.ts";
export { podTokenIssuer } from "./pod-tokens.ts";
