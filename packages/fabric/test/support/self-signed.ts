import { generateKeyPairSync, sign, X509Certificate } from "node:crypto";

function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(tag, ...(content.length < 128 ? [] : [0x81]), content.length), content]);
}

/** A new Ed25519 key and an X.509 v1 certificate for a short host name, as PEM. */
export function selfSigned(host: string): { readonly key: string; readonly cert: string } {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const algorithm = der(0x30, der(0x06, Buffer.of(0x2b, 0x65, 0x70)));
  const name = der(0x30, der(0x31, der(0x30, der(0x06, Buffer.of(0x55, 4, 3)), der(0x0c, Buffer.from(host)))));
  const validity = der(0x30, der(0x17, Buffer.from("700101000000Z")), der(0x18, Buffer.from("99991231235959Z")));
  const spki = publicKey.export({ type: "spki", format: "der" });
  const body = der(0x30, der(0x02, Buffer.of(1)), algorithm, name, validity, name, spki);
  const whole = der(0x30, body, algorithm, der(0x03, Buffer.of(0), sign(null, body, privateKey)));
  return {
    key: privateKey.export({ type: "pkcs8", format: "pem" }),
    cert: new X509Certificate(whole).toString(),
  };
}
