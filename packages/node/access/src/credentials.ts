import { X509Certificate } from "node:crypto";
import { type Clock, type ClusterNodes, FabricError, InvalidValueError, type NodeId } from "@revoada/fabric";
import { AccessDeniedError } from "./errors.ts";
import { keyHolders, mayBecomeMaster } from "./keyring.ts";
import type { Credential, Ledger } from "./ledger.ts";
import type { SigningKeyStore } from "./signing-keys.ts";
import { authorityId, earliestClockMs, type KeyKind, validityOf } from "./signing-record.ts";
import type { Trust, TrustedKeys } from "./trust.ts";

/** A line of `revoada credential list`. `expiresMs` is the end of its key's overlap if that comes first. */
export interface CredentialLine extends Credential {
  readonly state: "valid" | "previous key" | "revoked";
}

/** The output of `revoada credential status`. */
export interface KeyReport {
  readonly authority: { readonly id: string; readonly expiresMs: number };
  readonly tokenKey: { readonly id: string };
  /** Replaced keys whose credentials are still accepted. */
  readonly previous: readonly { readonly kind: KeyKind; readonly id: string; readonly untilMs: number }[];
}

/** What to revoke: credentials by id or id prefix, all of a user, or the one in the text of a file. */
export type RevocationOrder =
  | { readonly ids: readonly string[] }
  | { readonly user: string }
  | { readonly text: string };

export interface RevocationReport {
  readonly revoked: readonly Credential[];
}

export interface CredentialsOptions {
  readonly node: NodeId;
  readonly nodes: Pick<ClusterNodes, "formation" | "list">;
  readonly trust: Trust;
  readonly ledger: Ledger;
  readonly signing: SigningKeyStore;
  readonly clock: Clock;
}

const maxOverlapsPerKey = 4;
const shortestPrefix = 4;

function acceptedKeyIds({ record, authorities }: TrustedKeys): ReadonlySet<string> {
  return new Set([...authorities.map(authorityId), ...record.tokenKeys.keys.map(({ kid = "" }) => kid)]);
}

/** The certificates in PEM text, also where a kubeconfig holds it in base64. */
function certificatesIn(text: string, words: readonly string[]): readonly X509Certificate[] {
  const begin = "-----BEGIN CERTIFICATE-----";
  const decoded = words.filter((word) => word.startsWith(btoa(begin))).map((word) => Buffer.from(word, "base64"));
  return [text, ...decoded.map(String)]
    .flatMap((pem) => pem.split(begin).slice(1))
    .flatMap((rest) => {
      try {
        return [new X509Certificate(begin + rest)];
      } catch {
        return [];
      }
    });
}

/** An operator's view of the cluster's credentials and keys. */
export class Credentials {
  readonly #options: CredentialsOptions;

  constructor(options: CredentialsOptions) {
    this.#options = options;
  }

  async status(): Promise<KeyReport> {
    const { record } = await this.#options.trust.sync();
    const authority = new X509Certificate(record.certificate);
    return {
      authority: { id: authorityId(authority), expiresMs: validityOf(authority).untilMs },
      tokenKey: { id: record.tokenKeys.keys[0]?.kid ?? "" },
      previous: (record.previous ?? []).map(({ kind, id, untilMs }) => ({ kind, id, untilMs })),
    };
  }

  /** The recorded credentials that have not ended, oldest first. */
  async list(): Promise<readonly CredentialLine[]> {
    const { ledger, trust, clock } = this.#options;
    this.#requireTrusted("list credentials");
    const [issued, revoked] = await Promise.all([ledger.issued(), ledger.revoked()]);
    const keys = await trust.sync();
    const accepted = acceptedKeyIds(keys);
    const revokedIds = new Set(revoked.map(({ id }) => id));
    return [...issued.filter(({ id }) => !revokedIds.has(id)), ...revoked]
      .filter(({ keyId, expiresMs }) => accepted.has(keyId) && expiresMs > clock.wallMs())
      .map((one): CredentialLine => {
        const overlap = keys.record.previous?.find(({ id }) => id === one.keyId);
        const state = revokedIds.has(one.id) ? "revoked" : overlap === undefined ? "valid" : "previous key";
        return { ...one, state, expiresMs: Math.min(one.expiresMs, overlap?.untilMs ?? one.expiresMs) };
      })
      .toSorted((one, other) => one.issuedMs - other.issuedMs);
  }

  async revoke(order: RevocationOrder): Promise<RevocationReport> {
    const { ledger, trust } = this.#options;
    this.#requireTrusted("revoke credentials");
    const revoked = await this.#select(order);
    await ledger.revoke(revoked, "user" in order ? order.user : undefined);
    await trust.sync();
    return { revoked };
  }

  /** Replaces signing keys. `rotateEncryption` runs first, so that the new ones are encrypted with a key that no removed master holds. */
  async rotate(
    { kinds, overlapMs }: { readonly kinds: readonly KeyKind[]; readonly overlapMs: number },
    rotateEncryption: () => Promise<unknown>,
  ): Promise<KeyReport> {
    const { signing, clock } = this.#options;
    this.#requireMaster();
    if (clock.wallMs() < earliestClockMs)
      throw rotationRefused(`the clock is not set: it shows ${new Date(clock.wallMs()).toISOString()}`);
    const { previous = [] } = (await signing.open()).record;
    const isFull = (kind: KeyKind): boolean => previous.filter((key) => key.kind === kind).length >= maxOverlapsPerKey;
    if (overlapMs > 0 && kinds.some(isFull))
      throw rotationRefused(
        `${maxOverlapsPerKey} previous keys are still accepted; run revoada credential retire first`,
      );
    await rotateEncryption();
    await signing.rotate(kinds, overlapMs);
    return this.status();
  }

  /** Stops accepting all previous keys. */
  async retire(): Promise<KeyReport> {
    this.#requireMaster();
    await this.#options.signing.retire();
    return this.status();
  }

  /** Drops the records of credentials that have ended. */
  prune(): Promise<void> {
    const { ledger, trust, clock } = this.#options;
    return ledger.prune(async () => acceptedKeyIds(await trust.sync()), clock.wallMs());
  }

  async #select(order: RevocationOrder): Promise<readonly Credential[]> {
    const { ledger } = this.#options;
    if ("text" in order) return [await this.#credentialIn(order.text)];
    const issued = await ledger.issued();
    if ("user" in order) {
      if (order.user.startsWith("system:serviceaccount:"))
        throw new InvalidValueError("user", order.user, "no service account; delete the account to revoke its tokens");
      return issued.filter(({ user }) => user === order.user);
    }
    const known = new Map([...issued, ...(await ledger.revoked())].map((one) => [one.id, one]));
    const selected = order.ids.flatMap((prefix) => {
      const found = [...known.values()].filter(({ id }) => id.startsWith(prefix.toLowerCase()));
      // The value is not quoted: it may be a token that was pasted in place of its id.
      if (!/^[0-9a-f]+$/i.test(prefix) || prefix.length < shortestPrefix)
        throw notFound(`an id has at least ${shortestPrefix} hex digits; pass a token itself with --file`);
      if (found.length === 0) throw notFound(`no listed credential has an id that begins with ${prefix}`);
      if (found.length > 1)
        throw new InvalidValueError("id", prefix, `a longer prefix, since ${found.length} ids match`);
      return found;
    });
    return [...new Set(selected)];
  }

  async #credentialIn(text: string): Promise<Credential> {
    const { trust } = this.#options;
    const words = text.split(/[^\w.+/=-]+/).map((word) => word.replace(/^\w+=(?=[^=])/, ""));
    const found = new Map<string, Credential>();
    const add = (credential: Credential | undefined): void => {
      if (credential) found.set(credential.id, credential);
    };
    for (const word of new Set(words)) if (word.startsWith("eyJ")) add(await trust.identifyToken(word));
    for (const certificate of certificatesIn(text, words))
      if (!certificate.ca) add(await trust.identifyCertificate(certificate));
    const [only] = found.values();
    if (only === undefined) throw notFound("the file holds no token or client certificate that this cluster accepts");
    if (found.size === 1) return only;
    const users = [...found.values()].map(({ user }) => user).join(", ");
    throw new InvalidValueError("file", users, "one credential; kubectl config view --minify --flatten prints one");
  }

  #requireTrusted(action: string): void {
    const { nodes, node } = this.#options;
    if (!mayBecomeMaster(nodes.formation(), node))
      throw new AccessDeniedError(`a node that joined with a worker or observer token cannot ${action}; use a master`);
  }

  #requireMaster(): void {
    const { nodes, node } = this.#options;
    if (!keyHolders(nodes.formation()).includes(node))
      throw new AccessDeniedError("only a master can change the signing keys; revoada status lists the masters");
  }
}

function notFound(message: string): FabricError {
  return new FabricError("ACCESS_UNKNOWN_CREDENTIAL", message);
}

function rotationRefused(message: string): FabricError {
  return new FabricError("ACCESS_ROTATION_REFUSED", message);
}
