import { createCipheriv, createDecipheriv, createHash, createSecretKey, type KeyObject } from "node:crypto";
import type { Random } from "@revoada/fabric";

export const keyLength = 32;
const nonceLength = 12;
const tagLength = 16;
/** Magic and format version of an encrypted catalog value. The key id and the output of {@link encrypt} follow. */
const magic = Buffer.from("RVDE\u0001");
const keyIdLength = 8;
const headerLength = magic.length + keyIdLength;

type Context = string | Uint8Array;

interface PreparedKey {
  readonly id: string;
  readonly secret: KeyObject;
}

const preparedKeys = new WeakMap<Uint8Array, PreparedKey>();

/** Given raw bytes, Node takes longer to check the type of a key than to run the cipher. The bytes of a key must not change. */
function prepare(key: Uint8Array): PreparedKey {
  let prepared = preparedKeys.get(key);
  if (prepared === undefined) {
    const id = createHash("sha256").update(key).digest().toString("hex", 0, keyIdLength);
    preparedKeys.set(key, (prepared = { id, secret: createSecretKey(key) }));
  }
  return prepared;
}

/** Encrypts with AES-256-GCM: 12 bytes of nonce, the ciphertext, 16 bytes of tag. `context` is authenticated with it. */
export function encrypt(key: Uint8Array, plain: Uint8Array, context: Context, random: Random): Uint8Array {
  const nonce = random.bytes(nonceLength);
  const cipher = createCipheriv("aes-256-gcm", prepare(key).secret, nonce).setAAD(Buffer.from(context));
  return new Uint8Array(Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]));
}

/** Decrypts the output of {@link encrypt}. Throws if authentication fails. */
export function decrypt(key: Uint8Array, sealed: Uint8Array, context: Context): Uint8Array {
  const decipher = createDecipheriv("aes-256-gcm", prepare(key).secret, sealed.subarray(0, nonceLength))
    .setAAD(Buffer.from(context))
    .setAuthTag(sealed.subarray(sealed.length - tagLength));
  const body = sealed.subarray(nonceLength, sealed.length - tagLength);
  return new Uint8Array(Buffer.concat([decipher.update(body), decipher.final()]));
}

/** The public identifier of a key: a truncated SHA-256, in hex. */
export function keyId(key: Uint8Array): string {
  return prepare(key).id;
}

/** The id of the key that a value is encrypted with; undefined for plaintext. */
export function keyIdOfValue(value: Uint8Array): string | undefined {
  if (value.length < headerLength || !magic.equals(value.subarray(0, magic.length))) return undefined;
  return value.subarray(magic.length, headerLength).toHex();
}

/** Encrypts a value and binds it to `context`, so that it cannot be decrypted under another catalog key. */
export function encryptValue(key: Uint8Array, plain: Uint8Array, context: Context, random: Random): Uint8Array {
  return new Uint8Array(Buffer.concat([magic, Buffer.from(keyId(key), "hex"), encrypt(key, plain, context, random)]));
}

/** Decrypts the output of {@link encryptValue}. Undefined if none of `keys` authenticates it. */
export function decryptValue(keys: readonly Uint8Array[], value: Uint8Array, context: Context): Uint8Array | undefined {
  const id = keyIdOfValue(value);
  const key = keys.find((candidate) => keyId(candidate) === id);
  try {
    return key && decrypt(key, value.subarray(headerLength), context);
  } catch {
    return undefined;
  }
}
