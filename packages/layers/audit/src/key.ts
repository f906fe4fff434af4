import { createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import { InvalidValueError } from "@revoada/fabric";

/** An ed25519 key that signs a log. A node's `Identity` is one. */
export interface AuditKey {
  /** The public key, as 64 hexadecimal digits. */
  readonly id: string;
  sign(message: Uint8Array): Uint8Array;
}

/** Wraps a private ed25519 key. Throws `FABRIC_INVALID_VALUE` for any other. */
export function auditKey(key: KeyObject): AuditKey {
  if (key.type !== "private" || key.asymmetricKeyType !== "ed25519")
    throw new InvalidValueError("key", `${key.type} ${key.asymmetricKeyType}`, "a private ed25519 key");
  return {
    id: Buffer.from(key.export({ format: "jwk" }).x ?? "", "base64url").toString("hex"),
    sign: (message) => sign(null, message, key),
  };
}

/** A seal must not pass for a head, or any earlier seal could vouch for a log that was cut there. */
type Purpose = "seal" | "head";

const signedBytes = (purpose: Purpose, text: string): Buffer => Buffer.from(`revoada audit ${purpose} 1\n${text}`);

/** One line of JSON: the fields, the key, and a signature of all that precedes it. */
export function signLine(purpose: Purpose, fields: object, key: AuditKey): string {
  const text = JSON.stringify({ ...fields, key: key.id }).slice(0, -1);
  return `${text},"signature":"${key.sign(signedBytes(purpose, text)).toHex()}"}`;
}

/** The key that a line names, if its signature is valid. */
export function signerOf(purpose: Purpose, line: string): string | undefined {
  const [, text, id = "", signature = ""] =
    /^(.*,"key":"([\da-f]{64})"),"signature":"([\da-f]{128})"}$/.exec(line) ?? [];
  if (text === undefined) return undefined;
  const x = Buffer.from(id, "hex").toString("base64url");
  const key = createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x }, format: "jwk" });
  return verify(null, signedBytes(purpose, text), key, Buffer.from(signature, "hex")) ? id : undefined;
}
