import { messageOf, sleep, type TaskContext } from "@revoada/utils";
import type { JSONWebKeySet } from "jose";
import { createLocalJWKSet } from "jose/jwks/local";
import { type Json, listAt, textAt } from "../../api/object.ts";
import { requestJson, urlBackends } from "../../http/backend.ts";

/** Finds the key for a token's header. */
export type KeySet = ReturnType<typeof createLocalJWKSet>;

const fetchTimeoutMs = 5_000;
/** Anybody can send a token that names an unknown key, which must not turn into a flood of requests to the provider. */
const minFetchIntervalMs = 1_000;
/** How long a key that the provider has withdrawn is still accepted. */
const refreshMs = 5 * 60_000;
const retryMs = 10_000;

/**
 * The signing keys of an OpenID provider. The last ones that could be fetched stay in use while it is unreachable; jose's remote key set would refuse
 * all tokens then.
 */
export class ProviderKeys {
  readonly #issuerUrl: string;
  readonly #readAuthority: () => Promise<string | undefined>;
  readonly #context: TaskContext;
  #keys: KeySet | undefined;
  #fetching: Promise<void> | undefined;
  #fetchedMs = Number.NEGATIVE_INFINITY;
  #failure: string | undefined;

  constructor(issuerUrl: string, readAuthority: () => Promise<string | undefined>, context: TaskContext) {
    this.#issuerUrl = issuerUrl;
    this.#readAuthority = readAuthority;
    this.#context = context;
  }

  /** Undefined until the provider has answered once. */
  get known(): KeySet | undefined {
    return this.#keys;
  }

  /** Keeps the keys fresh until the signal aborts. Never rejects. */
  async follow(): Promise<void> {
    while (!this.#context.signal.aborted) {
      await this.#refresh();
      await sleep(this.#failure === undefined ? refreshMs : retryMs, this.#context);
    }
  }

  /** The keys as the provider has them now. Rejects if it does not tell. */
  async latest(): Promise<KeySet> {
    await this.#refresh();
    if (this.#keys !== undefined && this.#failure === undefined) return this.#keys;
    throw new Error(`the provider's keys are not available: ${this.#failure}`);
  }

  #refresh(): Promise<void> {
    return (this.#fetching ??= this.#update().finally(() => (this.#fetching = undefined)));
  }

  async #update(): Promise<void> {
    const { clock, logger, signal } = this.#context;
    const issuer = this.#issuerUrl;
    const waitMs = this.#fetchedMs + minFetchIntervalMs - clock.monotonicMs();
    if (waitMs > 0) await sleep(waitMs, this.#context);
    this.#fetchedMs = clock.monotonicMs();
    const timeout = AbortSignal.timeout(fetchTimeoutMs);
    try {
      this.#keys = await this.#fetch(AbortSignal.any([signal, timeout]));
      if (this.#failure !== undefined) logger.info("fetched the keys of the OIDC provider", { issuer });
      this.#failure = undefined;
    } catch (cause) {
      const error = timeout.aborted ? `no answer within ${fetchTimeoutMs / 1000} s` : messageOf(cause);
      if (error !== this.#failure && !signal.aborted)
        logger.warn("failed to fetch the keys of the OIDC provider", { issuer, error });
      this.#failure = error;
    }
  }

  /** OpenID Connect Discovery 1.0, §4. */
  async #fetch(signal: AbortSignal): Promise<KeySet> {
    const ca = await this.#readAuthority();
    const get = async (url: URL): Promise<Json> => {
      signal.throwIfAborted();
      const headers = { host: url.host, accept: "application/json", "user-agent": "revoada" };
      return requestJson(await urlBackends(url, { ca }, signal), {
        path: url.pathname + url.search,
        headers,
        signal,
        timeoutMs: fetchTimeoutMs,
      });
    };
    const discovery = await get(new URL(`${this.#issuerUrl.replace(/\/$/, "")}/.well-known/openid-configuration`));
    const issuer = textAt(discovery, "issuer");
    if (issuer !== this.#issuerUrl)
      throw new Error(`the provider calls itself ${JSON.stringify(issuer)}; oidcIssuerUrl must be exactly that`);
    const keysUrl = URL.parse(textAt(discovery, "jwks_uri"));
    if (keysUrl?.protocol !== "https:") throw new Error("the provider's jwks_uri is not an https URL");
    const published = await get(keysUrl);
    // A provider that works has a key to sign with, so this is an outage and no withdrawal.
    if (listAt(published, "keys").length === 0) throw new Error("the provider's key set is empty");
    return createLocalJWKSet(published as unknown as JSONWebKeySet);
  }
}
