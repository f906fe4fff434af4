import { createPrivateKey, generateKeyPairSync, type KeyObject } from "node:crypto";
import type { Clock, Logger, PrivateCatalog, Random } from "@revoada/fabric";
import type { JWK } from "jose";
import type { Authority } from "./authority.ts";
import { decryptValue, encryptValue } from "./cipher.ts";
import { compareAndPut, decodeJson, encodeJson } from "./json-entry.ts";
import type { Keyring } from "./keyring.ts";

/** The CA certificate and the keys that verify tokens. */
export interface PublicKeys {
  readonly certificate: string;
  readonly tokenKeys: { readonly keys: JWK[] };
}

interface SigningRecord extends PublicKeys {
  readonly version: 1;
  /** {@link PrivateKeys}, encrypted with the keyring, in base64. */
  readonly encrypted: string;
}

interface PrivateKeys {
  readonly authority: string;
  readonly token: string;
  readonly tokenKeyId: string;
}

/** The keys that sign certificates and tokens. */
export interface SigningKeys {
  readonly publicKeys: PublicKeys;
  authority(): Promise<Authority>;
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

const recordKey = new TextEncoder().encode("signing-keys");

/** Undefined until a master has created the keys. */
export async function readPublicKeys(catalog: PrivateCatalog): Promise<PublicKeys | undefined> {
  const entry = await catalog.get(recordKey);
  return entry && (decodeJson(entry.value) as SigningRecord);
}

/** Decrypts the signing keys. Creates them on first use, and again after a lost keyring was replaced. */
export async function openSigningKeys(options: SigningKeyOptions): Promise<SigningKeys> {
  const { catalog, keyring, random, logger } = options;
  for (;;) {
    const entry = await catalog.get(recordKey);
    const keys = await keyring.keys("linearizable");
    const record = entry && (decodeJson(entry.value) as SigningRecord);
    const plain = record && decryptValue(keys, Buffer.from(record.encrypted, "base64"), recordKey);
    if (record !== undefined && plain !== undefined) {
      const { authority: privateKey, token, tokenKeyId } = decodeJson(plain) as PrivateKeys;
      const { certificate, tokenKeys } = record;
      return {
        publicKeys: { certificate, tokenKeys },
        authority: async () => (await import("./authority.ts")).Authority.open({ privateKey, certificate }, random),
        tokenKey: createPrivateKey(token),
        tokenKeyId,
      };
    }
    const created = encodeJson(await createRecord(keys[0], options));
    if (await compareAndPut(catalog, recordKey, entry?.modRevision ?? 0, created))
      logger.info("created the cluster's certificate authority", { replaced: entry !== undefined });
  }
}

async function createRecord(
  key: Uint8Array,
  { clusterName, clock, random }: SigningKeyOptions,
): Promise<SigningRecord> {
  const { createAuthority } = await import("./authority.ts");
  const { privateKey, certificate } = await createAuthority(clusterName, clock.wallMs(), random);
  const pair = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const kid = Buffer.from(random.bytes(8)).toString("hex");
  const token = pair.privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  const plain: PrivateKeys = { authority: privateKey, token, tokenKeyId: kid };
  return {
    version: 1,
    certificate,
    tokenKeys: { keys: [{ ...pair.publicKey.export({ format: "jwk" }), kid, alg: "ES256", use: "sig" }] },
    encrypted: Buffer.from(encryptValue(key, encodeJson(plain), recordKey, random)).toString("base64"),
  };
}
