import { type CatalogObject, type Consistency, isFabricError } from "@revoada/fabric";
import { type Facts, type SecretContent, secretId, type SecretName } from "./core/facts.ts";
import { isSecretName } from "./core/requests.ts";
import type { HttpsHost } from "./host.ts";
import { listIngresses, siteOf } from "./objects/ingress.ts";
import { contentOf, secretRef } from "./objects/secret.ts";
import type { Settings } from "./settings.ts";
import { Store } from "./store.ts";

const secretsPerTurn = 16;

export interface Survey extends Facts {
  readonly ingresses: readonly CatalogObject[];
}

/** Reads the facts from the catalog. */
export class Surveyor {
  readonly #host: HttpsHost;
  readonly #settings: Settings;
  readonly #parsed = new Map<string, { readonly revision: number; readonly content: SecretContent }>();
  #names: ReadonlyMap<string, SecretName> = new Map();

  constructor(host: HttpsHost, settings: Settings) {
    this.#host = host;
    this.#settings = settings;
  }

  /** True if the latest survey depends on the Secret. */
  reads(name: SecretName): boolean {
    return this.#names.has(secretId(name));
  }

  async survey(consistency: Consistency): Promise<Survey> {
    const { server, dns, domains } = this.#settings;
    const store = new Store(this.#host);
    // The first read brings the replica up to date for the others.
    const ingresses = await listIngresses(this.#host, consistency);
    const sites = ingresses.map(siteOf);
    const claims = await store.claims();
    const histories = await store.histories();
    const advice = new Map((await store.advice()).map((one) => [one.certificate, one]));
    const wanted = sites.flatMap((site) => site.wanted.map(({ secret }) => ({ namespace: site.namespace, secret })));
    const secrets = await this.#readSecrets([...wanted, ...claims].filter(({ secret }) => isSecretName(secret)));
    return {
      policy: { server, domains, allowsWildcards: dns !== undefined },
      ingresses,
      sites,
      claims,
      histories,
      advice,
      secrets,
    };
  }

  async #readSecrets(names: readonly SecretName[]): Promise<Facts["secrets"]> {
    this.#names = new Map(names.map((name) => [secretId(name), name]));
    for (const id of this.#parsed.keys()) if (!this.#names.has(id)) this.#parsed.delete(id);
    const secrets = new Map<string, SecretContent>();
    for (const [id, name] of this.#names) {
      const content = await this.#readSecret(name);
      if (content === undefined) continue;
      secrets.set(id, content);
      // Local reads never wait, so many would delay heartbeats.
      if (secrets.size % secretsPerTurn === 0) await new Promise<void>((resolve) => this.#host.clock.nextTurn(resolve));
    }
    return secrets;
  }

  async #readSecret(name: SecretName): Promise<SecretContent | undefined> {
    const { objects, signal } = this.#host;
    try {
      const secret = await objects.get(secretRef(name), { consistency: "stale", signal });
      if (secret === undefined) return undefined;
      const known = this.#parsed.get(secretId(name));
      const content = known?.revision === secret.revision ? known.content : contentOf(secret.value);
      this.#parsed.set(secretId(name), { revision: secret.revision, content });
      return content;
    } catch (error) {
      if (isFabricError(error, "ACCESS_SECRET_UNREADABLE")) return { owner: "unreadable" };
      throw error;
    }
  }
}
