import { createPrivateKey, randomBytes, sign, verify, type webcrypto } from "node:crypto";
import { isIP } from "node:net";
import type { ClusterAccess, FaceUser, ServerCertificate } from "@revoada/fabric";
import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  Pkcs10CertificateRequest,
  Pkcs10CertificateRequestGenerator,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
} from "../../src/access/x509.ts";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const dayMs = 86_400_000;
const period = (): { notBefore: Date; notAfter: Date } => ({
  notBefore: new Date(Date.now() - dayMs),
  notAfter: new Date(Date.now() + dayMs),
});
const serial = (): string => `40${randomBytes(15).toString("hex")}`;
const encodePart = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");

async function newKeys(): Promise<{ readonly keys: webcrypto.CryptoKeyPair; readonly pem: string }> {
  const keys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const key = Buffer.from(await crypto.subtle.exportKey("pkcs8", keys.privateKey));
  const pem = createPrivateKey({ key, format: "der", type: "pkcs8" }).export({ format: "pem", type: "pkcs8" });
  return { keys, pem };
}

/** A throwaway certificate authority and token key. */
export class TestAccess implements ClusterAccess {
  readonly #authority: X509Certificate;
  readonly #keys: webcrypto.CryptoKeyPair;
  readonly #pem: string;
  readonly #revoked = new Set<string>();
  readonly #listeners = new Set<() => void>();
  #keyId = "first";

  private constructor(authority: X509Certificate, keys: webcrypto.CryptoKeyPair, pem: string) {
    this.#authority = authority;
    this.#keys = keys;
    this.#pem = pem;
  }

  static async create(): Promise<TestAccess> {
    const { keys, pem } = await newKeys();
    const authority = await X509CertificateGenerator.createSelfSigned({
      serialNumber: serial(),
      name: `CN=test-${serial()}`,
      ...period(),
      keys,
      signingAlgorithm: algorithm,
      extensions: [new BasicConstraintsExtension(true, undefined, true)],
    });
    return new TestAccess(authority, keys, pem);
  }

  async certificateAuthority(): Promise<string> {
    return this.#authority.toString("pem");
  }

  async serverCertificate(names: readonly string[]): Promise<ServerCertificate> {
    const { request, privateKey } = await this.#request();
    const certificate = await this.#certify(request, [{ CN: ["server"] }], ExtendedKeyUsage.serverAuth, names);
    return { certificate, privateKey, expiresMs: Date.now() + dayMs };
  }

  async signClient(request: string, { name, groups }: FaceUser): Promise<string> {
    const subject = [...groups.map((group) => ({ O: [group] })), { CN: [name] }];
    return this.#certify(request, subject, ExtendedKeyUsage.clientAuth, []);
  }

  async issueToken(
    claims: Readonly<Record<string, unknown>>,
    { ttlMs }: { readonly ttlMs: number },
  ): Promise<{ readonly token: string; readonly expiresMs: number }> {
    const expiresMs = Date.now() + ttlMs;
    const times = { iat: Math.floor(Date.now() / 1000), exp: Math.floor(expiresMs / 1000), jti: serial() };
    const text = `${encodePart({ alg: "ES256", typ: "JWT", kid: this.#keyId })}.${encodePart({ ...claims, ...times })}`;
    const signature = sign("sha256", Buffer.from(text), { key: this.#pem, dsaEncoding: "ieee-p1363" });
    return { token: `${text}.${signature.toString("base64url")}`, expiresMs };
  }

  async verifyToken(token: string): Promise<Readonly<Record<string, unknown>> | undefined> {
    if (this.#revoked.has(token)) return undefined;
    const [head = "", body = "", signature = ""] = token.split(".");
    const key = { key: this.#authority.publicKey.toString("pem"), dsaEncoding: "ieee-p1363" as const };
    if (!verify("sha256", Buffer.from(`${head}.${body}`), key, Buffer.from(signature, "base64url"))) return undefined;
    const claims = JSON.parse(Buffer.from(body, "base64url").toString()) as Record<string, unknown>;
    return Number(claims["exp"]) * 1000 > Date.now() ? claims : undefined;
  }

  async tokenKeys(): ReturnType<ClusterAccess["tokenKeys"]> {
    return { keys: [{ kid: this.#keyId }] };
  }

  async verifyClient(certificate: Uint8Array): Promise<boolean> {
    return !this.#revoked.has(new X509Certificate(Uint8Array.from(certificate)).toString("pem"));
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Revokes a token, or a certificate in PEM. */
  revoke(credential: string): void {
    this.#revoked.add(credential);
    for (const listener of this.#listeners) listener();
  }

  /** Gives new tokens another key id. */
  renameTokenKey(keyId: string): void {
    this.#keyId = keyId;
    for (const listener of this.#listeners) listener();
  }

  /** The token of a user. */
  async token({ name, groups }: FaceUser): Promise<string> {
    return (await this.issueToken({ sub: name, groups }, { ttlMs: dayMs })).token;
  }

  /** The certificate of a user, and its key. */
  async client(user: FaceUser): Promise<{ readonly cert: string; readonly key: string }> {
    const { request, privateKey } = await this.#request();
    return { cert: await this.signClient(request, user), key: privateKey };
  }

  /** A request for a client's certificate. */
  async request(
    name: string,
    groups: readonly string[],
  ): Promise<{ readonly request: string; readonly privateKey: string }> {
    return this.#request([...groups.map((group) => ({ O: [group] })), { CN: [name] }]);
  }

  async #request(
    subject: Record<string, string[]>[] = [],
  ): Promise<{ readonly request: string; readonly privateKey: string }> {
    const { keys, pem } = await newKeys();
    const request = await Pkcs10CertificateRequestGenerator.create({
      name: subject,
      keys,
      signingAlgorithm: algorithm,
    });
    return { request: request.toString("pem"), privateKey: pem };
  }

  async #certify(
    request: string,
    subject: readonly Record<string, string[]>[],
    usage: ExtendedKeyUsage,
    names: readonly string[],
  ): Promise<string> {
    const alternatives = names.map((value) => ({ type: isIP(value) === 0 ? "dns" : "ip", value }) as const);
    const issued = await X509CertificateGenerator.create({
      serialNumber: serial(),
      subject: [...subject],
      issuer: this.#authority.subject,
      ...period(),
      publicKey: await new Pkcs10CertificateRequest(request).publicKey.export(),
      signingKey: this.#keys.privateKey,
      signingAlgorithm: algorithm,
      extensions: [
        new ExtendedKeyUsageExtension([usage]),
        ...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(alternatives)]),
      ],
    });
    return issued.toString("pem");
  }
}
