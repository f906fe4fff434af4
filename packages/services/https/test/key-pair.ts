import { generateKeyPairSync, sign, X509Certificate } from "node:crypto";
import type { Certificate } from "../src/core/facts.ts";
import type { KeyPair } from "../src/objects/secret.ts";

function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(parts);
  const length = body.length < 128 ? [body.length] : [0x82, body.length >> 8, body.length & 255];
  return Buffer.concat([Uint8Array.of(tag, ...length), body]);
}

const sequence = (...parts: readonly Uint8Array[]) => der(0x30, ...parts);
const integer = (value: number) => der(2, Uint8Array.of(value));
const time = (atMs: number) => der(0x18, Buffer.from(new Date(atMs).toISOString().replaceAll(/[-:T]|\.\d+/g, "")));
const ed25519 = sequence(der(6, Uint8Array.of(43, 101, 112)));
const authorityKeyIdentifier = der(6, Uint8Array.of(85, 29, 35));
const subjectAltName = der(6, Uint8Array.of(85, 29, 17));

/** A self-signed certificate. Libraries sign in another thread, for which a virtual clock does not wait. */
export function keyPair({ id, names, notBeforeMs, notAfterMs }: Certificate): KeyPair {
  const [keyId, serial] = id?.split(".").map((part) => Buffer.from(part, "base64url")) ?? [];
  const authority = keyId ? [sequence(authorityKeyIdentifier, der(4, sequence(der(0x80, keyId))))] : [];
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const extension = sequence(subjectAltName, der(4, sequence(...names.map((name) => der(0x82, Buffer.from(name))))));
  const signed = sequence(
    der(0xa0, integer(2)),
    serial ? der(2, serial) : integer(1),
    ed25519,
    sequence(),
    sequence(time(notBeforeMs), time(notAfterMs)),
    sequence(),
    publicKey.export({ format: "der", type: "spki" }),
    der(0xa3, sequence(extension, ...authority)),
  );
  const whole = sequence(signed, ed25519, der(3, Uint8Array.of(0), sign(null, signed, privateKey)));
  return {
    chain: new X509Certificate(whole).toString(),
    key: privateKey.export({ format: "pem", type: "pkcs8" }),
  };
}
