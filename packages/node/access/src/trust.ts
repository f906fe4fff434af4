import { X509Certificate } from "node:crypto";
import {
  type CatalogEntry,
  type Clock,
  type Consistency,
  isFabricError,
  type Logger,
  type PrivateCatalog,
  type Revision,
  type WatchBatch,
} from "@revoada/fabric";
import { ignore, sleep, TaskFailures } from "@revoada/utils";
import { decodeJson } from "./json-entry.ts";
import {
  type Credential,
  describeCertificate,
  describeToken,
  Ledger,
  revokedPrefix,
  revokedUserPrefix,
} from "./ledger.ts";
import { authoritiesOf, authorityId, type SigningRecord, signingRecordKey } from "./signing-record.ts";

type Claims = Readonly<Record<string, unknown>>;

/** The public side of the signing record. */
export interface TrustedKeys {
  readonly record: SigningRecord;
  /** The current authority comes first. */
  readonly authorities: readonly X509Certificate[];
}

export interface TrustOptions {
  readonly catalog: PrivateCatalog;
  /** Asks a master to create the signing record. */
  readonly createKeys: () => Promise<unknown>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Both kinds of revocations and the signing record, and nothing else. */
const watched = { start: Buffer.from(revokedUserPrefix), end: Buffer.from(`${signingRecordKey}\0`) };
const retryMs = 500;
const stableWatchMs = 10_000;

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** The header (0) or the claims (1) of a token, unverified. Empty if it is malformed. */
function tokenPart(token: string, place: 0 | 1): Claims {
  try {
    return (JSON.parse(Buffer.from(token.split(".", 2)[place] ?? "", "base64url").toString()) as Claims | null) ?? {};
  } catch {
    return {};
  }
}

/** Verifies credentials on any node. From its first use on, it follows the public keys and the revocations in the catalog. */
export class Trust {
  readonly #options: TrustOptions;
  readonly #ledger: Ledger;
  readonly #listeners = new Set<() => void>();
  #revision = -1;
  #keys: (TrustedKeys & { readonly text: string }) | undefined;
  /** The catalog keys of all revocations. */
  #revocations = new Set<string>();
  #loading: Promise<TrustedKeys> | undefined;
  #isFollowing = false;

  constructor(options: TrustOptions) {
    this.#options = options;
    this.#ledger = new Ledger(options.catalog);
  }

  /** Undefined before the first use. */
  get known(): TrustedKeys | undefined {
    return this.#keys;
  }

  /** The keys as this node knows them. Has them created if the cluster has none yet. */
  async keys(): Promise<TrustedKeys> {
    return this.#keys ?? (this.#loading ??= this.#firstKeys().finally(() => (this.#loading = undefined)));
  }

  /** Without a quorum, a node goes by its replica, as it would if it had followed the keys before. */
  async #firstKeys(): Promise<TrustedKeys> {
    try {
      return await this.sync();
    } catch (error) {
      if (isFabricError(error, "RAFT_NO_QUORUM", "RAFT_LAGGING")) await this.#load("stale");
      if (this.#keys === undefined) throw error;
      return this.#keys;
    }
  }

  /** Catches up with all changes that were committed before the call. */
  async sync(): Promise<TrustedKeys> {
    for (;;) {
      await this.#load();
      if (this.#keys !== undefined) return this.#keys;
      await this.#options.createKeys();
    }
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async verifyToken(token: string): Promise<Claims | undefined> {
    const credential = await this.identifyToken(token);
    if (credential === undefined || !(await this.#isAccepted(credential))) return undefined;
    const claims = tokenPart(token, 1);
    const nowMs = this.#options.clock.wallMs();
    return nowMs < credential.expiresMs && Number(claims["nbf"] ?? 0) * 1000 <= nowMs ? claims : undefined;
  }

  async verifyClient(der: Uint8Array): Promise<boolean> {
    const credential = await this.identifyCertificate(new X509Certificate(der));
    return credential !== undefined && this.#isAccepted(credential);
  }

  /** Describes a token that an accepted key signed, even if it is expired or revoked. */
  async identifyToken(token: string): Promise<Credential | undefined> {
    const { kid } = tokenPart(token, 0);
    if (typeof kid !== "string") return undefined;
    const key = await this.#find(({ record }) => record.tokenKeys.keys.find((one) => one.kid === kid));
    if (key === undefined) return undefined;
    const { compactVerify } = await import("jose/jws/compact/verify");
    return compactVerify(token, key, { algorithms: ["ES256"] }).then(
      () => describeToken(tokenPart(token, 1), kid),
      ignore("the token is invalid"),
    );
  }

  /** Describes a certificate that an accepted authority signed, even if it is expired or revoked. */
  async identifyCertificate(certificate: X509Certificate): Promise<Credential | undefined> {
    const issuer = await this.#find(({ authorities }) =>
      authorities.find((one) => certificate.checkIssued(one) && certificate.verify(one.publicKey)),
    );
    return issuer && describeCertificate(certificate, authorityId(issuer));
  }

  /** For a token that this node was given: true unless its key was replaced or it was revoked. */
  async isCurrentToken(token: string): Promise<boolean> {
    const [current] = (await this.keys()).record.tokenKeys.keys;
    const id = String(tokenPart(token, 1)["jti"]);
    return tokenPart(token, 0)["kid"] === current?.kid && !this.#revocations.has(revokedPrefix + id);
  }

  /** The revision of the latest revocation for a user, or for anybody, or of a change of the keys. Creates no keys. */
  async lastRevocation(user: string | undefined, consistency: Consistency): Promise<number> {
    const { entries } = await this.#options.catalog.range(watched, { consistency });
    const counts = ({ key, value, createRevision, modRevision }: CatalogEntry): boolean => {
      if (textOf(key) === signingRecordKey) return modRevision !== createRevision;
      if (user === undefined || textOf(key) === revokedUserPrefix + user) return true;
      return textOf(key).startsWith(revokedPrefix) && (decodeJson(value) as Credential).user === user;
    };
    return entries.filter(counts).reduce((latest, { modRevision }) => Math.max(latest, modRevision), 0);
  }

  /** A credential of a new key can arrive before the watch reports that key. */
  async #find<Key>(pick: (keys: TrustedKeys) => Key | undefined): Promise<Key | undefined> {
    const found = pick(await this.keys());
    if (found !== undefined) return found;
    const latest = await this.#options.catalog.get(Buffer.from(signingRecordKey));
    return pick(await ((latest?.modRevision ?? 0) > this.#revision ? this.sync() : this.keys()));
  }

  async #isAccepted({ id, user }: Credential): Promise<boolean> {
    if (this.#revocations.has(revokedUserPrefix + user) && !(await this.#ledger.has(id))) return false;
    return !this.#revocations.has(revokedPrefix + id);
  }

  async #load(consistency: Consistency = "linearizable"): Promise<void> {
    const { revision, entries } = await this.#options.catalog.range(watched, { consistency });
    this.#replace(revision, entries);
    if (this.#isFollowing) return;
    this.#isFollowing = true;
    void this.#follow();
  }

  async #follow(): Promise<void> {
    const { catalog, clock, logger, signal } = this.#options;
    const failures = new TaskFailures("failed to follow keys and revocations", { clock, logger, signal });
    for (let isRetry = false; !signal.aborted; isRetry = true) {
      let cancelClear: (() => void) | undefined;
      try {
        if (isRetry) await this.#load();
        // A watch may deliver nothing for months. It works if it stays open.
        if (failures.isFailing) cancelClear = clock.schedule(stableWatchMs, () => failures.clear());
        const fromRevision = (this.#revision + 1) as Revision;
        for await (const batch of catalog.watch({ ...watched, fromRevision, signal })) this.#apply(batch);
      } catch (error) {
        failures.record(error);
      }
      cancelClear?.();
      await sleep(retryMs, { clock, signal });
    }
  }

  #apply(batch: WatchBatch): void {
    if (batch.type === "reset") return this.#replace(batch.revision, batch.entries);
    if (batch.type === "progress" || batch.revision <= this.#revision) return;
    this.#revision = batch.revision;
    for (const event of batch.events) {
      if (event.type === "put") this.#add(event.entry);
      else this.#revocations.delete(textOf(event.key));
    }
    this.#notify();
  }

  #replace(revision: number, entries: readonly CatalogEntry[]): void {
    if (revision < this.#revision) return;
    const keys = this.#keys;
    const revocations = this.#revocations;
    this.#revision = revision;
    this.#revocations = new Set();
    for (const entry of entries) this.#add(entry);
    if (keys !== undefined && (keys !== this.#keys || !this.#revocations.isSubsetOf(revocations))) this.#notify();
  }

  #add({ key, value }: CatalogEntry): void {
    if (textOf(key) !== signingRecordKey) return void this.#revocations.add(textOf(key));
    const text = textOf(value);
    if (text === this.#keys?.text) return;
    const record = decodeJson(value) as SigningRecord;
    this.#keys = { text, record, authorities: authoritiesOf(record).map((pem) => new X509Certificate(pem)) };
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
