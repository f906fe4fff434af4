import { createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from "node:crypto";
import type { Clock, Consistency, Logger, PrivateCatalog, Random } from "@revoada/fabric";
import type { JWK } from "jose";
import type { Authority } from "./authority.ts";
import { decryptValue, encryptValue } from "./cipher.ts";
import { compareAndPut, decodeJson, encodeJson } from "./json-entry.ts";
import type { Keyring } from "./keyring.ts";
import {
  authorityId,
  type KeyKind,
  needsRenewal,
  type PreviousKey,
  type SigningRecord,
  signingRecordKey,
  validityOf,
  withoutKeys,
} from "./signing-record.ts";

interface PrivateKeys {
  readonly authority: string;
  readonly token: string;
  readonly tokenKeyId: string;
}

interface Unsealed {
  readonly record: SigningRecord;
  readonly secrets: PrivateKeys;
}

/** The keys that sign certificates and tokens. */
export interface SigningKeys {
  readonly record: SigningRecord;
  authority(): Promise<Authority>;
  readonly authorityId: string;
  readonly tokenKey: KeyObject;
  readonly tokenKeyId: string;
}

export interface SigningKeyOptions {
  readonly clusterName: string;
  readonly catalog: PrivateCatalog;
  readonly keyring: Keyring;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

const recordKey = new TextEncoder().encode(signingRecordKey);
/** Servers send all links in each handshake. Java's clients accept chains of ten certificates. */
const maxLinks = 4;

/** The private side of the signing record, on a node that holds the keyring. Every change is a compare-and-put. */
export class SigningKeyStore {
  readonly #options: SigningKeyOptions;
  #opened: (Unsealed & { readonly revision: number; readonly keys: SigningKeys }) | undefined;
  #creating: Promise<void> | undefined;

  constructor(options: SigningKeyOptions) {
    this.#options = options;
  }

  /** The current keys. Renews the authority and ends overlaps if the wall clock says so. */
  async open(): Promise<SigningKeys> {
    const { clock, logger } = this.#options;
    return this.#update(async ({ record }, keys) => {
      const nowMs = clock.wallMs();
      const hasEnded = ({ untilMs }: PreviousKey): boolean => untilMs <= nowMs;
      if (record.previous?.some(hasEnded) === true) {
        logger.info("retiring previous keys, whose overlap has ended");
        return withoutKeys(record, hasEnded);
      }
      if (!needsRenewal(validityOf(record.certificate), nowMs)) return undefined;
      logger.info("renewing the cluster's certificate authority");
      return { ...record, certificate: await (await keys.authority()).renew(nowMs) };
    });
  }

  /** The keys as this replica has them, which takes no quorum. */
  async known(): Promise<SigningKeys> {
    return (await this.#read("stale")).keys;
  }

  /** Replaces keys. The new ones are encrypted with the keyring's primary key. The old ones are accepted for `overlapMs`. */
  async rotate(kinds: readonly KeyKind[], overlapMs: number): Promise<void> {
    const { clock, keyring } = this.#options;
    const before = await this.open();
    await this.#update(async (current, keys) => {
      const untilMs = clock.wallMs() + overlapMs;
      let next = current;
      if (kinds.includes("authority") && keys.authorityId === before.authorityId)
        next = await this.#withNewAuthority(next, keys, untilMs);
      if (kinds.includes("token-key") && keys.tokenKeyId === before.tokenKeyId)
        next = this.#withNewTokenKey(next, untilMs);
      if (next === current) return undefined;
      const [primary] = await keyring.keys("linearizable");
      const record = { ...next.record, encrypted: this.#seal(primary, next.secrets) };
      return overlapMs > 0 ? record : withoutKeys(record, ({ kind }) => kinds.includes(kind));
    });
  }

  /** Ends all overlaps. */
  async retire(): Promise<void> {
    await this.#update(async ({ record }) => (record.previous?.length ? withoutKeys(record, () => true) : undefined));
  }

  /** Applies `change` until it has nothing left to do. */
  async #update(
    change: (current: Unsealed, keys: SigningKeys) => Promise<SigningRecord | undefined>,
  ): Promise<SigningKeys> {
    for (;;) {
      const opened = await this.#read();
      const next = await change(opened, opened.keys);
      if (next === undefined) return opened.keys;
      await compareAndPut(this.#options.catalog, recordKey, opened.revision, encodeJson(next));
    }
  }

  /** Decrypts the keys. Creates them on first use, and again after a lost keyring was replaced. */
  async #read(
    consistency: Consistency = "linearizable",
  ): Promise<Unsealed & { readonly revision: number; readonly keys: SigningKeys }> {
    const { catalog, keyring, random } = this.#options;
    for (;;) {
      const entry = await catalog.get(recordKey, { consistency });
      const revision = entry?.modRevision ?? 0;
      if (this.#opened?.revision === revision) return this.#opened;
      const encryptionKeys = await keyring.keys(consistency);
      const record = entry && (decodeJson(entry.value) as SigningRecord);
      const plain = record && decryptValue(encryptionKeys, Buffer.from(record.encrypted, "base64"), recordKey);
      if (record !== undefined && plain !== undefined) {
        const secrets = decodeJson(plain) as PrivateKeys;
        const authority = { privateKey: secrets.authority, certificate: record.certificate };
        const keys: SigningKeys = {
          record,
          authority: async () => (await import("./authority.ts")).Authority.open(authority, random),
          authorityId: authorityId(new X509Certificate(record.certificate)),
          tokenKey: createPrivateKey(secrets.token),
          tokenKeyId: secrets.tokenKeyId,
        };
        return (this.#opened = { record, secrets, revision, keys });
      }
      if (consistency === "stale") return this.#read();
      await (this.#creating ??= this.#create(encryptionKeys[0], revision).finally(() => (this.#creating = undefined)));
    }
  }

  async #create(encryptionKey: Uint8Array, revision: number): Promise<void> {
    const { catalog, clusterName, clock, random, logger } = this.#options;
    const { createAuthority } = await import("./authority.ts");
    const { privateKey, certificate } = await createAuthority(clusterName, clock.wallMs(), random);
    const { publicKey, ...token } = this.#newTokenKey();
    const encrypted = this.#seal(encryptionKey, { authority: privateKey, ...token });
    const record: SigningRecord = { version: 1, certificate, tokenKeys: { keys: [publicKey] }, encrypted };
    if (await compareAndPut(catalog, recordKey, revision, encodeJson(record)))
      logger.info("created the cluster's certificate authority", { replaced: revision !== 0 });
  }

  async #withNewAuthority({ record, secrets }: Unsealed, old: SigningKeys, untilMs: number): Promise<Unsealed> {
    const { clusterName, clock, random } = this.#options;
    const { createAuthority } = await import("./authority.ts");
    // Under the old name, verifiers would take the link for a self-signed certificate.
    const name = `${clusterName}-${random.bytes(4).toHex()}`;
    const { privateKey, certificate } = await createAuthority(name, clock.wallMs(), random);
    const link = await (await old.authority()).crossSign(certificate);
    const replaced: PreviousKey = { kind: "authority", id: old.authorityId, untilMs, certificate: record.certificate };
    const { previous = [], links = [] } = record;
    return {
      record: { ...record, certificate, previous: [replaced, ...previous], links: [link, ...links].slice(0, maxLinks) },
      secrets: { ...secrets, authority: privateKey },
    };
  }

  #withNewTokenKey({ record, secrets }: Unsealed, untilMs: number): Unsealed {
    const { publicKey, ...token } = this.#newTokenKey();
    const { previous = [], tokenKeys } = record;
    const replaced: PreviousKey = { kind: "token-key", id: secrets.tokenKeyId, untilMs };
    return {
      record: { ...record, tokenKeys: { keys: [publicKey, ...tokenKeys.keys] }, previous: [replaced, ...previous] },
      secrets: { ...secrets, ...token },
    };
  }

  #newTokenKey(): { readonly publicKey: JWK; readonly token: string; readonly tokenKeyId: string } {
    const pair = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const kid = this.#options.random.bytes(8).toHex();
    return {
      publicKey: { ...pair.publicKey.export({ format: "jwk" }), kid, alg: "ES256", use: "sig" },
      token: pair.privateKey.export({ type: "pkcs8", format: "pem" }),
      tokenKeyId: kid,
    };
  }

  #seal(key: Uint8Array, secrets: PrivateKeys): string {
    return encryptValue(key, encodeJson(secrets), recordKey, this.#options.random).toBase64();
  }
}
