import { KeyObject } from "node:crypto";
import { Pkcs10CertificateRequestGenerator } from "./x509.ts";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;

/** A fresh P-256 key and a PKCS #10 request for a certificate of it, both as PEM. */
export async function createRequest(): Promise<{ readonly privateKey: string; readonly request: string }> {
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const request = await Pkcs10CertificateRequestGenerator.create({ keys, signingAlgorithm: algorithm });
  const privateKey = KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" });
  return { privateKey, request: request.toString("pem") };
}
