import { createHash, X509Certificate } from "node:crypto";
import type { JWK } from "jose";

/** The two keys that sign credentials. */
export const keyKinds = ["authority", "token-key"] as const;
export type KeyKind = (typeof keyKinds)[number];

/** A replaced key whose credentials are still accepted. Its private half is gone. */
export interface PreviousKey {
  readonly kind: KeyKind;
  readonly id: string;
  readonly untilMs: number;
  /** Of an authority, as PEM. */
  readonly certificate?: string;
}

/** The CA certificate and the keys that verify tokens, the current one first. */
export interface PublicKeys {
  readonly certificate: string;
  readonly tokenKeys: { readonly keys: JWK[] };
}

/** The catalog entry of the signing keys. Releases without rotation read it too, and ignore the optional fields. */
export interface SigningRecord extends PublicKeys {
  readonly version: 1;
  /** The private keys, encrypted with the keyring, in base64. */
  readonly encrypted: string;
  readonly previous?: readonly PreviousKey[];
  /** Each authority, signed by the one before it; newest first. With them, a client that knows only an earlier authority accepts servers. */
  readonly links?: readonly string[];
}

export const signingRecordKey = "signing-keys";
export const dayMs = 86_400_000;
/** No release is older, so a clock that shows an earlier time has not been set. */
export const earliestClockMs: number = Date.UTC(2026, 0, 1);
/** Longer than a kubeconfig lasts by default, so that the copy of the authority in it outlives its token. */
const renewAheadMs = 2 * 365 * dayMs;

export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

export function validityOf(certificate: string | X509Certificate): Validity {
  const { validFrom, validTo } = typeof certificate === "string" ? new X509Certificate(certificate) : certificate;
  return { fromMs: Date.parse(validFrom), untilMs: Date.parse(validTo) };
}

/** Names an authority by its key, so the id survives a renewal. */
export function authorityId({ publicKey }: X509Certificate): string {
  return createHash("sha256")
    .update(publicKey.export({ type: "spki", format: "der" }))
    .digest("hex")
    .slice(0, 16);
}

/** True for an authority that ends soon, or that was created by a clock in the future. */
export function needsRenewal({ fromMs, untilMs }: Validity, nowMs: number): boolean {
  return Math.max(nowMs, earliestClockMs) > untilMs - renewAheadMs || (nowMs >= earliestClockMs && nowMs < fromMs);
}

/** The certificates of all accepted authorities, the current one first. */
export function authoritiesOf({ certificate, previous = [] }: SigningRecord): readonly string[] {
  return [certificate, ...previous.flatMap((key) => key.certificate ?? [])];
}

export function joinPem(certificates: readonly string[]): string {
  return certificates.join("\n");
}

/** The record without the previous keys that `isRetired` selects. */
export function withoutKeys(record: SigningRecord, isRetired: (key: PreviousKey) => boolean): SigningRecord {
  const { previous = [], tokenKeys } = record;
  const retired = new Set<string | undefined>(previous.filter(isRetired).map(({ id }) => id));
  return {
    ...record,
    tokenKeys: { keys: tokenKeys.keys.filter(({ kid }) => !retired.has(kid)) },
    previous: previous.filter(({ id }) => !retired.has(id)),
  };
}
