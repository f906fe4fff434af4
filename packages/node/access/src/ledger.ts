import type { X509Certificate } from "node:crypto";
import type { CatalogOperation, PrivateCatalog } from "@revoada/fabric";
import { decodeJson, encodeJson } from "./json-entry.ts";
import { validityOf } from "./signing-record.ts";

/** What is known of a token or a client certificate. It holds nothing secret. */
export interface Credential {
  /** The `jti` of a token or the serial number of a certificate, in hex. */
  readonly id: string;
  readonly type: "token" | "certificate";
  /** Empty for a token without a subject. */
  readonly user: string;
  readonly groups: readonly string[];
  readonly audiences: readonly string[];
  readonly issuedMs: number;
  readonly expiresMs: number;
  /** The token key or authority that signed it. */
  readonly keyId: string;
}

const issuedPrefix = "issued/";
export const revokedPrefix = "revoked/";
/** Revokes those credentials of a user that have no entry under {@link issuedPrefix}. */
export const revokedUserPrefix = "revoked-user/";

const operationsPerWrite = 256;

function textsOf(value: unknown): readonly string[] {
  return [value].flat().filter((one) => typeof one === "string");
}

export function describeToken(claims: Readonly<Record<string, unknown>>, keyId: string): Credential {
  return {
    id: String(claims["jti"]),
    type: "token",
    user: textsOf(claims["sub"])[0] ?? "",
    groups: textsOf(claims["groups"]),
    audiences: textsOf(claims["aud"]),
    issuedMs: Number(claims["iat"]) * 1000,
    expiresMs: Number(claims["exp"]) * 1000,
    keyId,
  };
}

export function describeCertificate(certificate: X509Certificate, keyId: string): Credential {
  const { subject } = certificate.toLegacyObject();
  const { fromMs, untilMs } = validityOf(certificate);
  return {
    id: certificate.serialNumber.toLowerCase(),
    type: "certificate",
    user: textsOf(subject?.CN)[0] ?? "",
    groups: textsOf(subject?.O),
    audiences: [],
    issuedMs: fromMs,
    expiresMs: untilMs,
    keyId,
  };
}

function put(key: string, value: object): CatalogOperation {
  return { type: "put", key: Buffer.from(key), value: encodeJson({ version: 1, ...value }) };
}

/** The credentials that were issued and those that were revoked, in the catalog. */
export class Ledger {
  readonly #catalog: PrivateCatalog;

  constructor(catalog: PrivateCatalog) {
    this.#catalog = catalog;
  }

  add(credential: Credential): Promise<void> {
    return this.#write([put(issuedPrefix + credential.id, credential)]);
  }

  async has(id: string): Promise<boolean> {
    const key = Buffer.from(issuedPrefix + id);
    return ((await this.#catalog.get(key, { consistency: "stale" })) ?? (await this.#catalog.get(key))) !== undefined;
  }

  issued(): Promise<readonly Credential[]> {
    return this.#read(issuedPrefix);
  }

  revoked(): Promise<readonly Credential[]> {
    return this.#read(revokedPrefix);
  }

  /** With `user`, also revokes that user's credentials that were never recorded. */
  revoke(credentials: readonly Credential[], user?: string): Promise<void> {
    const ofUser = user === undefined ? [] : [put(revokedUserPrefix + user, {})];
    return this.#write([...ofUser, ...credentials.map((one) => put(revokedPrefix + one.id, one))]);
  }

  /** Drops the entries of credentials that can no longer be used. A revocation lasts as long as its key, so that a wrong clock cannot undo it. */
  async prune(acceptedKeyIds: () => Promise<ReadonlySet<string>>, nowMs: number): Promise<void> {
    const [issued, revoked] = await Promise.all([this.issued(), this.revoked()]);
    // Read after the entries, so that it includes the key of each.
    const accepted = await acceptedKeyIds();
    const keys = [
      ...issued.filter((one) => !accepted.has(one.keyId) || one.expiresMs <= nowMs).map(({ id }) => issuedPrefix + id),
      ...revoked.filter(({ keyId }) => !accepted.has(keyId)).map(({ id }) => revokedPrefix + id),
    ];
    await this.#write(keys.map((key) => ({ type: "delete", key: Buffer.from(key) })));
  }

  async #read(prefix: string): Promise<readonly Credential[]> {
    const start = Buffer.from(prefix);
    const { entries } = await this.#catalog.range({ start, end: Uint8Array.from([...start, 255]) });
    return entries.map(({ value }) => {
      const { version: _version, ...credential } = decodeJson(value) as Credential & { readonly version: 1 };
      return credential;
    });
  }

  async #write(operations: readonly CatalogOperation[]): Promise<void> {
    for (let first = 0; first < operations.length; first += operationsPerWrite)
      await this.#catalog.txn({ compare: [], then: operations.slice(first, first + operationsPerWrite), else: [] });
  }
}
