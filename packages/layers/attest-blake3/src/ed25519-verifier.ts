import { createPublicKey, type KeyObject, verify } from "node:crypto";
// Types alone: the threads that check signatures load this file and nothing else.
import type { NodeId, SignatureVerifier } from "@revoada/fabric";
import { setBounded } from "@revoada/utils";

/** DER of SubjectPublicKeyInfo for ed25519 (RFC 8410), up to where the 32 bytes of the key begin. */
export const spkiPrefix: Buffer = Buffer.from("302a300506032b6570032100", "hex");

const signatureLength = 64;
const maxCachedKeys = 4096;
const nodeIdPattern = /^[0-9a-f]{64}$/;

/**
 * The y coordinates of the small-order points. Under such a key a forged signature is valid for every message or for
 * one in eight. Node versions differ in whether they accept such a key or such an R, and replicas must not.
 */
const smallOrderPoints: readonly Buffer[] = [
  "0000000000000000000000000000000000000000000000000000000000000000",
  "0100000000000000000000000000000000000000000000000000000000000000",
  "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
  "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
  "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
].map((hex) => Buffer.from(hex, "hex"));

/** True if the first 32 bytes encode a point of small order. The top bit is the sign of x. */
function hasSmallOrder(point: Uint8Array): boolean {
  return smallOrderPoints.some((y) =>
    y.every((byte, at) => byte === ((point[at] as number) & (at === 31 ? 0x7f : 0xff))),
  );
}

/** True for a y coordinate of 2^255 - 19 or more, which RFC 8032 §5.1.3 refuses and OpenSSL reduces. */
function isUnreduced(y: Buffer): boolean {
  return (y[0] as number) >= 0xed && y[31] === 0x7f && y.subarray(1, 31).every((byte) => byte === 0xff);
}

/**
 * Checks ed25519 signatures with `node:crypto`: RFC 8032, no malleable signatures, no key or R of small order. Remembers the parsed keys of the
 * last 4,096 signers.
 */
export function ed25519Verifier(): SignatureVerifier {
  const keys = new Map<NodeId, KeyObject>();
  // A 64-byte signature lives on V8's heap, so passing each one to OpenSSL would allocate a backing store.
  const looked = new Uint8Array(new ArrayBuffer(signatureLength));
  return {
    verify(signer: NodeId, message: Uint8Array, signature: Uint8Array): boolean {
      if (!(signature instanceof Uint8Array) || signature.length !== signatureLength) return false;
      if (!(message instanceof Uint8Array) || hasSmallOrder(signature)) return false;
      const key = keys.get(signer) ?? publicKeyOf(signer);
      if (key === undefined) return false;
      if (!keys.has(signer)) setBounded(keys, signer, key, maxCachedKeys);
      looked.set(signature);
      return verify(null, message, key, looked);
    },
  };
}

function publicKeyOf(signer: NodeId): KeyObject | undefined {
  if (typeof signer !== "string" || !nodeIdPattern.test(signer)) return undefined;
  const raw = Buffer.from(signer, "hex");
  const y = Buffer.from(raw);
  y[31] = (y[31] as number) & 0x7f;
  if (isUnreduced(y) || hasSmallOrder(raw)) return undefined;
  try {
    return createPublicKey({ key: Buffer.concat([spkiPrefix, raw]), format: "der", type: "spki" });
  } catch {
    return undefined;
  }
}
