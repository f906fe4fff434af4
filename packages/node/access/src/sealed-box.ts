import { createPrivateKey, createPublicKey, diffieHellman, hkdfSync } from "node:crypto";
import { ed25519 } from "@noble/curves/ed25519.js";
import type { NodeId, Random } from "@revoada/fabric";
import { decrypt, encrypt, keyLength } from "./cipher.ts";

/** DER prefixes of raw X25519 keys (RFC 8410). */
const privatePrefix = Buffer.from("302e020100300506032b656e04220420", "hex");
const publicPrefix = Buffer.from("302a300506032b656e032100", "hex");
const basePoint = Buffer.from("09".padEnd(64, "0"), "hex");

/** Uses OpenSSL: in JavaScript the first multiplications block the event loop long enough to cause an election. */
function x25519(secret: Uint8Array, point: Uint8Array): Uint8Array {
  return diffieHellman({
    privateKey: createPrivateKey({ key: Buffer.concat([privatePrefix, secret]), format: "der", type: "pkcs8" }),
    publicKey: createPublicKey({ key: Buffer.concat([publicPrefix, point]), format: "der", type: "spki" }),
  });
}

/** Derives the symmetric key by X25519 and HKDF. */
function sharedKey(secret: Uint8Array, publicKey: Uint8Array, salt: Uint8Array): Uint8Array {
  const agreed = x25519(secret, publicKey);
  return new Uint8Array(hkdfSync("sha256", agreed, salt, "revoada sealed secret 1", keyLength));
}

/**
 * Encrypts a secret for one node, with an ephemeral X25519 key and the node's ed25519 identity converted to X25519 (RFC
 * 7748). Returns the 32-byte ephemeral public key followed by the ciphertext.
 */
export function sealFor(node: NodeId, secret: Uint8Array, random: Random): Uint8Array {
  const ephemeral = random.bytes(keyLength);
  const ephemeralPublic = x25519(ephemeral, basePoint);
  const recipient = ed25519.utils.toMontgomery(Buffer.from(node, "hex"));
  const key = sharedKey(ephemeral, recipient, Buffer.concat([ephemeralPublic, recipient]));
  return new Uint8Array(Buffer.concat([ephemeralPublic, encrypt(key, secret, node, random)]));
}

/** Decrypts the output of {@link sealFor}. Throws if it was sealed for another node. */
export function openSealed(node: NodeId, seed: Uint8Array, sealed: Uint8Array): Uint8Array {
  const ephemeralPublic = sealed.subarray(0, keyLength);
  const recipient = ed25519.utils.toMontgomery(Buffer.from(node, "hex"));
  const key = sharedKey(
    ed25519.utils.toMontgomerySecret(seed),
    ephemeralPublic,
    Buffer.concat([ephemeralPublic, recipient]),
  );
  return decrypt(key, sealed.subarray(keyLength), node);
}
