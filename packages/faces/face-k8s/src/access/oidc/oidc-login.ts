import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { InvalidValueError } from "@revoada/fabric";
import { decodeText } from "@revoada/format/internal";
import { messageOf, setBounded, type TaskContext } from "@revoada/utils";
import type { OutsideIssuer, User } from "@revoada/workload/internal/controller";
import { JWKSMultipleMatchingKeys, JWKSNoMatchingKey, JWSSignatureVerificationFailed } from "jose/errors";
import { decodeJwt } from "jose/jwt/decode";
import { jwtVerify, type JWTVerifyOptions } from "jose/jwt/verify";
import type { Json } from "../../api/object.ts";
import { userOfClaims } from "./claims.ts";
import { type KeySet, ProviderKeys } from "./provider-keys.ts";
import type { OidcSettings } from "./settings.ts";

const maxKnownTokens = 1000;
/** How long a verdict is cached, as in kube-apiserver. */
const knownTokenMs = 10_000;
/** How far the provider's clock may be ahead. */
const skewSeconds = 60;
/** Anybody can send tokens, so not every refusal is logged. */
const refusalLogMs = 1_000;

async function readAuthority(file: string): Promise<string> {
  try {
    const pem = decodeText(await readFile(file), file);
    // TLS would ignore a file without a certificate, and then fail with a message that does not name it.
    // oxlint-disable-next-line no-new
    new X509Certificate(pem);
    return pem;
  } catch (error) {
    throw new InvalidValueError("oidcCaFile", file, `a file of certificates in PEM (${messageOf(error)})`);
  }
}

/** What the claim `iss` may be. Google alone may leave out the scheme in it, as kube-apiserver allows. */
function issuerNames(issuerUrl: string): string[] {
  return issuerUrl === "https://accounts.google.com" ? [issuerUrl, "accounts.google.com"] : [issuerUrl];
}

/** A token without a key id may be signed by any key of its type. */
async function verifiedClaims(token: string, keys: KeySet, options: JWTVerifyOptions): Promise<Json> {
  try {
    return (await jwtVerify(token, keys, options)).payload;
  } catch (error) {
    if (!(error instanceof JWKSMultipleMatchingKeys)) throw error;
    for await (const key of error) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (failure) {
        if (!(failure instanceof JWSSignatureVerificationFailed)) throw failure;
      }
    }
    throw new JWSSignatureVerificationFailed();
  }
}

/** Authenticates the ID tokens of one OpenID provider. */
export class OidcLogin implements OutsideIssuer {
  readonly #settings: OidcSettings;
  readonly #keys: ProviderKeys;
  readonly #context: TaskContext;
  readonly #known = new Map<string, { readonly user: User; readonly untilMs: number }>();
  #loggedMs = Number.NEGATIVE_INFINITY;

  private constructor(settings: OidcSettings, keys: ProviderKeys, context: TaskContext) {
    this.#settings = settings;
    this.#keys = keys;
    this.#context = context;
  }

  /** Does not wait for the provider, which may well run in this cluster. Rejects with `FABRIC_INVALID_VALUE` for an unusable CA file. */
  static async start(settings: OidcSettings, directory: string, context: TaskContext): Promise<OidcLogin> {
    const { issuerUrl, caFile } = settings;
    const authority = async (): Promise<string | undefined> =>
      caFile === undefined ? undefined : readAuthority(resolve(directory, caFile));
    await authority();
    const keys = new ProviderKeys(issuerUrl, authority, context);
    void keys.follow();
    return new OidcLogin(settings, keys, context);
  }

  claims(token: string): boolean {
    if (this.#known.has(token)) return true;
    try {
      return issuerNames(this.#settings.issuerUrl).includes(decodeJwt(token).iss ?? "");
    } catch {
      return false;
    }
  }

  async userOf(token: string): Promise<User | undefined> {
    const { clock } = this.#context;
    const known = this.#known.get(token);
    if (known !== undefined && known.untilMs > clock.wallMs()) return known.user;
    this.#known.delete(token);
    try {
      const claims = await this.#verify(token);
      const expiresMs = Number(claims["exp"]) * 1000;
      // jose applies its tolerance to the expiry too, and kube-apiserver does not.
      if (expiresMs <= clock.wallMs()) throw new Error("the token has expired");
      const user = userOfClaims(claims, this.#settings);
      const untilMs = Math.min(expiresMs, clock.wallMs() + knownTokenMs);
      setBounded(this.#known, token, { user, untilMs }, maxKnownTokens);
      return user;
    } catch (error) {
      this.#logRefusal(error);
      return undefined;
    }
  }

  async #verify(token: string): Promise<Json> {
    const { issuerUrl, clientId, algorithms } = this.#settings;
    const options = {
      issuer: issuerNames(issuerUrl),
      audience: clientId,
      algorithms: [...algorithms],
      requiredClaims: ["exp"],
      clockTolerance: skewSeconds,
      currentDate: new Date(this.#context.clock.wallMs()),
    };
    const { known } = this.#keys;
    try {
      if (known !== undefined) return await verifiedClaims(token, known, options);
    } catch (error) {
      const mayHaveRotated = error instanceof JWKSNoMatchingKey || error instanceof JWSSignatureVerificationFailed;
      if (!mayHaveRotated) throw error;
    }
    return verifiedClaims(token, await this.#keys.latest(), options);
  }

  #logRefusal(error: unknown): void {
    const { clock, logger } = this.#context;
    if (clock.monotonicMs() - this.#loggedMs < refusalLogMs) return;
    this.#loggedMs = clock.monotonicMs();
    logger.info("refused an OIDC token", { issuer: this.#settings.issuerUrl, reason: messageOf(error) });
  }
}
