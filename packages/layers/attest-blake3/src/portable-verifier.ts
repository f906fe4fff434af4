import { ed25519 } from "@noble/curves/ed25519.js";
import { bytesToNumberLE, concatBytes } from "@noble/curves/utils.js";
import { sha512 } from "@noble/hashes/sha2.js";
import type { NodeId, SignatureVerifier } from "@revoada/fabric";
import { equalBytes } from "@revoada/utils";
import { idBytes } from "./core/hash.ts";

const nodeIdPattern = /^[0-9a-f]{64}$/;
const { Point } = ed25519;

/**
 * Checks ed25519 signatures without `node:crypto`, with the same answers as `ed25519Verifier`: no malleable signatures, no key or R of small order, and the
 * equation without the cofactor, as OpenSSL checks it. RFC 8032 §5.1.7 allows either equation; under the other one a key's holder can make
 * signatures that one verifier accepts and the other refuses.
 */
export function portableVerifier(): SignatureVerifier {
  return {
    verify(signer: NodeId, message: Uint8Array, signature: Uint8Array): boolean {
      if (!(signature instanceof Uint8Array) || signature.length !== 64 || !(message instanceof Uint8Array))
        return false;
      if (typeof signer !== "string" || !nodeIdPattern.test(signer)) return false;
      try {
        return holds(idBytes(signer, 32), message, signature);
      } catch {
        // Bytes that encode no point.
        return false;
      }
    },
  };
}

/** True if `[s]B - [k]A` encodes to the very bytes of R. */
function holds(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  const key = Point.fromBytes(publicKey);
  const r = signature.subarray(0, 32);
  const s = bytesToNumberLE(signature.subarray(32));
  if (key.isSmallOrder() || s >= Point.Fn.ORDER) return false;
  const k = Point.Fn.create(bytesToNumberLE(sha512(concatBytes(r, publicKey, message))));
  const expected = Point.BASE.multiplyUnsafe(s).subtract(key.multiplyUnsafe(k));
  return !expected.isSmallOrder() && equalBytes(expected.toBytes(), r);
}
