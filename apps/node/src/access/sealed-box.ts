import { hkdfSync } from "node:crypto";
import { ed25519, x25519 } from "@noble/curves/ed25519.js";
import type { NodeId, Random } from "@revoada/fabric";
import { decrypt, encrypt, keyLength } from "./cipher.ts";

/** The key that only the sender of this message and the node can derive. */
function sharedKey(secret: Uint8Array, publicKey: Uint8Array, salt: Uint8Array): Uint8Array {
  const agreed = x25519.getSharedSecret(secret, publicKey);
  return new Uint8Array(hkdfSync("sha256", agreed, salt, "revoada sealed secret 1", keyLength));
}

/**
 * Encrypts a secret so that only one node can read it: by a key agreement between a fresh X25519 key and the node's ed25519 identity, converted to X25519
 * (RFC 7748, birational map). Gives the fresh public key, 32 bytes, and the ciphertext.
 */
export function sealFor(node: NodeId, secret: Uint8Array, random: Random): Uint8Array {
  const ephemeral = random.bytes(keyLength);
  const ephemeralPublic = x25519.getPublicKey(ephemeral);
  const recipient = ed25519.utils.toMontgomery(Buffer.from(node, "hex"));
  const key = sharedKey(ephemeral, recipient, Buffer.concat([ephemeralPublic, recipient]));
  return new Uint8Array(Buffer.concat([ephemeralPublic, encrypt(key, secret, node, random)]));
}

/** Opens what {@link sealFor} gave, with the seed of the node's identity. Throws where it was sealed for another node. */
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
