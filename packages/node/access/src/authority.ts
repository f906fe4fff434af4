import type { webcrypto } from "node:crypto";
import { isIP } from "node:net";
import { domainToASCII } from "node:url";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type Extension,
  type JsonAttributeObject,
  KeyUsageFlags,
  KeyUsagesExtension,
  Name,
  Pkcs10CertificateRequest,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from "./x509.ts";
import type { FaceUser, Random } from "@revoada/fabric";
import { dayMs, earliestClockMs, type Validity, validityOf } from "./signing-record.ts";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
/** The tolerated clock skew of clients. */
const backdateMs = 5 * 60_000;
const authorityDays = 3650;

/** A CA's private key (PKCS #8 in base64) and certificate (PEM). */
export interface AuthorityKeys {
  readonly privateKey: string;
  readonly certificate: string;
}

/** The ten years do not begin in 1970 on a machine whose clock is not set yet. */
function authorityPeriod(nowMs: number): Validity {
  return { fromMs: nowMs - backdateMs, untilMs: Math.max(nowMs, earliestClockMs) + authorityDays * dayMs };
}

/** A part of a name. In a bare string, the library would interpret backslashes, quotes and a leading `#`. */
function literal(text: string): JsonAttributeObject {
  return Name.isPrintableString(text) ? { printableString: text } : { utf8String: text };
}

/** Certificates hold internationalized names in ASCII: RFC 5280, section 7.2. No client can ask for a name that has no such form. */
function asciiNames(names: readonly string[]): readonly string[] {
  return names.map((name) => (/\P{ASCII}/u.test(name) ? domainToASCII(name) : name)).filter((name) => name !== "");
}

/** Creates a certificate authority that is valid for ten years. */
export async function createAuthority(clusterName: string, nowMs: number, random: Random): Promise<AuthorityKeys> {
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const { fromMs, untilMs } = authorityPeriod(nowMs);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    serialNumber: serial(random),
    name: new Name([{ CN: [literal(`revoada-${clusterName}`)] }]),
    notBefore: new Date(fromMs),
    notAfter: new Date(untilMs),
    keys,
    signingAlgorithm: algorithm,
    extensions: [
      new BasicConstraintsExtension(true, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign | KeyUsageFlags.digitalSignature, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  const privateKey = new Uint8Array(await crypto.subtle.exportKey("pkcs8", keys.privateKey)).toBase64();
  return { privateKey, certificate: certificate.toString("pem") };
}

function serial(random: Random): string {
  // RFC 5280 requires a positive serial number without a leading zero byte.
  const bytes = random.bytes(16);
  bytes[0] = ((bytes[0] as number) & 0x7f) | 0x40;
  return bytes.toHex();
}

/** Signs certificates with a cluster's authority. */
export class Authority {
  readonly certificate: string;
  readonly #issuer: X509Certificate;
  readonly #key: webcrypto.CryptoKey;
  readonly #random: Random;

  private constructor(certificate: string, key: webcrypto.CryptoKey, random: Random) {
    this.certificate = certificate;
    this.#issuer = new X509Certificate(certificate);
    this.#key = key;
    this.#random = random;
  }

  static async open({ privateKey, certificate }: AuthorityKeys, random: Random): Promise<Authority> {
    const key = await crypto.subtle.importKey("pkcs8", Buffer.from(privateKey, "base64"), algorithm, false, ["sign"]);
    return new Authority(certificate, key, random);
  }

  /** This authority's certificate with a longer validity. Name and key stay, so all that it signed remains valid. */
  renew(nowMs: number): Promise<string> {
    const old = validityOf(this.certificate);
    const next = authorityPeriod(nowMs);
    const period = { fromMs: Math.min(old.fromMs, next.fromMs), untilMs: Math.max(old.untilMs, next.untilMs) };
    return this.#signAuthority(this.#issuer, period, []);
  }

  /** Certifies another authority, for clients that know only this one. */
  async crossSign(certificate: string): Promise<string> {
    const identifier = await AuthorityKeyIdentifierExtension.create(await this.#issuer.publicKey.export());
    return this.#signAuthority(new X509Certificate(certificate), validityOf(certificate), [identifier]);
  }

  async #signAuthority(subject: X509Certificate, period: Validity, extensions: readonly Extension[]): Promise<string> {
    const certificate = await X509CertificateGenerator.create({
      serialNumber: serial(this.#random),
      subject: subject.subjectName,
      issuer: this.#issuer.subjectName,
      notBefore: new Date(period.fromMs),
      notAfter: new Date(period.untilMs),
      publicKey: subject.publicKey,
      signingKey: this.#key,
      signingAlgorithm: algorithm,
      extensions: [...subject.extensions, ...extensions],
    });
    return certificate.toString("pem");
  }

  /** A server's certificate for the public key of a PKCS #10 request (PEM), valid for `names`: DNS names and addresses. */
  signServer(request: string, names: readonly string[], period: { nowMs: number; ttlMs: number }): Promise<string> {
    const hosts = asciiNames(names);
    const alternatives = hosts.map((name) => ({ type: isIP(name) === 0 ? "dns" : "ip", value: name }) as const);
    const [commonName = "revoada"] = hosts;
    return this.#sign(request, new Name([{ CN: [literal(commonName)] }]), period, [
      new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth]),
      // RFC 5280 forbids an empty list.
      ...(hosts.length === 0 ? [] : [new SubjectAlternativeNameExtension(alternatives)]),
    ]);
  }

  /** A client's certificate: the user's name is its CN, and each group an O. */
  signClient(request: string, { name, groups }: FaceUser, period: { nowMs: number; ttlMs: number }): Promise<string> {
    const subject = new Name([...groups.map((group) => ({ O: [literal(group)] })), { CN: [literal(name)] }]);
    return this.#sign(request, subject, period, [new ExtendedKeyUsageExtension([ExtendedKeyUsage.clientAuth])]);
  }

  async #sign(
    request: string,
    subject: Name,
    { nowMs, ttlMs }: { readonly nowMs: number; readonly ttlMs: number },
    extensions: readonly Extension[],
  ): Promise<string> {
    const asked = new Pkcs10CertificateRequest(request);
    if (!(await asked.verify())) throw new TypeError("the request is not signed by its own key");
    const publicKey = await asked.publicKey.export();
    const certificate = await X509CertificateGenerator.create({
      serialNumber: serial(this.#random),
      subject,
      issuer: this.#issuer.subjectName,
      notBefore: new Date(nowMs - backdateMs),
      notAfter: new Date(Math.min(nowMs + ttlMs, this.#issuer.notAfter.getTime())),
      publicKey,
      signingKey: this.#key,
      signingAlgorithm: algorithm,
      extensions: [
        new BasicConstraintsExtension(false, undefined, true),
        new KeyUsagesExtension(KeyUsageFlags.digitalSignature | KeyUsageFlags.keyEncipherment, true),
        await AuthorityKeyIdentifierExtension.create(await this.#issuer.publicKey.export()),
        ...extensions,
      ],
    });
    return certificate.toString("pem");
  }
}
