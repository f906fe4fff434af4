/** Certificates in Secrets, and how the service knows its own. */
import { createPrivateKey, hash, X509Certificate } from "node:crypto";
import type { ObjectValue, ResourceRef } from "@revoada/fabric";
import type { Certificate, SecretContent, SecretName } from "../core/facts.ts";
import { annotationsOf, mapAt, textAt, withAnnotations } from "./values.ts";

const serverAnnotation = "revoada.dev/https-server";
/** `kubectl apply` keeps annotations when a user puts another certificate into the Secret. */
const digestAnnotation = "revoada.dev/https-sha256";

/** Both in PEM. */
export interface KeyPair {
  readonly chain: string;
  readonly key: string;
}

export function secretRef({ namespace, secret }: SecretName): ResourceRef {
  return { kind: "Secret", namespace, name: secret };
}

/** RFC 9773, section 4.1. Node does not show the extension that names the authority's key, so it is found by its OID, 2.5.29.35. */
function certificateIdOf({ raw, serialNumber }: X509Certificate): string | undefined {
  const length = "(?:[0-7].|81..|82....)";
  const extension = new RegExp(`^(?:..)*?0603551d23(?:0101..)?04${length}30${length}80([0-7].)(.*)`);
  const [, size, rest = ""] = extension.exec(raw.toString("hex")) ?? [];
  if (size === undefined) return undefined;
  const keyId = Buffer.from(rest, "hex").subarray(0, Number.parseInt(size, 16));
  // In DER, a zero keeps a number with the highest bit positive.
  const serial = Buffer.from(serialNumber.replace(/^(?=[89a-f])/i, "00"), "hex");
  return `${keyId.toString("base64url")}.${serial.toString("base64url")}`;
}

/** Undefined unless both parse and belong together. */
export function parseCertificate({ chain, key }: KeyPair): Certificate | undefined {
  try {
    const leaf = new X509Certificate(chain);
    if (!leaf.checkPrivateKey(createPrivateKey({ key, passphrase: "" }))) return undefined;
    const names = (leaf.subjectAltName ?? "")
      .split(", ")
      .flatMap((name) => /^DNS:(.+)/.exec(name)?.[1]?.toLowerCase() ?? []);
    const notBeforeMs = Date.parse(leaf.validFrom);
    const notAfterMs = Date.parse(leaf.validTo);
    return notBeforeMs < notAfterMs ? { id: certificateIdOf(leaf), names, notBeforeMs, notAfterMs } : undefined;
  } catch {
    // Whatever OpenSSL finds wrong, the remedy is a new certificate.
    return undefined;
  }
}

export function keyPairIn(secret: ObjectValue): KeyPair {
  const read = (name: string): string => Buffer.from(textAt(secret, "data", name), "base64").toString();
  return { chain: read("tls.crt"), key: read("tls.key") };
}

export function contentOf(secret: ObjectValue): SecretContent {
  const annotations = annotationsOf(secret);
  if ("cert-manager.io/certificate-name" in annotations) return { owner: "cert-manager" };
  const pair = keyPairIn(secret);
  if (annotations[digestAnnotation] !== hash("sha256", pair.chain) || secret["immutable"] === true)
    return { owner: "user" };
  const certificate = parseCertificate(pair);
  return { owner: "service", server: textAt(annotations, serverAnnotation), certificate };
}

/** Keeps what users have added to the Secret. */
export function withKeyPair(secret: ObjectValue, { chain, key }: KeyPair, server: string): ObjectValue {
  const marks = { [serverAnnotation]: server, [digestAnnotation]: hash("sha256", chain) };
  return {
    ...withAnnotations(secret, { ...annotationsOf(secret), ...marks }),
    data: { ...mapAt(secret, "data"), "tls.crt": btoa(chain), "tls.key": btoa(key) },
  };
}
