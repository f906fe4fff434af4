/** Which certificates the Ingresses ask for, and which of them they may have. */
import { type Claim, type Facts, type Policy, secretId, type SecretName } from "./facts.ts";
import { identifierOf, isDnsName, isWildcard } from "./hosts.ts";
import { Ownership } from "./ownership.ts";

const maxHosts = 100;

/** One Secret. Ingresses that share it get one certificate for all their hosts. */
export interface Request extends SecretName {
  /** Sorted. */
  readonly hosts: readonly string[];
  readonly ingresses: readonly string[];
  readonly refusal?: string | undefined;
}

export function isSecretName(name: string): boolean {
  return /^[a-z\d]([a-z\d.-]{0,251}[a-z\d])?$/.test(name);
}

function gather({ sites, secrets }: Facts): readonly Request[] {
  const delegated = new Set(sites.flatMap((site) => site.delegated.map((secret) => secretId({ ...site, secret }))));
  const requests = new Map<string, Request>();
  for (const { namespace, name, wanted } of sites)
    for (const { secret, hosts } of wanted) {
      const id = secretId({ namespace, secret });
      if (delegated.has(id) || secrets.get(id)?.owner === "cert-manager") continue;
      const earlier = requests.get(id);
      requests.set(id, {
        namespace,
        secret,
        hosts: [...new Set([...(earlier?.hosts ?? []), ...hosts])].toSorted(),
        ingresses: [...new Set([...(earlier?.ingresses ?? []), name])],
      });
    }
  return [...requests.values()];
}

function hostRefusal(host: string, { allowsWildcards, domains }: Policy): string | undefined {
  if (!isDnsName(identifierOf(host))) return `${JSON.stringify(host)} is not a DNS name`;
  if (isWildcard(host) && !allowsWildcards) return `the wildcard ${host} needs revoada https enable --dns PROVIDER`;
  if (domains.length > 0 && !domains.some((domain) => `.${host}`.endsWith(`.${domain}`)))
    return `${host} is outside the allowed domains ${domains.join(", ")}`;
  return undefined;
}

function refusalOf(request: Request, { policy, secrets }: Facts, ownership: Ownership): string | undefined {
  const { namespace, secret, hosts } = request;
  if (!isSecretName(secret) || hosts.length === 0) return "spec.tls needs hosts and a valid secretName";
  if (hosts.length > maxHosts) return `a Secret can have ${maxHosts} hosts, not ${hosts.length}`;
  for (const host of hosts) {
    const refusal = hostRefusal(host, policy) ?? ownership.conflict(namespace, host);
    if (refusal !== undefined) return refusal;
  }
  const owner = secrets.get(secretId(request))?.owner;
  if (owner === "user")
    return `the Secret ${secret} was written by someone else; delete it, or choose another secretName`;
  if (owner === "unreadable")
    return `the Secret ${secret} cannot be decrypted; import its encryption.key, or delete it`;
  return undefined;
}

/** The requests, and the claims that must be stored before any of them is ordered. */
export function reviewRequests(facts: Facts): {
  readonly requests: readonly Request[];
  readonly claims: readonly Claim[];
} {
  const ownership = new Ownership(facts);
  const requests = gather(facts).map((request) => ({ ...request, refusal: refusalOf(request, facts, ownership) }));
  for (const { namespace, secret, hosts, refusal } of requests)
    if (refusal === undefined) for (const host of hosts) ownership.grant({ host, namespace, secret });
  return { requests, claims: ownership.claims };
}
