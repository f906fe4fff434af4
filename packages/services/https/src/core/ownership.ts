import { certificateIn, type Claim, type Facts, secretId } from "./facts.ts";
import { covers, isWildcard, wildcardOf } from "./hosts.ts";

interface Use {
  readonly host: string;
  readonly namespace: string;
  /** Such as `the Ingress shop/web`, for a message. */
  readonly by: string;
}

/**
 * Decides which namespace may have the key for a host: the one that asked while no other used it.
 *
 * That is stored as a claim. The age of Ingresses cannot decide, because an old one can be edited to name a new host.
 */
export class Ownership {
  readonly #facts: Facts;
  readonly #claims = new Map<string, Claim>();
  readonly #byHost: ReadonlyMap<string, readonly Use[]>;
  readonly #byWildcard: ReadonlyMap<string, readonly Use[]>;

  constructor(facts: Facts) {
    this.#facts = facts;
    const uses = facts.sites.flatMap(({ namespace, name, hosts }) =>
      hosts.map((host): Use => ({ host, namespace, by: `the Ingress ${namespace}/${name}` })),
    );
    const served = new Set(uses.map(({ namespace, host }) => `${namespace} ${host}`));
    for (const claim of facts.claims) {
      if (!served.has(`${claim.namespace} ${claim.host}`) && !this.#hasKey(claim)) continue;
      this.#claims.set(claim.host, claim);
      // An Ingress is found first, so this is shown only once the Secret is all that is left.
      const release = `kubectl -n ${claim.namespace} delete secret ${claim.secret}`;
      uses.push({ ...claim, by: `the Secret ${secretId(claim)}. Its owner can release it with: ${release}` });
    }
    this.#byHost = Map.groupBy(uses, ({ host }) => host);
    this.#byWildcard = Map.groupBy(uses, ({ host }) => wildcardOf(host));
  }

  /** The claims that still hold, and the new ones. */
  get claims(): readonly Claim[] {
    return [...this.#claims.values()];
  }

  /** Why the namespace may not have the host. */
  conflict(namespace: string, host: string): string | undefined {
    if (this.#claims.get(host)?.namespace === namespace) return undefined;
    const overlapping = isWildcard(host)
      ? (this.#byWildcard.get(host) ?? [])
      : [host, wildcardOf(host)].flatMap((name) => this.#byHost.get(name) ?? []);
    const rival = overlapping.find((use) => use.namespace !== namespace);
    return rival && `${rival.host} is in use in another namespace, by ${rival.by}`;
  }

  /** For a host without a conflict. */
  grant(claim: Claim): void {
    const present = this.#claims.get(claim.host);
    if (present === undefined || (!this.#hasKey(present) && this.#hasKey(claim))) this.#claims.set(claim.host, claim);
  }

  #hasKey(claim: Claim): boolean {
    return covers(certificateIn(this.#facts, claim)?.names ?? [], claim.host);
  }
}
