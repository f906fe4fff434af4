import type { NodeId, SignatureVerifier } from "@revoada/fabric";
import { refusePromise } from "@revoada/utils";

/** Checks a signature with a caller's verifier. Throws `FABRIC_INVALID_VALUE` for an asynchronous one, whose promise would pass every signature. */
export function isSigned(
  verifier: SignatureVerifier,
  signer: NodeId,
  message: Uint8Array,
  signature: Uint8Array,
): boolean {
  return refusePromise("verifier.verify", verifier.verify(signer, message, signature));
}
