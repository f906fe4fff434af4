/**
 * A cluster's keys: its certificate authority, tokens, their rotation and revocation, encryption at rest, and what restricted nodes may do.
 *
 * @packageDocumentation
 */
export { ClusterKeys } from "./cluster-access.ts";
export {
  followsKeysFact,
  type CredentialLine,
  type KeyReport,
  type RevocationOrder,
  type RevocationReport,
} from "./credentials.ts";
export { decryptWithKeyFile, Encryption, type EncryptionReport } from "./encryption.ts";
export { rotationAdvice } from "./errors.ts";
export { isKeyFile, lacksKeys } from "./keyring.ts";
export { createKubeconfig, kubernetesEndpointKey } from "./kubeconfig.ts";
export { kindsListedByNodes, nodePolicy, type PolicySources } from "./node-policy.ts";
export { podTokenIssuer } from "./pod-tokens.ts";
export { dayMs, keyKinds } from "./signing-record.ts";
