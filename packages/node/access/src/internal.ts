/** For Revoada's own packages. Any release may change it. */
export { Authority, createAuthority } from "./authority.ts";
export { accessOwner } from "./encrypted-catalog.ts";
export { decryptWithKeyFile } from "./encryption.ts";
export { rotationAdvice } from "./errors.ts";
export { isKeyFile, lacksKeys } from "./keyring.ts";
export { kubernetesEndpointKey } from "./kubeconfig.ts";
export { createRequest } from "./request.ts";
export { dayMs, keyKinds } from "./signing-record.ts";
