import { X509Certificate } from "node:crypto";
import type { Clock, ClusterNodes, Consistency, FaceUser, NodeId, Random } from "@revoada/fabric";
import { findResourceRef, NodeRestrictedError } from "@revoada/fabric/internal";
import type { BoundPods, PodTokenRequest } from "./bound-pods.ts";
import { decryptValue, encryptValue, keyIdOfValue } from "./cipher.ts";
import { isSensitive } from "./encrypted-catalog.ts";
import { AccessDeniedError, SecretUnreadableError } from "./errors.ts";
import { type Keyring, mayBecomeMaster } from "./keyring.ts";
import { type Credential, describeCertificate, describeToken, type Ledger } from "./ledger.ts";
import type { SigningKeyStore } from "./signing-keys.ts";
import { joinPem, type PublicKeys } from "./signing-record.ts";

const serverCertificateTtlMs = 365 * 86_400_000;
const maxServerNames = 256;

export interface IssuedToken {
  readonly token: string;
  readonly expiresMs: number;
}

/** A catalog key and its value, in base64. */
interface EncodedEntry {
  readonly key: string;
  readonly value: string;
}

/** How the key service judges callers with a limited role. */
export interface CallerLimits {
  /** False for one with full rights. Default: all are restricted. */
  readonly isRestricted?: (node: NodeId) => boolean;
  /** Without it, such a caller may read no Secret, and no node gets the token of a pod. */
  readonly pods?: BoundPods;
}

export interface KeyServiceOptions extends CallerLimits {
  readonly keyring: Keyring;
  readonly signing: SigningKeyStore;
  readonly ledger: Ledger;
  readonly clock: Clock;
  readonly random: Random;
  readonly nodes: Pick<ClusterNodes, "formation" | "list">;
}

/**
 * The operations that need the cluster's private keys. They run on a master on behalf of `caller`; requests and results are JSON.
 *
 * A node that may become a master is allowed all of them. A node whose join token limits its role gets the Secrets and tokens of its own pods only.
 */
export class KeyService {
  readonly #options: KeyServiceOptions;

  constructor(options: KeyServiceOptions) {
    this.#options = options;
  }

  async publicKeys(): Promise<PublicKeys> {
    const { certificate, tokenKeys } = (await this.#options.signing.open()).record;
    return { certificate, tokenKeys };
  }

  async encrypt(entry: EncodedEntry, caller: NodeId): Promise<string> {
    if (this.#isRestricted(caller)) throw new NodeRestrictedError("write Secrets");
    const { keyring, random } = this.#options;
    const { key, value } = decodeEntry(entry);
    const [primary] = await keyring.keys();
    return encryptValue(primary, value, key, random).toBase64();
  }

  async decrypt(entry: EncodedEntry, caller: NodeId): Promise<string> {
    const { keyring } = this.#options;
    const { key, value } = decodeEntry(entry);
    if (!this.#isTrusted(caller) && !(await this.#isUsedOn(caller, key)))
      throw new SecretUnreadableError(key, "this node may read only the Secrets of its own pods; ask a master");
    const plain =
      decryptValue(await keyring.keys(), value, key) ?? decryptValue(await keyring.keys("linearizable"), value, key);
    if (plain !== undefined) return plain.toBase64();
    throw new SecretUnreadableError(key, `it needs key ${keyIdOfValue(value)}; add it with revoada encryption import`);
  }

  /** `callerMs` is the caller's time. The certificate is valid by both clocks, since either may not be set yet. */
  async signServer(
    {
      request,
      names,
      callerMs,
      consistency,
    }: {
      readonly request: string;
      readonly names: readonly string[];
      readonly callerMs?: number;
      readonly consistency?: Consistency | undefined;
    },
    caller: NodeId,
  ): Promise<string> {
    // With a server certificate, a node could pose as the API server and collect tokens.
    this.#requireTrusted(caller, "serve an API with the cluster's certificate");
    if (names.length > maxServerNames) throw new AccessDeniedError(`a certificate has at most ${maxServerNames} names`);
    const { signing } = this.#options;
    const keys = await (consistency === "stale" ? signing.known() : signing.open());
    const ownMs = this.#options.clock.wallMs();
    const otherMs = callerMs ?? ownMs;
    const period = { nowMs: Math.min(ownMs, otherMs), ttlMs: serverCertificateTtlMs + Math.abs(ownMs - otherMs) };
    return joinPem([await (await keys.authority()).signServer(request, names, period), ...(keys.record.links ?? [])]);
  }

  async signClient(
    { request, user, ttlMs }: { readonly request: string; readonly user: FaceUser; readonly ttlMs: number },
    caller: NodeId,
  ): Promise<string> {
    this.#requireTrusted(caller, "sign client certificates");
    const { signing, ledger, clock } = this.#options;
    const keys = await signing.open();
    const certificate = await (await keys.authority()).signClient(request, user, { nowMs: clock.wallMs(), ttlMs });
    await ledger.add(describeCertificate(new X509Certificate(certificate), keys.authorityId));
    // During an overlap, a server may not know the new authority yet.
    const { links = [], previous = [] } = keys.record;
    return joinPem([certificate, ...links.slice(0, previous.filter(({ kind }) => kind === "authority").length)]);
  }

  async issueToken(
    { claims, ttlMs }: { readonly claims: object; readonly ttlMs: number },
    caller: NodeId,
  ): Promise<IssuedToken> {
    this.#requireTrusted(caller, "issue tokens");
    const { token, credential } = await this.#signToken(claims, ttlMs);
    // Tokens of service accounts are many, and end with the objects that they are bound to.
    if (!("kubernetes.io" in claims)) await this.#options.ledger.add(credential);
    return { token, expiresMs: credential.expiresMs };
  }

  async issuePodToken(request: PodTokenRequest, caller: NodeId): Promise<IssuedToken> {
    const { pods } = this.#options;
    if (pods === undefined) throw new AccessDeniedError("this node knows no pods");
    const grant = await pods.grantToken(this.#nameOf(caller), request, { countsMirrors: !this.#isRestricted(caller) });
    if ("refusal" in grant) throw new AccessDeniedError(grant.refusal);
    const { token, credential } = await this.#signToken(grant.claims, grant.ttlMs);
    return { token, expiresMs: credential.expiresMs };
  }

  #isTrusted(node: NodeId): boolean {
    return mayBecomeMaster(this.#options.nodes.formation(), node);
  }

  #isRestricted(node: NodeId): boolean {
    return !this.#isTrusted(node) && this.#options.isRestricted?.(node) !== false;
  }

  #requireTrusted(caller: NodeId, action: string): void {
    if (!this.#isTrusted(caller))
      throw new AccessDeniedError(`a node that joined with a worker or observer token cannot ${action}; use a master`);
  }

  #nameOf(node: NodeId): string {
    return this.#options.nodes.list().find(({ id }) => id === node)?.name ?? node;
  }

  async #isUsedOn(node: NodeId, key: Uint8Array): Promise<boolean> {
    const secret = findResourceRef(key);
    const { pods } = this.#options;
    if (secret === undefined || pods === undefined) return false;
    return pods.isUsedOn(this.#nameOf(node), secret, { countsMirrors: !this.#isRestricted(node) });
  }

  async #signToken(
    claims: object,
    ttlMs: number,
  ): Promise<{ readonly token: string; readonly credential: Credential }> {
    const { signing, clock, random } = this.#options;
    const { tokenKey, tokenKeyId } = await signing.open();
    const { SignJWT } = await import("jose/jwt/sign");
    const iat = Math.floor(clock.wallMs() / 1000);
    const jti = random.bytes(16).toHex();
    const payload = { ...claims, iat, exp: iat + Math.ceil(ttlMs / 1000), jti };
    const token = await new SignJWT(payload).setProtectedHeader({ alg: "ES256", kid: tokenKeyId }).sign(tokenKey);
    return { token, credential: describeToken(payload, tokenKeyId) };
  }
}

/** Accepts sensitive keys only, which keeps the encrypted signing keys out of reach. */
function decodeEntry(entry: EncodedEntry): { readonly key: Uint8Array; readonly value: Uint8Array } {
  const key = Buffer.from(entry.key, "base64");
  if (!isSensitive(key)) throw new AccessDeniedError("only Secrets and secret private keys are encrypted");
  return { key, value: Buffer.from(entry.value, "base64") };
}
