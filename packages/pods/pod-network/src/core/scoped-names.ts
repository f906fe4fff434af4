import type { NameScope } from "./dns-scopes.ts";
import { clusterDomain } from "./dns-zone.ts";
import type { Service } from "./services.ts";

/** A pod that asks. */
export interface DnsClient {
  readonly namespace: string;
  readonly labels: Readonly<Record<string, unknown>>;
  readonly address: string;
}

interface Claim {
  readonly service: Service;
  readonly scope: NameScope;
}

function isVisible({ service, scope }: Claim, { namespace, labels }: DnsClient): boolean {
  return labels[scope.label] === scope.value && (scope.isShared || service.namespace === namespace);
}

function isOwn({ namespace, selector = {} }: Service, client: DnsClient): boolean {
  const wanted = Object.entries(selector);
  if (namespace !== client.namespace || wanted.length === 0) return false;
  return wanted.every(([label, value]) => client.labels[label] === value);
}

function readyAddressesOf({ endpoints }: Service): readonly string[] {
  return endpoints.filter(({ state }) => state === "ready").map(({ address }) => address);
}

/** A pod binds the address of its own name, also before it is an endpoint. Replicas find each other by that name too. */
function ownAddressesOf(service: Service, { address }: DnsClient): readonly string[] {
  // Beside a single replica there is only the pod that it replaces.
  return service.stableAddresses?.length === 1 ? [address] : [address, ...readyAddressesOf(service)];
}

/** A Service without pods keeps its address, but must not take the clients of one that runs. */
function sharedAddressesOf(services: readonly Service[]): readonly string[] {
  const running = services.filter((service) => readyAddressesOf(service).length > 0);
  return (running.length > 0 ? running : services).flatMap(
    (service) => service.clusterIp ?? service.stableAddresses ?? readyAddressesOf(service),
  );
}

/** As under Docker, the first network that has the name decides. Links have none, and so come first. */
function addressesOf(claims: readonly Claim[], client: DnsClient): readonly string[] {
  const [first] = claims.map(({ scope }) => scope.network).sort();
  const services = claims.filter(({ scope }) => scope.network === first).map(({ service }) => service);
  const own = services.find((service) => isOwn(service, client));
  return [...new Set(own === undefined ? sharedAddressesOf(services) : ownAddressesOf(own, client))];
}

/** The names that depend on who asks. */
export class ScopedNames {
  readonly #claims: ReadonlyMap<string, readonly Claim[]>;
  /** The Services that have a name in the cluster's zone, by `NAME.NAMESPACE`. */
  readonly #inZone: ReadonlyMap<string, readonly { readonly service: Service }[]>;

  constructor(services: readonly Service[]) {
    const claims = services.flatMap((service) =>
      (service.scopes ?? []).flatMap((scope) => scope.names.map((name) => ({ name, service, scope }))),
    );
    const zoneNames = services.flatMap((service) =>
      [service.name, ...(service.aliases ?? [])].map((name) => ({ name, service })),
    );
    this.#claims = Map.groupBy(claims, ({ name }) => name);
    this.#inZone = Map.groupBy(zoneNames, ({ name, service }) => `${name}.${service.namespace}`);
  }

  /**
   * The addresses of a name for this client, its own first. Empty if the name does not exist for it, and undefined if the usual answer applies.
   *
   * A resolver tries its search list first, so a name means the same below the client's namespace.
   */
  lookup(asked: string, client: DnsClient): readonly string[] | undefined {
    const suffix = `.${client.namespace}.svc.${clusterDomain}`;
    const isSearched = asked.toLowerCase().endsWith(suffix);
    const name = (isSearched ? asked.slice(0, -suffix.length) : asked).toLowerCase();
    const visible = this.#claims.get(name)?.filter((claim) => isVisible(claim, client)) ?? [];
    const ofNamespace = visible.filter(({ service }) => service.namespace === client.namespace);
    if (ofNamespace.length > 0) return addressesOf(ofNamespace, client);
    const inZone = this.#inZone.get(`${name}.${client.namespace}`) ?? [];
    // The namespace's ordinary Services also go before those of others.
    if (inZone.some(({ service }) => service.scopes === undefined)) return undefined;
    if (visible.length > 0) return addressesOf(visible, client);
    return isSearched && inZone.length > 0 ? [] : undefined;
  }
}
